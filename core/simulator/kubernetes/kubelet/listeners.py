"""A typed view of a pod that finds the container listening on a port."""

from __future__ import annotations

import msgspec

from core.simulator.applications import Application
from core.simulator.kubernetes.kubelet.images import behaviour


class ListenerMetadata(msgspec.Struct):
    """An object's name and namespace."""

    name: str
    namespace: str = ""


class ContainerPort(msgspec.Struct, rename="camel"):
    """A port declared by a container."""

    container_port: int
    protocol: str = "TCP"


class ListeningContainer(msgspec.Struct):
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


class ListenerSpec(msgspec.Struct):
    """A pod's containers."""

    containers: list[ListeningContainer]


class ListenerStatus(msgspec.Struct):
    """A pod's address and phase."""

    pod_ip: str = msgspec.field(default="", name="podIP")
    phase: str = ""


class ListeningPod(msgspec.Struct):
    """A pod."""

    metadata: ListenerMetadata
    spec: ListenerSpec
    status: ListenerStatus = msgspec.field(default_factory=ListenerStatus)

    def at(self, port: int, protocol: str = "TCP") -> Application | None:
        """The container that listens on a port, because it declares it, its image uses it, or no port is known."""
        for container in self.spec.containers:
            if container.listens(port, protocol):
                return Application(container.name, self.metadata.name, container.image)
        return None
