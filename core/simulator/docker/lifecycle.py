"""The lifecycle of containers: start, exit, stop, and restart by their restart policy."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TYPE_CHECKING

from core.simulator.docker.errors import EngineError
from core.simulator.docker.events import Events
from core.simulator.docker.output import program_of
from core.simulator.docker.published_ports import PublishedPorts
from core.simulator.docker.records import KILLED, TERMINATED, DockerContainer, Run
from core.simulator.kubernetes.kubelet.images import FOREVER, behaviour, lifetime
from core.simulator.kubernetes.kubelet.one_off import ending, is_one_off

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_START, _STOP = 0.03, 0.03
_FIRST_DELAY, _MAX_DELAY, _RESET_AFTER = 0.1, 60.0, 10.0
"""Seconds before a restart: the first, the longest, and the run time that resets the delay. It doubles each time."""

_MIN_RUN_SECONDS = 0.1
"""The shortest run in seconds, so that there is time for its output."""

_MAX_RUNS = 20
_FATAL_SIGNALS = {"KILL": KILLED, "9": KILLED, "TERM": TERMINATED, "15": TERMINATED, "INT": 130, "2": 130, "QUIT": 131}
"""Signals that end a process, with the resulting exit status."""


class Lifecycle:
    """The running containers of a host. `changed` is called with each container whose record has changed."""

    def __init__(self, machine: Machine, events: Events, changed: Callable[[DockerContainer], None]) -> None:
        self._machine = machine
        self._events = events
        self._changed = changed
        self.published = PublishedPorts(machine)
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._ended: dict[str, asyncio.Event] = {}

    async def start(self, container: DockerContainer) -> None:
        """Start a container. Raises `EngineError` if one of its ports is in use."""
        await asyncio.sleep(_START * self._machine.world.pace)
        try:
            await self.published.open(container)
        except EngineError as error:
            container.error = error.message
            self._changed(container)
            raise
        container.runs = [*container.runs[1 - _MAX_RUNS :], Run(self._machine.clock())]
        container.state, container.stopped, container.error = "running", False, ""
        container.boot = self._machine.boot_id
        self._changed(container)
        self._events.publish_container("start", container)
        self._schedule_exit(container)

    async def adopt(self, container: DockerContainer) -> None:
        """Continue a container that was running when the simulator stopped."""
        await self.published.open(container)
        self._schedule_exit(container)

    async def stop(self, container: DockerContainer, *, signal: str = "TERM", by_user: bool = True) -> None:
        """Stop a container in any state. If stopped `by_user`, it is not restarted."""
        container.stopped = container.stopped or by_user
        self._cancel(container)
        if container.running:
            # Servers exit with status 0 on SIGTERM; other programs do not handle the signal.
            serves = signal == "TERM" and behaviour(container.reference).serves and not is_one_off(container.labels)
            await asyncio.sleep(_STOP * self._machine.world.pace if signal != "KILL" else 0)
            self._end(container, 0 if serves else _FATAL_SIGNALS.get(signal, TERMINATED))
        elif container.state == "restarting":
            container.state = "exited"
            self._changed(container)

    async def signal(self, container: DockerContainer, name: str) -> None:
        """Send a signal. Signals that do not end a process have no effect."""
        short = name.removeprefix("SIG")
        self._events.publish_container("kill", container, signal=short)
        if short not in _FATAL_SIGNALS:
            return
        self._cancel(container)
        self._end(container, _FATAL_SIGNALS[short])
        if short not in ("KILL", "9"):
            self._restart_later(container)
        else:
            container.stopped = True
            self._changed(container)

    def record_result(self, container: DockerContainer, output: str, status: int) -> None:
        """Note what a job's command has printed, and how it will end."""
        container.last.output, container.last.result = output, status
        self._changed(container)
        self._schedule_exit(container)

    def ended(self, container: DockerContainer) -> asyncio.Event:
        """An event that is set when the container next stops."""
        return self._ended.setdefault(container.id, asyncio.Event())

    def should_restart(self, container: DockerContainer, *, boot: bool = False) -> bool:
        """Whether the restart policy starts the container after its exit, or when the engine starts (`boot`)."""
        name, max_restarts = container.policy
        match name:
            case "always":
                return boot or not container.stopped
            case "unless-stopped":
                return not container.stopped
            case "on-failure":
                may_retry = not max_restarts or container.restarts < max_restarts
                return bool(container.last.code) and not container.stopped and may_retry
        return False

    def forget(self, container: DockerContainer) -> None:
        """Clean up after a container was removed."""
        self._cancel(container)
        self.published.close(container)
        if waiting := self._ended.pop(container.id, None):
            waiting.set()

    def _schedule_exit(self, container: DockerContainer) -> None:
        self._cancel(container)
        seconds, status = lifetime(program_of(container), once=False, init=False)
        if is_one_off(container.labels):
            seconds, status = ending(program_of(container), container.last.result)
        if seconds == FOREVER:
            return
        remaining = (
            container.last.started + max(_MIN_RUN_SECONDS, seconds) * self._machine.world.pace - self._machine.clock()
        )
        work = self._exit_after(container, max(0.0, remaining), status)
        self._tasks[container.id] = self._machine.spawn(work, f"container {container.name}")

    async def _exit_after(self, container: DockerContainer, seconds: float, status: int) -> None:
        await asyncio.sleep(seconds)
        while container.state == "paused":
            await asyncio.sleep(0.1)
        self._end(container, status)
        self._restart_later(container)

    def _restart_later(self, container: DockerContainer) -> None:
        if not self.should_restart(container):
            return
        container.state = "restarting"
        self._changed(container)
        work = self._restart(container, _delay(container))
        self._tasks[container.id] = self._machine.spawn(work, f"restart of {container.name}")

    async def _restart(self, container: DockerContainer, delay: float) -> None:
        await asyncio.sleep(delay * self._machine.world.pace)
        container.restarts += 1
        try:
            await self.start(container)
        except EngineError:
            container.state = "exited"
            self._changed(container)

    def _end(self, container: DockerContainer, status: int) -> None:
        self.published.close(container)
        run = container.last
        run.finished, run.code = self._machine.clock(), status
        container.state = "exited"
        self._changed(container)
        self._events.publish_container("die", container, exitCode=str(status))
        if waiting := self._ended.pop(container.id, None):
            waiting.set()

    def _cancel(self, container: DockerContainer) -> None:
        task = self._tasks.pop(container.id, None)
        if task is not None and task is not asyncio.current_task():
            task.cancel()


def _delay(container: DockerContainer) -> float:
    short = 0
    for run in reversed(container.runs):
        if run.finished - run.started >= _RESET_AFTER:
            break
        short += 1
    return float(min(_MAX_DELAY, _FIRST_DELAY * 2 ** max(0, short - 1)))
