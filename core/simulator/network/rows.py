"""Typed views of Kubernetes objects with the fields that the network needs."""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.kubelet.images import behaviour
from core.simulator.network.answers import Application


class Metadata(msgspec.Struct):
    """An object's name and namespace."""

    name: str
    namespace: str = ""


class ContainerPort(msgspec.Struct, rename="camel"):
    """A port declared by a container."""

    container_port: int
    protocol: str = "TCP"


class Container(msgspec.Struct):
    """A container of a pod."""

    name: str
    image: str = ""
    ports: list[ContainerPort] = []

    def listens(self, port: int, protocol: str) -> bool:
        """Whether it listens on a port; the ports known for images are TCP only."""
        if (port, protocol) in {(declared.container_port, declared.protocol) for declared in self.ports}:
            return True
        image_ports = behaviour(self.image).ports
        return protocol == "TCP" and (port in image_ports or not (image_ports or self.ports))


class PodSpec(msgspec.Struct):
    """A pod's containers."""

    containers: list[Container]


class PodStatus(msgspec.Struct):
    """A pod's address and phase."""

    pod_ip: str = msgspec.field(default="", name="podIP")
    phase: str = ""


class Pod(msgspec.Struct):
    """A pod."""

    metadata: Metadata
    spec: PodSpec
    status: PodStatus = msgspec.field(default_factory=PodStatus)

    def at(self, port: int, protocol: str = "TCP") -> Application | None:
        """The container that listens on a port, because it declares it, its image uses it, or no port is known."""
        for container in self.spec.containers:
            if container.listens(port, protocol):
                return Application(container.name, self.metadata.name, container.image)
        return None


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
