"""Published UDP ports: a pod behind the port answers each datagram."""

from __future__ import annotations

import asyncio
from typing import Any, cast

from core.simulator.addresses import host_of
from core.simulator.machine.program import Context
from core.simulator.network.routes import PodRoute

Target = tuple[str, int]


class Datagrams:
    """Listens for datagrams on the machine's address."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._pods = PodRoute(context.machine)
        self._open: dict[int, tuple[asyncio.DatagramTransport, _Responder]] = {}

    async def update_ports(self, desired: dict[int, tuple[Target, ...]]) -> set[int]:
        """Serve exactly these ports, each with the pods behind it; returns the ports that cannot be opened."""
        for port in self._open.keys() - desired.keys():
            self._open.pop(port)[0].close()
        unavailable = set()
        for port, targets in desired.items():
            if port in self._open:
                self._open[port][1].targets = targets
            elif not await self._listen(port, targets):
                unavailable.add(port)
        return unavailable

    def close(self) -> None:
        """Close all ports."""
        for transport, _ in self._open.values():
            transport.close()
        self._open.clear()

    async def _listen(self, port: int, targets: tuple[Target, ...]) -> bool:
        address = (host_of(self._context.machine.address), port)
        try:
            loop = asyncio.get_running_loop()
            responder = _Responder(self._pods, targets)
            transport, protocol = await loop.create_datagram_endpoint(lambda: responder, local_addr=address)
        except OSError as error:
            self._context.log(f"nftables: port {port}/UDP: {error.strerror}")
            return False
        self._open[port] = (transport, protocol)
        return True


class _Responder(asyncio.DatagramProtocol):
    def __init__(self, pods: PodRoute, targets: tuple[Target, ...]) -> None:
        self._pods = pods
        self.targets = targets
        self._transport: asyncio.DatagramTransport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        # asyncio's transport has the methods of a DatagramTransport, but is not a subclass.
        self._transport = cast(asyncio.DatagramTransport, transport)

    def datagram_received(self, data: bytes, addr: Any) -> None:
        if self._transport is None or not self.targets:
            return
        # All datagrams of a client go to the same pod, as on a real gateway.
        answer = self._pods.answer(*self.targets[hash(addr) % len(self.targets)], data)
        if answer is not None:
            self._transport.sendto(answer, addr)
