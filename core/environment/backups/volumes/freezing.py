"""Freezes the consumers of volumes while they are read, so that a copy is crash-consistent."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import AsyncGenerator, AsyncIterator, Collection, Mapping, Sequence
from contextlib import aclosing, asynccontextmanager, suppress
from pathlib import Path

from core.environment.backups.volume_index import Volume
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

SCRIPT = Path(__file__).with_name("hold.sh").read_text(encoding="utf-8")
_LEASE = "/run/gondolier-hold"
_RENEWAL_SECONDS = 10


def group_by_consumers(consumers: Mapping[Volume, frozenset[str]]) -> list[list[Volume]]:
    """The volumes in groups that must be read at the same moment, such as a database's tables and its log."""
    groups: list[list[Volume]] = []
    for volume, volume_consumers in consumers.items():
        related = [group for group in groups if any(volume_consumers & consumers[member] for member in group)]
        groups = [group for group in groups if group not in related]
        groups.append([*(member for group in related for member in group), volume])
    return groups


@asynccontextmanager
async def freeze_consumers(
    connection: Connection, consumers: Collection[str], volumes: Sequence[Volume]
) -> AsyncIterator[bool]:
    """Freeze the consumers; yields True if the machine has made copies to read and has already thawed them.

    The machine thaws them by itself when this process ends or stops renewing its lease.

    Raises:
        Trouble: the consumers did not stay frozen, so what was read is inconsistent.
    """
    if not consumers:
        yield False
        return
    arguments = [_LEASE, " ".join(sorted(consumers)), *(volume.directory for volume in volumes)]
    async with aclosing(connection.stream(shlex.join(["sh", "-c", SCRIPT, "hold", *arguments]))) as lines:
        copied = await _next_state(lines, connection.name) == "copied"
        renewing = asyncio.create_task(_renew(connection))
        try:
            yield copied
        finally:
            renewing.cancel()
        await connection.run(f"rm -f {_LEASE}")
        await _next_state(lines, connection.name)
        # The copies are deleted before the script ends.
        await anext(lines, None)


async def _next_state(lines: AsyncGenerator[str, None], machine: str) -> str:
    output = ["the command that freezes them has ended"]
    with suppress(Trouble):
        async for line in lines:
            if line.strip() in ("copied", "frozen", "released"):
                return line.strip()
            output.append(line.strip())
    raise Trouble(f"volumes could not be frozen: {output[-1]}", where=machine, fix="try again")


async def _renew(connection: Connection) -> None:
    """Keep renewing the lease; if that fails for too long, the script reports it at the end."""
    while True:
        await asyncio.sleep(_RENEWAL_SECONDS)
        with suppress(Trouble):
            await connection.run(f"touch -c {_LEASE}")
