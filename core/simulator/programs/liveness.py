"""The service that restarts unhealthy containers of a Docker host. It runs Gondolier's real program."""

from __future__ import annotations

import asyncio
from functools import partial

from core.agent import liveness
from core.agent.common.docker import SOCKET
from core.simulator.machine.probing import answer_of
from core.simulator.machine.program import Context, program


@program("agent-liveness", "liveness.py")
class Liveness:
    """Connects the program to the engine's real socket and to the containers' ports."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._task: asyncio.Task[None] | None = None

    async def start(self) -> None:
        self._context.require_agent()
        machine = self._context.machine
        watch = liveness.Liveness(
            str(machine.ports.sockets.get(SOCKET)), partial(answer_of, machine), self._context.log
        )
        self._task = machine.spawn(watch.run(), "liveness")

    async def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()
