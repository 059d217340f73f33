"""The service that starts and stops the jobs of a Docker host. It runs Gondolier's real program."""

from __future__ import annotations

import asyncio

from core.agent.common.docker import SOCKET
from core.agent.jobs import Scheduler
from core.simulator.machine.program import Context, program


@program("agent-jobs", "jobs.py")
class Jobs:
    """Connects the program to the engine's real socket and to the machine's files."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._task: asyncio.Task[None] | None = None

    async def start(self) -> None:
        self._context.require_agent()
        machine = self._context.machine
        scheduler = Scheduler(str(machine.ports.sockets.get(SOCKET)), self._read, self._context.log)
        self._task = machine.spawn(scheduler.run(), "jobs")

    async def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()

    def _read(self, name: str) -> tuple[bytes, float] | None:
        files, path = self._context.machine.files, f"/etc/gondolier/jobs/{name}"
        entry = files.entry(path)
        return (files.read(path) or b"", entry.modified) if entry else None
