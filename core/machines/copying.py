"""Copies volumes with the agent, in two passes: all of a volume while it is in use, and the changes once it is idle.

A copy on another machine is not trusted: it gets the directory's name only if its digest is that of the original.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing, suppress
from dataclasses import dataclass

from core.engine.metering import Meter
from core.machines.agent import agent_command
from core.machines.directory_trees import (
    TREE_TIMEOUT,
    beside,
    discard_incoming,
    place_tree,
    require_success,
    require_unmounted,
    run_on_tree,
    tree_digest,
)
from core.machines.ssh.connection import Connection
from core.machines.ssh.login_shell import Chunks
from core.support.errors import Trouble


def early_directory(directory: str) -> str:
    """The folder in which a directory's copy is made."""
    return beside(directory, "early")


async def abandon_early_copy(connection: Connection, directory: str) -> None:
    """Delete the early copy of a directory, if there is one."""
    await run_on_tree(connection, "abandon", directory)


async def begin_copy(connection: Connection, directory: str, copy: str) -> None:
    """Begin a copy beside a directory that is in use, in place of an older copy."""
    await run_on_tree(connection, "clear_copy", directory, copy)
    await _run(connection, directory, ["copy", directory, early_directory(copy)])


async def finish_copy(connection: Connection, directory: str, copy: str, stamp: str) -> None:
    """Complete that copy with what has changed since; containers that still use the directory are frozen for it."""
    await _run(connection, directory, ["copy", directory, early_directory(copy), beside(copy, "incoming")])
    await place_tree(connection, copy, stamp)


@dataclass(slots=True)
class Transfer:
    """The copy of a directory on another machine, which travels through this computer."""

    source: Connection
    directory: str
    target: Connection
    target_directory: str
    is_begun: bool = False

    async def begin(self) -> None:
        """Copy the directory as it is at the moment."""
        await abandon_early_copy(self.target, self.target_directory)
        await self._send("early")
        self.is_begun = True

    async def finish(self, stamp: str) -> str:
        """Send the rest, and put the copy in place; returns the same as `place_tree`.

        Raises:
            Transient: a container still has the original mounted.
            Trouble: the copy has failed, or differs from the original; the directory is unchanged.
        """
        await require_unmounted(self.source, self.directory)
        try:
            await self._complete()
        except Trouble:
            # The first error is more useful, and the next attempt begins with the same removal.
            with suppress(Trouble):
                await abandon_early_copy(self.target, self.target_directory)
                await discard_incoming(self.target, self.target_directory)
            raise
        return await place_tree(self.target, self.target_directory, stamp)

    async def _complete(self) -> None:
        was_begun, self.is_begun, incoming = self.is_begun, False, beside(self.target_directory, "incoming")
        if not was_begun:
            await abandon_early_copy(self.target, self.target_directory)
        await self._send("last" if was_begun else "only", incoming)
        digests = await asyncio.gather(tree_digest(self.source, self.directory), tree_digest(self.target, incoming))
        if digests[0] != digests[1]:
            raise Trouble(f"the copy of {self.directory} differs from its original", where=self.target.name)

    async def _send(self, stage: str, *finished: str) -> None:
        async with aclosing(self._read(stage)) as chunks:
            receiving = ["receive", early_directory(self.target_directory), *finished]
            await _run(self.target, self.directory, receiving, chunks)

    async def _read(self, stage: str) -> AsyncGenerator[bytes, None]:
        arguments = (self.directory, beside(self.directory, "list"), stage)
        command = await agent_command(self.source, "send", *arguments, may_install=True)
        meter = Meter(f"{self.source.name}: reading {self.directory}")
        async with aclosing(self.source.receive(command)) as chunks:
            async for chunk in chunks:
                yield chunk
                meter.add(len(chunk))


async def _run(connection: Connection, directory: str, arguments: list[str], chunks: Chunks = ()) -> None:
    command = await agent_command(connection, *arguments, may_install=True)
    completed = await connection.feed(command, chunks, timeout=TREE_TIMEOUT)
    require_success(connection, f"the copy of {directory}", completed)
