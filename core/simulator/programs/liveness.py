"""The service that restarts unhealthy containers of a Docker host. It runs Gondolier's real program."""

from __future__ import annotations

import asyncio
import socket
from typing import Any

from core.simulator.gateway.rules import load_rules
from core.simulator.machine.program import Context, ProgramFailed, program
from core.simulator.ports import Handler


@program("liveness.py")
class Liveness:
    """Connects the program to the engine's real socket and to the containers' ports."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._task: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Load the program from the machine and start it."""
        machine, (script, engine) = self._context.machine, self._context.argv[-2:]
        source = machine.files.read(script)
        if source is None:
            raise ProgramFailed(f"python3: can't open file '{script}': [Errno 2] No such file or directory", 2)
        program: Any = load_rules({"__init__.py": source})
        watch = program.Watch(str(machine.ports.sockets.get(engine)), self._connect, self._context.log)
        self._task = machine.spawn(watch.run(), "liveness")

    async def stop(self) -> None:
        """Stop the program."""
        if self._task is not None:
            self._task.cancel()

    async def _connect(self, address: str, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        machine = self._context.machine
        handler = machine.world.route(machine, address, port)
        if handler is None:
            raise ConnectionRefusedError(f"{address}:{port} refuses connections")
        client_end, server_end = socket.socketpair()
        server_streams = await asyncio.open_connection(sock=server_end)
        machine.spawn(_serve(handler, *server_streams), f"a probe of {address}:{port}")
        return await asyncio.open_connection(sock=client_end)


async def _serve(handler: Handler, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    await handler(reader, writer)
    writer.close()
