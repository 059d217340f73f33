"""The engine step that applies a desired state to a machine."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Sequence

from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.artifacts import Artifacts
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.observed import Facts
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.state import DesiredState
from core.model.phases import Phase
from core.support.errors import Unknown

_FACTS_MAX_AGE = 1.0
"""Seconds for which a probe's facts are used again, by the apply that follows it."""

Verify = Callable[[Connection, Report], Awaitable[None]]


def machine_step(
    *,
    id: str,
    component: str,
    machine: str,
    phase: Phase,
    title: str,
    desired: Callable[[], DesiredState],
    machines: Connections,
    artifacts: Artifacts,
    exists: Callable[[], bool],
    deadline: float = 300,
    verify: Verify | None = None,
) -> Step:
    """Create a step for a desired state. `desired` is called for every probe and may raise `Unknown`.

    Until the machine `exists`, everything counts as missing. After a change, `verify` checks what the machine's facts
    cannot show; it may wait, or raise `Trouble`.
    """

    latest: tuple[float, DesiredState, Facts] | None = None

    async def gather_facts(state: DesiredState) -> Facts:
        nonlocal latest
        facts = await gather(await machines.get(machine), state)
        latest = time.monotonic(), state, facts
        return facts

    async def probe() -> Sequence[Change]:
        try:
            state = desired()
        except Unknown as unknown:
            return [Change("create", title, after=unknown.details)]
        if not exists():
            return diff(state, Facts.absent(), artifacts)
        return diff(state, await gather_facts(state), artifacts)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        state = desired()
        connection = await machines.get(machine)
        is_fresh = latest is not None and time.monotonic() - latest[0] < _FACTS_MAX_AGE and latest[1] == state
        facts = latest[2] if latest is not None and is_fresh else await gather_facts(state)
        await apply_state(connection, state, facts, artifacts, report)
        if verify is not None:
            await verify(connection, report)

    return Step(id, component, machine, phase, title, probe, apply, deadline=deadline)
