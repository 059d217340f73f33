"""Typed views of Kubernetes objects with the fields that the network needs."""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.kubelet.listeners import ListenerMetadata


class SliceEndpoint(msgspec.Struct):
    """An endpoint of a Service."""

    addresses: list[str]
    conditions: dict[str, bool | None] = {}


class SlicePortRow(msgspec.Struct):
    """A port of the endpoints."""

    port: int | None = None
    name: str | None = ""
    protocol: str | None = "TCP"


class SliceMetadata(msgspec.Struct):
    """A slice's namespace, and the labels that name its Service."""

    namespace: str
    labels: dict[str, str] = {}


class Slice(msgspec.Struct):
    """An EndpointSlice."""

    metadata: SliceMetadata
    endpoints: list[SliceEndpoint] | None = None
    ports: list[SlicePortRow] | None = None


class ServicePortRow(msgspec.Struct):
    """A port of a Service."""

    port: int
    name: str = ""
    protocol: str = "TCP"


class ServiceSpecRow(msgspec.Struct):
    """A Service's address and ports."""

    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    ports: list[ServicePortRow] = []


class ServiceRow(msgspec.Struct):
    """A Service."""

    metadata: ListenerMetadata
    spec: ServiceSpecRow = msgspec.field(default_factory=ServiceSpecRow)


class NodeAddress(msgspec.Struct):
    """An address of a node."""

    type: str
    address: str


class RoutedNodeStatus(msgspec.Struct):
    """A node's addresses."""

    addresses: list[NodeAddress] = []


class RoutedNode(msgspec.Struct):
    """A node."""

    status: RoutedNodeStatus = msgspec.field(default_factory=RoutedNodeStatus)
