"""A run in a process of its own that kills itself, with SIGKILL, at a point of it.

By hand: `python -m tests.simulator.crash.run HOME ENVIRONMENT deploy alpha/kube-2/etcd inside 3`.
"""

from __future__ import annotations

import asyncio
import json
import os
import signal
import sys
from collections.abc import Callable, Coroutine, Generator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

# What a run would import on its way is imported before the process is forked.
import aiodocker  # noqa: F401
import asyncssh  # noqa: F401
import kubernetes_asyncio  # noqa: F401

import core.cluster.plan.cluster_steps
import core.engine.run
import core.environment.runs
from core.api.home.backups import VolumeChoice
from core.api.home.printer import Printer
from core.api.home.prompts import known_passphrase
from core.backend import Backend
from core.engine.consent import Consent
from core.engine.journal import Journal
from core.engine.step import Change, Graph, Report, Step
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.snapshots import take_snapshots
from core.store.journal import StepEvent
from core.store.store import Store
from tests.consent import consenting
from tests.simulator.crash.points import Point, Where

TURNS = "turns.json"
BACKUP, PASSPHRASE = "volumes.backup", "open sesame"
"""The file in the home from which the action "--volume NAME [TARGET]" restores."""


class Watch:
    """Sees a run pass its points; counts how often each step's work waits, and kills the process at one point."""

    def __init__(self, point: Point | None = None) -> None:
        self.point = point
        self.turns: dict[str, int] = {}

    def passes(self, step: str, where: Where, turn: int = 0) -> None:
        """The run is here now; does not return from where it is killed."""
        if self.point == Point(step, where, turn):
            os.kill(os.getpid(), signal.SIGKILL)

    def waits(self, step: str) -> None:
        """A step's work is about to wait for something."""
        self.turns[step] += 1
        self.passes(step, "inside", self.turns[step])

    def graph(self, graph: Graph) -> Graph:
        """The same graph, with every step's work watched."""
        return Graph(tuple(replace(step, apply=self._apply(step)) for step in graph.steps))

    def _apply(self, step: Step) -> Callable[[Sequence[Change], Report], Coroutine[Any, Any, None]]:
        async def apply(changes: Sequence[Change], report: Report) -> None:
            self.turns[step.id] = 0
            self.passes(step.id, "intended")
            await _Counted(step.apply(changes, report), lambda: self.waits(step.id))
            if self.point is not None and self.point.where == "inside" and self.point.step == step.id:
                # It waited less often than in the run that was counted: it is killed before anybody looks at it.
                os.kill(os.getpid(), signal.SIGKILL)
            self.passes(step.id, "applied")

        return apply


class _Counted:
    """Awaits something, and tells each time before it waits."""

    def __init__(self, work: Any, on_wait: Callable[[], None]) -> None:
        self._work = work
        self._told = on_wait

    def __await__(self) -> Generator[Any, Any, None]:
        inner = self._work.__await__()
        advance: Callable[[], Any] = lambda: next(inner)  # noqa: E731
        while True:
            try:
                waited = advance()
            except StopIteration:
                return
            self._told()
            try:
                yield waited
            except BaseException as error:
                thrown = error
                advance = lambda: inner.throw(thrown)  # noqa: E731, B023
            else:
                advance = lambda: next(inner)  # noqa: E731


def watched_journal(watch: Watch) -> type[Journal]:
    """A journal that tells when a step's end is on the disk."""

    class Watched(Journal):
        async def record(
            self,
            step: Step,
            event: StepEvent,
            text: str,
            *,
            attempt: int = 0,
            seconds: float | None = None,
            changes: str = "",
        ) -> None:
            await super().record(step, event, text, attempt=attempt, seconds=seconds, changes=changes)
            if event == "done":
                watch.passes(step.id, "ended")

    return Watched


class _ErrorPrinter:
    """Prints only errors, which the report of a failed test then shows."""

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        """Print an error."""
        if level == "error":
            print(text, flush=True)

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        """Say nothing."""


async def _run(home: Path, environment: str, action: str) -> bool:
    with Store(home) as store:
        backend, printer = Backend(store), _ErrorPrinter()
        if action == "deploy":
            deploy = partial(backend.foreground.deploy, environment, printer, ())
            return (await consenting(lambda names: deploy(Consent(frozenset(names))))).good
        if action == "restore":
            return await _restore(backend, environment, printer)
        if action.startswith("--volume "):
            return await _restore_volume(backend, VolumeChoice(*action.split()[1:]), printer)
        machine, _, name = action.rpartition("/")
        place = f"alpha/{machine}" if machine else "alpha"
        return (await backend.foreground.act(environment, place, name, printer)).good


async def _restore(backend: Backend, environment: str, printer: Printer) -> bool:
    """Save the clusters, and take them back to that."""
    async with backend.records.context(backend.records.deployed(environment)) as context:
        taken = await take_snapshots(context, "", lambda text, level="info": None)
    source = RestoreSource(environment, [path.name for path in taken])
    return (await consenting(partial(backend.restores.restore_from, source, printer))).good


async def _restore_volume(backend: Backend, choice: VolumeChoice, printer: Printer) -> bool:
    point = await backend.restores.volume_point(backend.store.home / BACKUP, known_passphrase(PASSPHRASE), choice)
    return (await consenting(partial(backend.restores.restore, point, printer))).good


def _point(step: str, where: str, turn: str = "0") -> Point:
    return Point(step, where, int(turn))


def _watched(watch: Watch, build: Callable[..., Coroutine[Any, Any, Graph]]) -> Any:
    async def watched(*arguments: Any) -> Graph:
        return watch.graph(await build(*arguments))

    return watched


def main(home: str, environment: str, action: str, *point: str) -> None:
    """Run "restore", ACTION or MACHINE/ACTION, to a point or to its end; TURNS has how often each step waited then."""
    watch = Watch(_point(*point) if point else None)
    engine: Any = core.engine.run
    engine.Run._build = _watched(watch, engine.Run._build)
    engine.Journal = watched_journal(watch)
    good = asyncio.run(_run(Path(home), environment, action))
    (Path(home) / TURNS).write_text(json.dumps(watch.turns))
    sys.exit(0 if good else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
