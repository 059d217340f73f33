"""Typed views of Kubernetes objects with the fields that the network needs."""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.kubelet.listeners import Metadata


class SliceEndpoint(msgspec.Struct):
    """An endpoint of a Service."""

    addresses: list[str]
    conditions: dict[str, bool | None] = {}


class SlicePort(msgspec.Struct):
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
    ports: list[SlicePort] | None = None


class ServicePort(msgspec.Struct):
    """A port of a Service."""

    port: int
    name: str = ""
    protocol: str = "TCP"


class ServiceSpec(msgspec.Struct):
    """A Service's address and ports."""

    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    ports: list[ServicePort] = []


class Service(msgspec.Struct):
    """A Service."""

    metadata: Metadata
    spec: ServiceSpec = msgspec.field(default_factory=ServiceSpec)


class NodeAddress(msgspec.Struct):
    """An address of a node."""

    type: str
    address: str


class NodeStatus(msgspec.Struct):
    """A node's addresses."""

    addresses: list[NodeAddress] = []


class Node(msgspec.Struct):
    """A node."""

    status: NodeStatus = msgspec.field(default_factory=NodeStatus)
