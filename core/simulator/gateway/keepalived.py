"""The simulated keepalived: one gateway whose HAProxy runs also answers at the shared address."""

from __future__ import annotations

import asyncio
import re
from contextlib import suppress
from functools import partial

from core.simulator.addresses import host_of
from core.simulator.machine.program import Context, program
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script
from core.support.listeners import open_listener

_ADVERTISEMENT_SECONDS = 0.1


@script(r"set -- \$\(ip -o -4 address show to ")
async def name_interface(call: Call, text: str) -> int:
    """The unit's ExecStartPre, which writes the interface's name into the configuration."""
    source, target = text.split()[-2:]
    files = call.machine.files
    files.write(target.removeprefix(">"), files.text(source).replace("INTERFACE", "eth0"))
    return 0


@program("keepalived")
class Keepalived:
    """Takes the address when nobody has it, and keeps it while its HAProxy runs."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        self._servers: dict[int, asyncio.Server] = {}
        self._failed: set[int] = set()
        self._task: asyncio.Task[None] | None = None

    async def start(self) -> None:
        self._context.require_files(path := self._context.option("use-file"))
        [address] = re.findall(r"([\d.]+)/32", self._machine.files.text(path))
        self._task = self._machine.spawn(self._stand_by(address), "keepalived")

    async def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()

    async def _stand_by(self, address: str) -> None:
        holding = self._context.world.shared.setdefault(f"VRRP {address}", asyncio.Lock())
        while True:
            async with holding:
                await self._hold(address)
            await asyncio.sleep(_ADVERTISEMENT_SECONDS)

    async def _hold(self, address: str) -> None:
        try:
            while self._machine.units.is_active("haproxy.service"):
                await self._follow_ports(address)
                await asyncio.sleep(_ADVERTISEMENT_SECONDS)
        finally:
            for port in list(self._servers):
                self._servers.pop(port).close()

    async def _follow_ports(self, address: str) -> None:
        ports = {port for port in self._machine.ports.numbers if self._machine.ports.at(port, inside=False)}
        for port in self._servers.keys() - ports:
            self._servers.pop(port).close()
        for port in ports - self._servers.keys():
            await self._listen(address, port)

    async def _listen(self, address: str, port: int) -> None:
        try:
            listening = asyncio.start_server(partial(self._accept, port), host_of(address), port)
            self._servers[port] = await open_listener(listening)
        except OSError as error:
            # Where machines share one address, HAProxy listens there already.
            if host_of(address) == address and port not in self._failed:
                self._failed.add(port)
                self._context.log(f"cannot listen on {address}:{port}: {error.strerror}")

    def _accept(self, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._machine.spawn(self._serve(port, reader, writer), "keepalived")

    async def _serve(self, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with self._context.world.usage.connection(), suppress(ConnectionError):
            if handler := self._machine.ports.at(port, inside=False):
                await handler(reader, writer)
        writer.close()
