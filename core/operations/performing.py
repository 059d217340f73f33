"""Runs operations on live objects: checks that they are allowed, records them and reports their progress."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field

from core.actions import Action, Selection, action
from core.actions.guardrails import text_to_type
from core.api.live import Arguments
from core.api.objects import CONTEXT, Target
from core.api.operations import Finished, Level, Progress
from core.api.status import ComponentStatus, EnvironmentStatus, NodeStatus
from core.operations.commands import command_line
from core.operations.connections import ClusterConnections
from core.operations.guards import ReadOnly, read_guardrails
from core.operations.handlers import HANDLERS, Handler, Operation
from core.operations.journal import Journal, OpenEntry
from core.operations.tables import review_rights
from core.store.store import Store
from core.support.errors import Refusal, Trouble

AT_ONCE = 8
"""The number of objects that an operation changes concurrently."""


class OperationRunner:
    """Runs the live actions of the registry for one home directory."""

    def __init__(self, store: Store, connections: ClusterConnections, journal: Journal) -> None:
        self._store = store
        self._connections = connections
        self._journal = journal
        self.read_only = ReadOnly(store)

    async def perform(
        self, name: str, targets: Sequence[Target], arguments: Arguments
    ) -> AsyncGenerator[Progress | Finished, None]:
        """Run an operation on every target and report its progress; closing the generator cancels it.

        Raises:
            Refusal: the operation does not exist, or is not possible now.
        """
        wanted, handler = _find_operation(name)
        if not targets:
            raise Refusal(f"{wanted.title}: nothing is selected")
        await self.check_allowed(wanted, targets)
        first = targets[0]
        places = {(target.cluster.environment, target.cluster.cluster) for target in targets}
        environment, cluster = next(iter(places)) if len(places) == 1 else (first.cluster.environment, "")
        subject = ", ".join(str(target) for target in targets)
        command = command_line(name, targets, arguments)
        with self._journal.entry(
            name, environment=environment, cluster=cluster, subject=subject, command=command
        ) as entry:
            operation = _RunningOperation(self._connections, handler, wanted, arguments, entry, len(targets) > 1)
            async with aclosing(operation.progress(targets)) as updates:
                async for progress in updates:
                    yield progress
        # The journal entry is complete before `Finished` is sent, because the receiver may read it.
        yield operation.finished(len(targets))

    async def check_allowed(self, wanted: Action, targets: Sequence[Target]) -> None:
        """Raise `Refusal` with the reason if the action is not possible, or not confirmed as a guardrail asks for."""
        asked = [(target.cluster, need.of(target)) for target in targets for need in wanted.needs]
        rights = await review_rights(self._connections, asked)
        environments = dict.fromkeys(target.cluster.environment for target in targets)
        closed, guardrails = self.read_only.among(environments), read_guardrails()
        for environment in environments:
            here = tuple(target for target in targets if target.cluster.environment == environment)
            selection = Selection(self._status(environment), None, here, rights, closed, guardrails=guardrails)
            if reason := wanted.refusal(selection):
                raise Refusal(reason, where=environment)
        _check_confirmed(wanted, Selection(selection.environment, None, tuple(targets), guardrails=guardrails))

    def _status(self, environment: str) -> EnvironmentStatus:
        """The part of the status that guards check: the machines of the environment."""
        if environment.startswith(CONTEXT):
            return EnvironmentStatus(environment, "ready", "kubeconfig", False, deployed=True)
        record = self._store.environments.require(environment)
        machines = self._store.machines.list(environment)
        nodes = tuple(NodeStatus(machine.name, "worker", False, machine.address or "") for machine in machines)
        parts = (ComponentStatus(environment, "KubernetesCluster", nodes=nodes),)
        return EnvironmentStatus(environment, record.status, "", False, parts, deployed=True)


@dataclass(slots=True)
class _RunningOperation:
    """An operation that is running."""

    connections: ClusterConnections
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
        task = asyncio.create_task(self._all(targets))
        try:
            while (progress := await self.queue.get()) is not None:
                yield progress
            await task
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)
            self.entry.text = self._summary(len(targets))

    def finished(self, wanted: int) -> Finished:
        """The result of the operation."""
        return Finished(self.entry.text, len(self.done), wanted - len(self.done))

    async def _all(self, targets: Sequence[Target]) -> None:
        try:
            async with asyncio.TaskGroup() as group:
                for target in targets:
                    group.create_task(self._one(target))
        finally:
            self.queue.put_nowait(None)

    async def _one(self, target: Target) -> None:
        def send_progress(text: str, level: Level) -> None:
            self.queue.put_nowait(Progress(text, level, target))

        async with self.gate:
            try:
                cluster = (await self.connections.client(target.cluster)).cluster
                text = await self.handler(Operation(cluster, self.connections, target, self.arguments, send_progress))
            except Trouble as trouble:
                # Progress messages carry their target, but the journal entry of several targets needs the names.
                self.entry.errors.append(f"{target}: {trouble}" if self.several else str(trouble))
                send_progress(str(trouble), "error")
                return
        self.done.append(text)
        if self.several:
            send_progress(text, "info")

    def _summary(self, wanted: int) -> str:
        if wanted == 1:
            return self.done[0] if self.done else (self.entry.errors or [f"{self.action.title}: failed"])[0]
        return f"{self.action.title}: {len(self.done)} of {wanted} done"


def _check_confirmed(wanted: Action, selection: Selection) -> None:
    """Raise `Refusal` unless the user typed what a guardrail asks for."""
    text = text_to_type(wanted, selection)
    if any(target.confirmed != text for target in selection.objects if text):
        raise Refusal(f"{wanted.title}: a guardrail of the settings asks to type {text} before")


def _find_operation(name: str) -> tuple[Action, Handler]:
    try:
        return action(name), HANDLERS[name]
    except KeyError:
        raise Refusal(f"operation {name} does not exist", fix=f"one of {', '.join(sorted(HANDLERS))}") from None
