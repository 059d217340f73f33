"""Directories that users have chosen, and that may be a mount point, a link, a file or a socket.

Unlike those of `core.machines.directory_trees`, they are never renamed: a restore replaces their contents.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from core.machines.directory_trees import TREE_TIMEOUT
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.model.host_data import SYSTEM, is_system_path
from core.support.errors import Trouble

REMOTE = "its data is on another computer"

_SCRIPT = Path(__file__).with_suffix(".sh").read_text(encoding="utf-8")
_INSPECTION_TIMEOUT = 30.0
_OBSTACLES = {
    "file": "it is a single file; mount its directory instead",
    "nested": "another file system is mounted in it",
    "remote": REMOTE,
    "special": "it is a socket or a device",
    "system": SYSTEM,
}


@dataclass(frozen=True, slots=True)
class HostPath:
    """What is at a path: it is "empty" or missing, a "filled" directory, or has a `state` with an obstacle."""

    path: str
    state: str

    @property
    def obstacle(self) -> str:
        """Why it can be neither saved nor restored; empty if it can."""
        return _OBSTACLES.get(self.state, "")

    @property
    def is_data(self) -> bool:
        return self.state not in ("empty", "special", "system")

    @property
    def dies_with_machine(self) -> bool:
        return self.is_data and self.state != "remote"


async def inspect_paths(connection: Connection, paths: Sequence[str]) -> list[HostPath]:
    """What is at each path, from one command; a link counts as what it leads to."""
    output = await _call(connection, "inspect", *paths, timeout=_INSPECTION_TIMEOUT) if paths else ""
    rows = [line.partition(" ") for line in output.splitlines()]
    if len(rows) != len(paths):
        raise Trouble(f"unexpected output about {', '.join(paths)}", where=connection.name)
    return [
        HostPath(path, "system" if is_system_path(path) or is_system_path(real) else state)
        for path, (state, _, real) in zip(paths, rows, strict=True)
    ]


async def is_held_by_kubelet(connection: Connection, persistent_volume: str) -> bool:
    """Whether a kubelet has mounted the volume's directory, and would go on showing it after a rename."""
    return bool(await _call(connection, "held_by_kubelet", persistent_volume))


async def shows_part_of(connection: Connection, directory: str, mounted: str) -> bool:
    """Whether a bind mount shows the directory, or something in it."""
    return bool(await _call(connection, "shows_part_of", directory, mounted))


async def refill(connection: Connection, directory: str, incoming: str) -> None:
    """Replace a directory's contents with those of `incoming`; after an interruption, call it again."""
    await _call(connection, "refill", directory, incoming)


async def _call(connection: Connection, function: str, *arguments: str, timeout: float = TREE_TIMEOUT) -> str:
    completed = await connection.run(f"{_SCRIPT}\n{shlex.join([function, *arguments])}", check=False, timeout=timeout)
    if completed.status:
        raise Trouble(f"{function} of {arguments[0]} failed: {last_lines(completed.stderr, 3)}", where=connection.name)
    return completed.stdout
