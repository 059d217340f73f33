"""Directory trees on machines, streamed as tar in bounded memory and verified by a digest.

Numeric owners, modes, times, links, holes, ACLs and extended attributes are preserved. A tree is renamed into place
only when it is complete and synced, and never replaces one that has content.
"""

from __future__ import annotations

import re
import shlex
import time
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing, suppress
from dataclasses import dataclass
from pathlib import PurePosixPath

from core.engine.metering import Meter
from core.machines.scripts import script
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.ssh.login_shell import Chunks
from core.support.errors import Transient, Trouble
from core.support.programs import Completed

TREE_TIMEOUT = 24 * 3600.0
"""Seconds that one operation on a tree may take; a dead connection is noticed long before."""

_TREE_SCRIPT = script("tree.sh")


@dataclass(frozen=True, slots=True)
class Tree:
    """A directory that exists. `stamp` is the text that it was written with; empty if something else created it."""

    empty: bool
    mode: int
    stamp: str = ""

    @property
    def stamped(self) -> int:
        """The time with which its stamp begins, in nanoseconds since the epoch; 0 without one."""
        timestamp = self.stamp.partition(" ")[0]
        return int(timestamp) if timestamp.isdecimal() else 0


def new_stamp(*copies: Tree) -> str:
    """The current time as a stamp; later than the stamps of these copies, even if a clock was wrong."""
    return str(max([time.time_ns(), *(copy.stamped + 1 for copy in copies)]))


async def find_trees(connection: Connection, directories: Sequence[str]) -> dict[str, Tree]:
    """Those of the directories that exist."""
    lines = (await run_on_tree(connection, "look", *directories, timeout=60)).splitlines() if directories else []
    rows = {directory: line.split(" ", 2) for directory, line in zip(directories, lines, strict=True)}
    return {name: Tree(row[0] == "empty", int(row[1], 8), row[2]) for name, row in rows.items() if row[0] != "absent"}


async def used_bytes(connection: Connection, directory: str) -> int:
    """The disk space that a tree takes; 0 if it is absent."""
    return int(await run_on_tree(connection, "used", directory))


async def free_bytes(connection: Connection, directory: str) -> int:
    """The free space of the file system on which a directory is, or would be."""
    return int(await run_on_tree(connection, "available", directory, timeout=60))


async def tree_digest(connection: Connection, directory: str) -> str:
    """A SHA-256 of a tree's names, kinds, owners, modes, contents and files' times; the same on every machine."""
    return (await run_on_tree(connection, "digest", directory)).split()[0]


async def read_tree(connection: Connection, directory: str) -> AsyncGenerator[bytes, None]:
    """Yield a tree as chunks of a tar archive. Raises `Trouble` at the end if a file changed while it was read."""
    try:
        async with aclosing(connection.receive(tree_command("pack", directory))) as chunks:
            meter = Meter(f"{connection.name}: reading {directory}")
            async for chunk in chunks:
                yield chunk
                meter.add(len(chunk))
    except Trouble as trouble:
        raise type(trouble)(f"{directory} cannot be read: {trouble.what}", where=connection.name) from trouble


async def unpack_tree(connection: Connection, directory: str, chunks: Chunks) -> None:
    """Unpack a verified archive as `.NAME.incoming` beside a directory, for `place_tree`."""
    try:
        await run_on_tree(connection, "unpack", directory, chunks=chunks)
    except Trouble:
        with suppress(Trouble):
            await discard_incoming(connection, directory)
        raise


async def place_tree(connection: Connection, directory: str, stamp: str) -> str:
    """Rename an unpacked tree into place; returns the new name of what was there, or ""."""
    return (await run_on_tree(connection, "place", directory, stamp=stamp)).strip()


async def require_unmounted(connection: Connection, directory: str) -> None:
    """Raises `Transient` if a container has the directory mounted."""
    if await run_on_tree(connection, "mounted", directory, timeout=60):
        what = f"{directory} is still mounted in a container, which may write to it"
        raise Transient(what, where=connection.name, fix="stop that container")


async def discard_incoming(connection: Connection, directory: str) -> None:
    """Delete what an interrupted copy has left."""
    await run_on_tree(connection, "discard", directory)


async def set_aside(connection: Connection, directory: str) -> str:
    """Rename a directory and return its new name; an empty one is deleted instead."""
    return (await run_on_tree(connection, "set_aside", directory)).strip()


async def remove_tree(connection: Connection, directory: str) -> None:
    """Delete a tree with its stamp."""
    await run_on_tree(connection, "remove", directory)


async def create_tree(connection: Connection, directory: str, stamp: str) -> None:
    """Ensure that a world-writable directory exists; a new parent is accessible only to root."""
    await run_on_tree(connection, "create", directory, stamp=stamp)


async def stamp_tree(connection: Connection, directory: str, stamp: str) -> None:
    """Replace a tree's stamp."""
    await run_on_tree(connection, "stamp", directory, stamp=stamp)


async def run_on_tree(
    connection: Connection,
    function: str,
    *directories: str,
    stamp: str = "",
    chunks: Chunks = (),
    timeout: float = TREE_TIMEOUT,
) -> str:
    """The output of a function of `tree.sh`. Raises `Trouble` if it fails."""
    completed = await connection.feed(tree_command(function, *directories, stamp=stamp), chunks, timeout=timeout)
    require_success(connection, f"{function} of {directories[0]}", completed)
    return completed.stdout


def require_success(connection: Connection, work: str, completed: Completed) -> None:
    """Raises `Trouble` if a command on a tree has failed."""
    if completed.status:
        fix = "free up disk space" if re.search("No space left|no room", completed.stderr) else ""
        raise Trouble(f"{work} failed: {last_lines(completed.stderr, 3)}", where=connection.name, fix=fix)


def beside(directory: str, suffix: str) -> str:
    """The path of a hidden entry that belongs to a directory, as in `tree.sh`."""
    parent, _, name = directory.rpartition("/")
    return f"{parent}/.{name}.{suffix}"


def tree_command(function: str, *directories: str, stamp: str = "") -> str:
    """The script with a call of one of its functions."""
    # A host path may lie directly below the root; it is only read with these functions.
    depth = 2 if function in ("look", "pack") else 3
    for directory in directories:
        path = PurePosixPath(directory)
        if str(path) != directory or not path.is_absolute() or len(path.parts) < depth or ".." in path.parts:
            raise Trouble(f"{directory!r} is not the directory of a volume", fix="use a plain absolute path")
    return f"{_TREE_SCRIPT}\n{shlex.join([function, *directories, *([stamp] if stamp else [])])}"
