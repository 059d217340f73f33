"""Nodes as the scheduler sees them, with the resources that their pods request."""

from __future__ import annotations

from dataclasses import dataclass, field

import msgspec

from core.simulator.kubernetes.pods import MetaRow, PodRow
from core.simulator.kubernetes.unstructured import Key, quantity

_DEFAULT_PODS = 110


class TaintRow(msgspec.Struct, frozen=True, gc=False):
    """A taint, which keeps away pods that do not tolerate it."""

    key: str
    effect: str = ""
    value: str = ""


class NodeSpecRow(msgspec.Struct, frozen=True, gc=False):
    """The part of a node's spec that scheduling depends on."""

    unschedulable: bool = False
    taints: tuple[TaintRow, ...] = ()


class NodeStatusRow(msgspec.Struct, frozen=True, gc=False):
    """The resources that a node offers to pods."""

    allocatable: dict[str, str] | None = None


class NodeRow(msgspec.Struct, frozen=True, gc=False):
    """A node. Two rows are equal if everything that scheduling depends on is equal."""

    metadata: MetaRow
    spec: NodeSpecRow = NodeSpecRow()
    status: NodeStatusRow = NodeStatusRow()

    @property
    def name(self) -> str:
        return self.metadata.name

    @property
    def labels(self) -> dict[str, str]:
        return self.metadata.labels or {}


node_row = msgspec.json.Decoder(NodeRow).decode


def requests_of(pod: PodRow) -> dict[str, float]:
    """The resources that a pod requests, by name: cores, bytes and any other resource of nodes."""
    total: dict[str, float] = {}
    for container in pod.spec.containers:
        for name, amount in (container.resources.requests or {}).items():
            total[name] = total.get(name, 0.0) + quantity(str(amount))
    return total


def host_ports(pod: PodRow) -> set[tuple[int, str]]:
    """The host ports that a pod uses, with their protocols."""
    ports = (port for container in pod.spec.containers for port in container.ports)
    return {(port.host_port, port.protocol) for port in ports if port.host_port}


@dataclass(slots=True)
class NodeInfo:
    """A node with the pods bound to it, and the resources that they request."""

    node: NodeRow | None = None
    pods: dict[Key, PodRow] = field(default_factory=dict)
    requested: dict[str, float] = field(default_factory=dict)

    def add_pod(self, pod: PodRow) -> None:
        """Add a pod that was bound to this node, or replace its older row."""
        self.remove_pod(pod.key)
        self.pods[pod.key] = pod
        for name, amount in requests_of(pod).items():
            self.requested[name] = self.requested.get(name, 0.0) + amount

    def remove_pod(self, key: Key) -> None:
        """Remove a pod that no longer uses this node."""
        pod = self.pods.pop(key, None)
        for name, amount in requests_of(pod).items() if pod is not None else ():
            self.requested[name] -= amount

    def capacity(self, name: str) -> float:
        """The allocatable amount of a resource."""
        allocatable = (self.node.status.allocatable or {}) if self.node else {}
        if name == "pods" and name not in allocatable:
            return _DEFAULT_PODS
        return quantity(str(allocatable[name])) if name in allocatable else 0.0

    def free(self, name: str) -> float:
        """The amount of a resource that is not requested yet."""
        requested = len(self.pods) if name == "pods" else self.requested.get(name, 0.0)
        return self.capacity(name) - requested
