"""A kubelet's heartbeat: registers its Node, renews its lease and updates the node status."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from core.simulator.kubernetes.kubelet.node import LEASE_NAMESPACE, LEASES, NodeFacts, lease, new_node, node_status
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.recorder import Recorder
from core.simulator.kubernetes.unstructured import Object, has_condition


@dataclass(slots=True, eq=False)
class Heartbeat:
    """Maintains one Node. `interval` is the number of seconds between updates of an unchanged status."""

    objects: Objects
    facts: NodeFacts
    recorder: Recorder
    interval: float
    log: Callable[[str], None]
    _last_update: float = 0.0
    _not_ready_reason: str | None = field(default=None)

    def register(self) -> bool:
        """Create the Node unless it exists; returns whether the machine was rebooted since the last status."""
        node = self._node()
        if node is None:
            node = self.objects.create("nodes", new_node(self.facts))
            self.log(f"Successfully registered node {self.facts.name}")
        self._record_event("Starting", "Starting kubelet.")
        last_boot_id = node.get("status", {}).get("nodeInfo", {}).get("bootID", "")
        return bool(last_boot_id and self.facts.boot_id and last_boot_id != self.facts.boot_id)

    def send(self, not_ready_reason: str, images: Iterable[str], now: float) -> bool:
        """Renew the lease, and update the status if it is due or readiness has changed; False without a Node."""
        node = self._node()
        if node is None:
            return False
        if not_ready_reason != self._not_ready_reason or now >= self._last_update + self.interval:
            self._update_status(node, not_ready_reason, images, now)
        self._renew_lease(node, now)
        return True

    def _update_status(self, node: Object, not_ready_reason: str, images: Iterable[str], now: float) -> None:
        if not_ready_reason and not_ready_reason != self._not_ready_reason:
            self.log(not_ready_reason)
        self._not_ready_reason, self._last_update = not_ready_reason, now
        status = node_status(self.facts, node.get("status") or {}, images, not_ready_reason, now)
        self.objects.update_status("nodes", "", self.facts.name, status)
        if not not_ready_reason and not has_condition(node, "Ready"):
            self._record_event("NodeReady", f"Node {self.facts.name} status is now: NodeReady")

    def _renew_lease(self, node: Object, now: float) -> None:
        renewed = lease(self.facts, node, now)
        if self.objects.raw(LEASES, LEASE_NAMESPACE, self.facts.name) is None:
            self.objects.create(LEASES, renewed)
        else:
            self.objects.update(LEASES, renewed, expected="")

    def _node(self) -> Object | None:
        return self.objects.get("nodes", "", self.facts.name)

    def _record_event(self, reason: str, message: str) -> None:
        # A kubelet knows its Node's name, not its uid.
        involved_object = {"kind": "Node", "name": self.facts.name, "uid": self.facts.name}
        self.recorder.record(involved_object, reason, message)
