"""The agent's services for jobs and liveness probes, and what all its services share. They run its real code."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Coroutine, Iterable
from functools import partial
from typing import Any, TypeVar

from core.agent.common.docker import SOCKET
from core.agent.jobs import Scheduler
from core.agent.liveness import Liveness
from core.simulator.errors import MachineError
from core.simulator.machine.probing import answer_of
from core.simulator.machine.program import Context, program

T = TypeVar("T")
Work = Iterable[Coroutine[Any, Any, None]]


class AgentService:
    """A service that consists of tasks. The units of earlier releases start it under other names."""

    def __init__(self, context: Context) -> None:
        self._context, self._machine, self._files = context, context.machine, context.machine.files
        self._tasks: list[asyncio.Task[None]] = []

    async def start(self) -> None:
        self._context.require_agent()
        self._tasks = [self._machine.spawn(work, self._context.unit) for work in list(self._work())]

    async def stop(self) -> None:
        for task in self._tasks:
            task.cancel()

    def _work(self) -> Work:
        raise NotImplementedError

    @property
    def _engine(self) -> str:
        return str(self._machine.ports.sockets.get(SOCKET))


@program("agent-liveness", "liveness.py")
class LivenessService(AgentService):
    def _work(self) -> Work:
        yield Liveness(self._engine, partial(answer_of, self._machine), self._context.log).run()


@program("agent-jobs", "jobs.py")
class JobsService(AgentService):
    def _work(self) -> Work:
        yield Scheduler(self._engine, self._read, self._context.log).run()

    def _read(self, name: str) -> tuple[bytes, float] | None:
        entry = self._files.entry(path := f"/etc/gondolier/jobs/{name}")
        return (self._files.read(path) or b"", entry.modified) if entry else None


class ThreadMachine:
    """A machine for a service that calls from a thread of its own. Once it `is_stopped`, calls change nothing."""

    def __init__(self, context: Context) -> None:
        self._context, self._machine, self._files = context, context.machine, context.machine.files
        self._loop, self.is_stopped = asyncio.get_running_loop(), False

    def now(self) -> float:
        return self._machine.clock()

    def read(self, path: str) -> str:
        return self._files.text(path)

    def age(self, path: str) -> float:
        entry = self._files.entry(path)
        return self._machine.clock() - entry.modified if entry else math.inf

    def write(self, path: str, text: str) -> None:
        self._call(lambda: self._files.write(path, text))

    def log(self, line: str) -> None:
        if not self.is_stopped:
            self._loop.call_soon_threadsafe(self._context.log, line)

    def _call(self, work: Callable[[], T]) -> T:
        async def call() -> T:
            return work()

        return self._on_loop(call)

    def _on_loop(self, work: Callable[[], Coroutine[Any, Any, T]]) -> T:
        self._require_running()
        try:
            return asyncio.run_coroutine_threadsafe(work(), self._loop).result(timeout=30)
        except MachineError as error:
            raise OSError(str(error)) from error

    def _require_running(self) -> None:
        if self.is_stopped:
            raise OSError("the service was stopped")
