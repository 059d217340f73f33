"""The controllers that depend on the cluster's settings: nodes and namespaces."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from core.simulator.filesystem import Files
from core.simulator.kubernetes.controllers import namespace, node_lifecycle
from core.simulator.kubernetes.controllers.changes import Change
from core.simulator.kubernetes.controllers.view import ObjectRef, View
from core.simulator.kubernetes.kubelet.node import LEASE_NAMESPACE, LEASES
from core.simulator.kubernetes.unstructured import condition


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings of a cluster's controllers.

    `grace` is how many seconds a node may be silent, `time_scale` is the simulated length of a second of a toleration,
    `authority` is the cluster's CA as PEM, which is copied to every namespace. `disk` returns the files of a node
    with a running kubelet.
    """

    grace: float = 5.0
    time_scale: float = 0.1
    authority: str = ""
    disk: Callable[[str], Files | None] = lambda node: None


@dataclass(slots=True)
class LifecycleControllers:
    """Reconciles nodes and namespaces according to the settings."""

    settings: Settings
    _heartbeats: node_lifecycle.Heartbeats = field(init=False)

    def __post_init__(self) -> None:
        self._heartbeats = node_lifecycle.Heartbeats(self.settings.grace)

    def node(self, view: View, ref: ObjectRef) -> Iterator[Change]:
        """Reconcile a node and the pods on it."""
        node, name = view.get(*ref), ref[1][1]
        if node is None:
            return
        lease = view.get(LEASES, (LEASE_NAMESPACE, name)) or {}
        heartbeat = (condition(node, "Ready") or {}).get("lastHeartbeatTime", "")
        heartbeats = f"{lease.get('spec', {}).get('renewTime', '')} {heartbeat}"
        silent = self._heartbeats.is_silent(name, heartbeats, view.now)
        grace, time_scale = self.settings.grace, self.settings.time_scale
        pods = view.pods_on(name)
        yield from node_lifecycle.reconcile(node, pods, silent=silent, grace=grace, time_scale=time_scale, now=view.now)
        for pod in pods if silent else ():
            if live_pod := view.get("pods", pod.key):
                yield from node_lifecycle.mark_unready(live_pod, view.now)

    def namespace(self, view: View, ref: ObjectRef) -> Iterator[Change]:
        """Reconcile a namespace: create its default objects, or delete its content when it is terminating."""
        obj, name = view.get(*ref), ref[1][1]
        if obj is None:
            return
        account = view.row("serviceaccounts", (name, namespace.ACCOUNT)) is not None
        authority = view.row("configmaps", (name, namespace.ROOT_CA)) is not None
        certificate = self.settings.authority
        yield from namespace.create_defaults(obj, account=account, authority=authority, certificate=certificate)
        # No controller watches events, so deleting the last one would not trigger another reconciliation.
        has_content = any(resource != "events" for resource, _ in view.contents(name))
        yield from namespace.finalize(obj, view.remaining_objects(name), has_content=has_content)
