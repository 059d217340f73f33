"""Published ports of containers: real listeners on the machine's address."""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, cast

from core.simulator.addresses import host_of, listen_publicly
from core.simulator.applications import Application, datagram, handler
from core.simulator.docker.errors import port_taken
from core.simulator.docker.output import program_of
from core.simulator.docker.records import Body, DockerContainer
from core.simulator.kubernetes.kubelet.images import listens_on
from core.simulator.ports import LOOPBACK, Handler, Reader, Writer

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_FIRST_FREE = 32768


@dataclass(frozen=True, slots=True)
class PortBinding:
    """A port of the host and the container's port behind it. Only the host itself can reach `loopback` ports."""

    host: int
    inside: int
    protocol: str
    loopback: bool = False

    @property
    def key(self) -> str:
        """The container's port in the API's format."""
        return f"{self.inside}/{self.protocol}"


class PublishedPorts:
    """The published ports of running containers."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._bound: dict[str, dict[PortBinding, Any]] = {}

    def of(self, container: DockerContainer) -> list[PortBinding]:
        """The current published ports of a container."""
        return list(self._bound.get(container.id, {}))

    async def open(self, container: DockerContainer) -> None:
        """Publish a container's ports. Raises `EngineError` and publishes none if one is in use."""
        bound = self._bound.setdefault(container.id, {})
        try:
            for binding in self._requested_bindings(container):
                bound[binding] = await self._listen(container, binding)
        except BaseException:
            self.close(container)
            raise

    def close(self, container: DockerContainer) -> None:
        """Close a container's published ports."""
        for binding, listener in self._bound.pop(container.id, {}).items():
            if binding.protocol == "tcp":
                self._machine.ports.close(binding.host)
            if listener is not None:
                listener.close()

    def close_all(self) -> None:
        """Close all published ports, because the machine is off."""
        for bound in self._bound.values():
            for listener in bound.values():
                if listener is not None:
                    listener.close()
        self._bound.clear()

    def _requested_bindings(self, container: DockerContainer) -> list[PortBinding]:
        bindings: Body = container.host.get("PortBindings") or {}
        requested: list[PortBinding] = []
        for key, host_bindings in bindings.items():
            container_port, _, protocol = key.partition("/")
            for host_binding in host_bindings or [{}]:
                number = int(host_binding.get("HostPort") or 0) or self._free_port(
                    {binding.host for binding in requested}
                )
                loopback = host_binding.get("HostIp") in LOOPBACK
                requested.append(PortBinding(number, int(container_port), protocol or "tcp", loopback))
        return requested

    def _free_port(self, reserved: set[int]) -> int:
        used_ports = reserved | {binding.host for bound in self._bound.values() for binding in bound}
        return next(number for number in range(_FIRST_FREE, 65536) if number not in used_ports)

    async def _listen(self, container: DockerContainer, binding: PortBinding) -> Any:
        address = f"0.0.0.0:{binding.host}"
        published = (existing for bound in self._bound.values() for existing, listener in bound.items())
        if any((existing.host, existing.protocol) == (binding.host, binding.protocol) for existing in published):
            raise port_taken(container.name, address, by_docker=True)
        if binding.protocol == "tcp" and self._machine.ports.at(binding.host, inside=True) is not None:
            raise port_taken(container.name, address, by_docker=False)
        try:
            listener = await self._open(container, binding)
        except OSError as error:
            raise port_taken(container.name, address, by_docker=False) from error
        if binding.protocol == "tcp":
            proxy = _proxy_to(container, binding.inside)
            self._machine.ports.listen(binding.host, proxy, loopback=binding.loopback)
        return listener

    async def _open(self, container: DockerContainer, binding: PortBinding) -> Any:
        if binding.loopback:
            return None
        address = host_of(self._machine.address)
        if binding.protocol == "udp":
            loop = asyncio.get_running_loop()
            answering = _Datagrams(server_identity(container))
            return (await loop.create_datagram_endpoint(lambda: answering, local_addr=(address, binding.host)))[0]
        connected = self._connected(_proxy_to(container, binding.inside))
        return await listen_publicly(connected, address, binding.host)

    def _connected(self, proxy: Handler) -> Any:
        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with self._machine.world.usage.connection(), contextlib.suppress(OSError):
                await proxy(reader, writer)
            writer.close()

        return connected


def server_identity(container: DockerContainer) -> Application:
    """The identity with which a container's servers respond."""
    return Application(container.name, container.id[:12], container.reference)


def listener_of(container: DockerContainer, port: int) -> Handler | None:
    """The handler of a port inside a container, None if nothing listens there."""
    exposed = [key.partition("/")[0] for key in container.body.get("ExposedPorts") or {}]
    ports = [{"containerPort": int(number)} for number in exposed]
    open_ports = listens_on(program_of(container) | {"ports": ports})
    return handler(server_identity(container)) if open_ports is None or port in open_ports else None


def _proxy_to(container: DockerContainer, port: int) -> Handler:
    """The host's proxy: it accepts every connection, and closes it if nothing listens in the container."""

    async def close_at_once(reader: Reader, writer: Writer) -> None:
        writer.close()

    return listener_of(container, port) or close_at_once


class _Datagrams(asyncio.DatagramProtocol):
    def __init__(self, application: Application) -> None:
        self._application = application
        self._transport: asyncio.DatagramTransport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        # asyncio's own transport is a DatagramTransport by its methods only.
        self._transport = cast(asyncio.DatagramTransport, transport)

    def datagram_received(self, data: bytes, addr: Any) -> None:
        if self._transport is not None:
            self._transport.sendto(datagram(self._application, data), addr)
