"""Freezes the consumers of volumes while they are read, so that a copy is crash-consistent."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import AsyncGenerator, AsyncIterator, Mapping, Sequence
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from core.environment.backups.volume_index import Volume
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

SCRIPT = Path(__file__).with_name("hold.sh").read_text(encoding="utf-8")
_LEASE = "/run/gondolier-hold"
_RENEWAL_SECONDS = 10
_STATES = ("ready", "held", "copied", "frozen", "released")


def group_by_consumers(consumers: Mapping[Volume, frozenset[str]]) -> list[list[Volume]]:
    """The volumes in groups that must be read at the same moment, such as a database's tables and its log."""
    groups: list[list[Volume]] = []
    for volume, volume_consumers in consumers.items():
        related = [group for group in groups if any(volume_consumers & consumers[member] for member in group)]
        groups = [group for group in groups if group not in related]
        groups.append([*(member for group in related for member in group), volume])
    return groups


@dataclass(frozen=True, slots=True)
class Share:
    """The volumes of a group that one machine has, and their consumers."""

    connection: Connection
    consumers: frozenset[str]
    volumes: Sequence[Volume]


@asynccontextmanager
async def freeze_consumers(shares: Sequence[Share]) -> AsyncIterator[set[Volume]]:
    """Freeze the consumers on all machines at once; yields the volumes with copies to read, whose consumers run again.

    A machine thaws them by itself when this process ends or stops renewing its lease.

    Raises:
        Trouble: the consumers did not stay frozen, so what was read is inconsistent.
    """
    used = [share for share in shares if share.consumers]
    async with AsyncExitStack() as stack:
        holds = [await stack.enter_async_context(_holding(share, is_alone=len(used) == 1)) for share in used]
        for _ in ("ready", "held") if len(holds) > 1 else ():
            await _next_states(holds)
            await _go_on(holds)
        states = zip(used, await _next_states(holds), strict=True)
        yield {volume for share, state in states if state == "copied" for volume in share.volumes}
        await _go_on(holds)
        await _next_states(holds)
        for hold in holds:
            # The copies are deleted before the script ends.
            await anext(hold.lines, None)


@dataclass(frozen=True, slots=True)
class _Hold:
    """The script on one machine."""

    connection: Connection
    lines: AsyncGenerator[str, None]

    async def next_state(self) -> str:
        output = ["the command that freezes them has ended"]
        with suppress(Trouble):
            async for line in self.lines:
                if line.strip() in _STATES:
                    return line.strip()
                output.append(line.strip())
        raise Trouble(f"volumes could not be frozen: {output[-1]}", where=self.connection.name, fix="try again")


@asynccontextmanager
async def _holding(share: Share, *, is_alone: bool) -> AsyncIterator[_Hold]:
    arguments = [_LEASE, "alone" if is_alone else "together", " ".join(sorted(share.consumers))]
    command = shlex.join(["sh", "-c", SCRIPT, "hold", *arguments, *(volume.directory for volume in share.volumes)])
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
    await asyncio.gather(*(hold.connection.run(f"rm -f {_LEASE}") for hold in holds))


async def _renew(connection: Connection) -> None:
    """Keep renewing the lease; if that fails for too long, the script reports it at the end."""
    while True:
        await asyncio.sleep(_RENEWAL_SECONDS)
        with suppress(Trouble):
            await connection.run(f"touch -c {_LEASE}")
