"""Nodes."""

from __future__ import annotations

from core.kube.rows.common import Amounts, Condition, Metadata, Part


class Taint(Part, frozen=True):
    """A taint, which repels pods that do not tolerate it."""

    key: str
    effect: str
    value: str = ""


class Address(Part, frozen=True):
    """An address of a node; `type` is "InternalIP", "ExternalIP" or "Hostname"."""

    type: str
    address: str


class NodeInfo(Part, frozen=True):
    """The software that a node runs."""

    kubelet_version: str = ""
    container_runtime_version: str = ""
    kernel_version: str = ""
    os_image: str = ""


class NodeSpec(Part, frozen=True):
    """The specification of a node."""

    unschedulable: bool = False
    taints: tuple[Taint, ...] = ()
    pod_cidr: str = ""


class NodeStatus(Part, frozen=True):
    """The status of a node, as reported by its kubelet."""

    conditions: tuple[Condition, ...] = ()
    addresses: tuple[Address, ...] = ()
    node_info: NodeInfo = NodeInfo()
    allocatable: Amounts = Amounts()


class NodeRow(Part, frozen=True):
    """A node."""

    metadata: Metadata
    spec: NodeSpec = NodeSpec()
    status: NodeStatus = NodeStatus()
