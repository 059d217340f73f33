"""Freezes the consumers of volumes while they are read, so that a copy is crash-consistent."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, suppress
from dataclasses import dataclass
from itertools import chain

from core.agent.volumes.holding import LEASE
from core.environment.backups.volume_index import Volume
from core.machines.agent import agent_command
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_RENEWAL_SECONDS = 10
_STATES = ("ready", "held", "copied", "frozen", "released")


@dataclass(frozen=True, slots=True)
class Share:
    """The volumes of a group that one machine has."""

    connection: Connection
    volumes: Sequence[Volume]


@asynccontextmanager
async def freeze_consumers(shares: Sequence[Share]) -> AsyncIterator[dict[Volume, str]]:
    """Freeze the consumers on all machines at once; yields the copies to read, whose consumers run again.

    A machine thaws them by itself when this process ends or stops renewing its lease.

    Raises:
        Trouble: the consumers did not stay frozen, so what was read is inconsistent.
    """
    async with AsyncExitStack() as stack:
        holds = [await stack.enter_async_context(_holding(share, is_alone=len(shares) == 1)) for share in shares]
        for _ in ("ready", "held") if len(holds) > 1 else ():
            await _next_states(holds)
            await _go_on(holds)
        copies = (json.loads(state.partition(" ")[2] or "[]") for state in await _next_states(holds))
        pairs = (zip(share.volumes, paths, strict=False) for share, paths in zip(shares, copies, strict=True))
        yield dict(chain.from_iterable(pairs))
        await _go_on(holds)
        await _next_states(holds)


@dataclass(frozen=True, slots=True)
class _Hold:
    """The agent on one machine."""

    connection: Connection
    lines: AsyncGenerator[str, None]

    async def next_state(self) -> str:
        output = ["the command that freezes them has ended"]
        with suppress(Trouble):
            async for line in self.lines:
                if line.strip().partition(" ")[0] in _STATES:
                    return line.strip()
                output.append(line.strip())
        raise Trouble(f"volumes could not be frozen: {output[-1]}", where=self.connection.name, fix="try again")


@asynccontextmanager
async def _holding(share: Share, *, is_alone: bool) -> AsyncIterator[_Hold]:
    arguments = ("alone" if is_alone else "together", *(volume.directory for volume in share.volumes))
    command = await agent_command(share.connection, "hold", *arguments, may_install=True)
    async with aclosing(share.connection.stream(command)) as lines:
        renewing = asyncio.create_task(_renew(share.connection))
        try:
            yield _Hold(share.connection, lines)
        finally:
            renewing.cancel()


async def _next_states(holds: Sequence[_Hold]) -> list[str]:
    """The first failure ends the wait for the others, so that their consumers are thawed."""
    tasks = [asyncio.create_task(hold.next_state()) for hold in holds]
    try:
        return await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _go_on(holds: Sequence[_Hold]) -> None:
    await asyncio.gather(*(hold.connection.run(f"rm -f {LEASE}") for hold in holds))


async def _renew(connection: Connection) -> None:
    """Keep renewing the lease; if that fails for too long, the agent reports it at the end."""
    while True:
        await asyncio.sleep(_RENEWAL_SECONDS)
        with suppress(Trouble):
            await connection.run(f"touch -c {LEASE}")
