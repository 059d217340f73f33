"""The subdirectories of claims and host paths that are mounted where an image declares a volume."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from core.machines.directory_trees import TREE_TIMEOUT
from core.machines.scripts import script
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.support.errors import Trouble

_SCRIPT = script("subdirectory.sh")


@dataclass(frozen=True, slots=True)
class Subdirectory:
    """The directory `path` in a volume whose own directory is `root`; "." is the whole volume."""

    root: str
    path: str

    def __str__(self) -> str:
        return posixpath.normpath(f"{self.root}/{self.path}")


@dataclass(frozen=True, slots=True)
class Content:
    """Whether a directory has data, and the directory from which `fill` has begun to copy it, if any."""

    has_data: bool
    origin: str


async def survey(connection: Connection, directories: Sequence[str]) -> dict[str, Content]:
    """The content of each directory; one that does not exist has no data."""
    lines = (await _call(connection, "survey", *directories, timeout=60)).splitlines() if directories else []
    rows = ([*line.split(" ", 2), ""] for line in lines)
    return {name: Content(row[0] == "data", row[2]) for name, row in zip(directories, rows, strict=True)}


async def nest(connection: Connection, place: Subdirectory) -> None:
    """Create a subdirectory with the owner and mode of its parent. Raises `Trouble` if its path has a link."""
    await _call(connection, "nest", place.root, place.path, timeout=60)


async def fill(connection: Connection, place: Subdirectory, source: str) -> str:
    """Copy a directory to which nothing writes; if both have data, returns where the unused data is kept."""
    return (await _call(connection, "fill", place.root, place.path, source, timeout=TREE_TIMEOUT)).strip()


async def _call(connection: Connection, *words: str, timeout: float) -> str:
    completed = await connection.run(f"{_SCRIPT}\n{shlex.join(words)}", check=False, timeout=timeout)
    if completed.status:
        fix = "free up disk space" if "No space left" in completed.stderr else ""
        what = f"the volume in {words[1]} cannot be prepared: {last_lines(completed.stderr, 3)}"
        raise Trouble(what, where=connection.name, fix=fix)
    return completed.stdout
