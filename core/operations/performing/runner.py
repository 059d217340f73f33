"""Runs operations on live objects: checks that they are allowed, records them and reports their progress."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Callable, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from core.actions import Action, action
from core.api.live.clusters import Arguments
from core.api.objects import Target
from core.api.operations import Finished, Level, Progress
from core.operations.commands import command_line
from core.operations.connections import ClusterConnections
from core.operations.guards.binding import bound_cluster
from core.operations.guards.checking import ActionCheck
from core.operations.home import JournalWriter, NewEntry, NodeAccess
from core.operations.journaling import OpenEntry, recording
from core.operations.performing.handlers import HANDLERS
from core.operations.performing.operation import Handler, Operation
from core.support.errors import Refusal, Trouble

if TYPE_CHECKING:
    from core.operations.undo.keeping import Keeper

AT_ONCE = 8
"""The number of objects that an operation changes concurrently."""


class OperationRunner:
    """Runs the live actions of the registry."""

    def __init__(
        self,
        connections: ClusterConnections,
        journal: JournalWriter,
        check: ActionCheck,
        nodes: NodeAccess,
        keeper: Callable[[], Keeper],
    ) -> None:
        self._keeper = keeper
        self._connections = connections
        self._journal = journal
        self._check = check
        self._nodes = nodes

    async def perform(
        self, name: str, targets: Sequence[Target], arguments: Arguments
    ) -> AsyncGenerator[Progress | Finished, None]:
        """Run an operation on every target and report its progress; closing the generator cancels it.

        Raises:
            Refusal: the operation does not exist, or is not possible now.
        """
        from core.operations.performing.undoable import noting

        requested, handler = _find_operation(name)
        if not targets:
            raise Refusal(f"{requested.title}: nothing is selected")
        await self._check.check(requested, targets, arguments)
        first = targets[0]
        places = {(target.cluster.environment, target.cluster.cluster) for target in targets}
        environment, cluster = next(iter(places)) if len(places) == 1 else (first.cluster.environment, "")
        subject = ", ".join(str(target) for target in targets)
        command = command_line(name, targets, arguments)
        new, keeper = NewEntry(name, environment, cluster, subject, command), self._keeper()
        async with recording(self._journal, new) as entry:
            async with keeper.keeping(new, entry) as kept:
                handler = partial(noting, keeper, kept, name, handler)
                operation = _RunningOperation(
                    self._connections, self._nodes, handler, requested, arguments, entry, len(targets) > 1
                )
                async with aclosing(operation.progress(targets)) as updates:
                    async for progress in updates:
                        yield progress
            entry.text = kept.described(entry.text)
        # The journal entry is complete before `Finished` is sent, because the receiver may read it.
        yield replace(operation.finished(len(targets)), undo=kept.id)


@dataclass(slots=True)
class _RunningOperation:
    """An operation that is running."""

    connections: ClusterConnections
    nodes: NodeAccess
    handler: Handler
    action: Action
    arguments: Arguments
    entry: OpenEntry
    several: bool = False
    queue: asyncio.Queue[Progress | None] = field(default_factory=asyncio.Queue)
    gate: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(AT_ONCE))
    done: list[str] = field(default_factory=list)

    async def progress(self, targets: Sequence[Target]) -> AsyncGenerator[Progress, None]:
        """Process all targets and yield their progress."""
        task = asyncio.create_task(self._run_targets(targets))
        try:
            while (progress := await self.queue.get()) is not None:
                yield progress
            await task
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)
            self.entry.text = self._summary(len(targets))

    def finished(self, total: int) -> Finished:
        """The result of the operation."""
        return Finished(self.entry.text, len(self.done), total - len(self.done))

    async def _run_targets(self, targets: Sequence[Target]) -> None:
        try:
            async with asyncio.TaskGroup() as group:
                for target in targets:
                    group.create_task(self._run_target(target))
        finally:
            self.queue.put_nowait(None)

    async def _run_target(self, target: Target) -> None:
        def send_progress(text: str, level: Level) -> None:
            self.queue.put_nowait(Progress(text, level, target))

        async with self.gate:
            try:
                cluster = await bound_cluster(self.connections, target, absent_ok=self.action.id == "delete")
                text = await self.handler(Operation(cluster, self.nodes, target, self.arguments, send_progress))
            except Trouble as trouble:
                # Progress messages carry their target, but the journal entry of several targets needs the names.
                self.entry.errors.append(f"{target}: {trouble}" if self.several else str(trouble))
                send_progress(str(trouble), "error")
                return
        self.done.append(text)
        if self.several:
            send_progress(text, "info")

    def _summary(self, total: int) -> str:
        if total == 1:
            return self.done[0] if self.done else (self.entry.errors or [f"{self.action.title}: failed"])[0]
        return f"{self.action.title}: {len(self.done)} of {total} done"


def _find_operation(name: str) -> tuple[Action, Handler]:
    try:
        return action(name), HANDLERS[name]
    except KeyError:
        raise Refusal(f"operation {name} does not exist", fix=f"one of {', '.join(sorted(HANDLERS))}") from None
