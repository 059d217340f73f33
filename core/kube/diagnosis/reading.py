"""Reads what rules need: the object first, and related objects only where something is wrong."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from datetime import UTC, datetime
from functools import partial
from typing import TypeVar

from core.api.objects import ClusterRef, Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.diagnosis.configuration import ConfigMaps, outdated_use, read_config_maps, uses_of
from core.kube.diagnosis.facts import Facts
from core.kube.diagnosis.objects import Claim, Node, Pod, StorageClass, Workload
from core.kube.diagnosis.volumes import claims_of
from core.kube.objects.editing import path_of
from core.kube.rows import DaemonSetRow, EventRow
from core.kube.rows.status_text import event_time, pod_ready
from core.kube.tables.kinds import CLAIM, DAEMON_SET, DEPLOYMENT, POD, REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET
from core.support.errors import NotFound, Trouble

T = TypeVar("T")
D = TypeVar("D")

_HASH = "pod-template-hash"
_LONG_AGO = datetime.min.replace(tzinfo=UTC)
_CONTROLLERS = {kind.kind: kind for kind in (REPLICA_SET, STATEFUL_SET, DAEMON_SET, REPLICATION_CONTROLLER)}


class Reader:
    """Reads from one cluster; what cannot be read is missing in the facts, and `notes` say why."""

    def __init__(self, cluster: Cluster, ref: ClusterRef, now: datetime) -> None:
        self.cluster = cluster
        self.ref = ref
        self.now = now
        self.notes: list[str] = []
        self._config_maps: ConfigMaps | None = None

    async def read(self, target: Target, row: type[T]) -> T:
        """The object itself.

        Raises:
            NotFound: it does not exist.
        """
        decoded = await self.cluster.read(path_of(target), row)
        if decoded is None:
            raise NotFound(f"{target} does not exist", where=self.cluster.name)
        return decoded

    async def pods(self, namespace: str, labels: str = "") -> Sequence[Pod]:
        """The pods of a namespace that match the labels."""
        return await self.attempt("the pods", partial(self.cluster.list, paths.pods(namespace), Pod, labels=labels), ())

    async def owned_pods(self, owner: Target, labels: str) -> Sequence[Pod]:
        """The matching pods that a workload owns; all of them if a Deployment's ReplicaSets cannot be read."""
        pods, owners = await self.pods(owner.namespace, labels), {owner.uid}
        if pods and owner.kind.built_in == DEPLOYMENT.kind:
            path = paths.collection("apps/v1", REPLICA_SET.resource, owner.namespace)
            sets = await self.attempt(
                "the ReplicaSets", partial(self.cluster.list, path, Workload, labels=labels), None
            )
            if sets is None:
                return pods
            owners = {each.metadata.uid for each in sets if _is_owned(each, owners)}
        return [pod for pod in pods if _is_owned(pod, owners)]

    async def attempt(self, description: str, request: Callable[[], Awaitable[T]], default: D) -> T | D:
        """The result of a request, or `default` with a note that it cannot be read."""
        try:
            return await request()
        except Trouble as trouble:
            note = f"{description} cannot be read: {trouble.what}"
            self.notes += [note] if note not in self.notes else []
            return default

    async def facts(self, pods: Iterable[Pod], *objects: Target, controller: Target | None = None) -> Facts:
        """The facts about a few pods and other objects; `controller` owns all of them, if it is known."""
        pod_list = list(pods)
        config_maps = await self.config_maps(pod_list)
        unready = [pod for pod in pod_list if not pod_ready(pod) or outdated_use(pod, uses_of(pod), config_maps)]
        waiting = [pod for pod in pod_list if not pod.spec.node_name and pod.metadata.deletion_timestamp is None]
        claims, classes = await self._claims(waiting)
        targets = [*objects, *(self._target(pod) for pod in unready)]
        targets += [Target(self.ref, CLAIM, claim.metadata.name, claim.metadata.namespace, claim.metadata.uid)
                    for claim in claims or () if claim.status.phase != "Bound"]  # fmt: skip
        events, nodes, controllers = await asyncio.gather(
            self.events(targets), self._nodes(pod_list, waiting), self._controllers(unready, controller)
        )
        claims_by_name = None if claims is None else {claim.metadata.name: claim for claim in claims}
        return Facts(
            self.ref,
            self.now,
            events,
            {node.metadata.name: node for node in nodes},
            claims_by_name,
            classes,
            controllers,
            config_maps,
        )

    async def config_maps(self, pods: Sequence[Pod]) -> ConfigMaps:
        """The ConfigMaps of the pods' namespace, if a pod reads one only as it starts."""
        if self._config_maps is None and any(map(uses_of, pods)):
            listing = partial(read_config_maps, self.cluster, pods[0].metadata.namespace)
            self._config_maps = await self.attempt("the ConfigMaps", listing, None) or {}
        return self._config_maps or {}

    async def events(self, targets: Sequence[Target]) -> dict[str, Sequence[EventRow]]:
        """The events about these objects by uid, newest first."""
        event_lists = await asyncio.gather(*map(self._events, targets))
        return {target.uid: events for target, events in zip(targets, event_lists, strict=True)}

    async def classes(self) -> Sequence[StorageClass] | None:
        """The storage classes, None if they are unknown."""
        path = paths.collection("storage.k8s.io/v1", "storageclasses")
        return await self.attempt("the StorageClasses", partial(self.cluster.list, path, StorageClass), None)

    async def _controllers(self, pods: Sequence[Pod], common: Target | None) -> dict[str, Target]:
        """The object with each pod's template, by the uid of the pod; unknown ones are missing."""
        if common is not None:
            return {pod.metadata.uid: common for pod in pods}
        targets = await asyncio.gather(*map(self._controller, pods))
        return {pod.metadata.uid: target for pod, target in zip(pods, targets, strict=True) if target is not None}

    async def _controller(self, pod: Pod) -> Target | None:
        """The object with the pod's template: the pod itself if it has no controller, None if it is unknown."""
        owner = next((owner for owner in pod.metadata.owner_references if owner.controller), None)
        if owner is None:
            return self._target(pod)
        kind, name = _CONTROLLERS.get(owner.built_in), owner.name
        if kind is None:
            return None
        # A Deployment names its ReplicaSets after itself and this label (pkg/controller/deployment/sync.go).
        suffix = f"-{pod.metadata.labels.get(_HASH, '')}"
        if kind is REPLICA_SET and len(suffix) > 1 and name.endswith(suffix):
            kind, name = DEPLOYMENT, name.removesuffix(suffix)
        target = Target(self.ref, kind, name, pod.metadata.namespace)
        row: type[Workload | DaemonSetRow] = DaemonSetRow if kind is DAEMON_SET else Workload
        if kind is REPLICATION_CONTROLLER:
            return target
        workload = await self.attempt(str(target), partial(self.cluster.read, path_of(target), row), None)
        return (
            None
            if workload is None
            else Target(self.ref, kind, name, pod.metadata.namespace, workload.metadata.uid, row=workload)
        )

    async def _events(self, target: Target) -> Sequence[EventRow]:
        # Events about objects without a namespace are in "default" (client-go, tools/record/event.go).
        path = paths.events(target.namespace or "default")
        fields = f"involvedObject.name={target.name},involvedObject.kind={target.kind.kind}"
        events = await self.attempt("the events", partial(self.cluster.list, path, EventRow, fields=fields), ())
        matching = [event for event in events if event.involved_object.refers_to(target)]
        return sorted(matching, key=lambda event: event_time(event) or _LONG_AGO, reverse=True)

    async def _claims(self, pods: Sequence[Pod]) -> tuple[Sequence[Claim] | None, Sequence[StorageClass] | None]:
        """The claims in the namespace of pods that wait for one, and the classes."""
        if not any(map(claims_of, pods)):
            return None, None
        path = paths.collection(CLAIM.version, CLAIM.resource, pods[0].metadata.namespace)
        request = self.attempt("the claims", partial(self.cluster.list, path, Claim), None)
        return await asyncio.gather(request, self.classes())

    async def _nodes(self, pods: Sequence[Pod], waiting: Sequence[Pod]) -> Sequence[Node]:
        """The nodes of the pods, and the cordoned ones if a pod has none."""
        names = sorted({pod.spec.node_name for pod in pods} - {""})
        nodes = await asyncio.gather(
            *(self.attempt("the nodes", partial(self.cluster.read, paths.node(name), Node), None) for name in names)
        )
        cordoned: Sequence[Node] = ()
        if waiting:
            listed = partial(self.cluster.list, paths.collection("v1", "nodes"), Node, fields="spec.unschedulable=true")
            cordoned = await self.attempt("the nodes", listed, ())
        return [*filter(None, nodes), *cordoned]

    def _target(self, pod: Pod) -> Target:
        metadata = pod.metadata
        return Target(self.ref, POD, metadata.name, metadata.namespace, metadata.uid, row=pod)


def _is_owned(row: Pod | Workload, uids: set[str]) -> bool:
    return any(owner.uid in uids for owner in row.metadata.owner_references)
