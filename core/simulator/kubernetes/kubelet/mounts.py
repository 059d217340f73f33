"""The directories of a machine that a container sees."""

from __future__ import annotations

import errno
from collections.abc import Sequence
from dataclasses import dataclass

from core.simulator.errors import MachineError
from core.simulator.filesystem import Files, canonical


@dataclass(frozen=True, slots=True)
class Mount:
    """`directory` on the machine appears at `target` in the container."""

    target: str
    directory: str
    read_only: bool = False


@dataclass(frozen=True, slots=True)
class Mounts:
    """A container's mounts and the disk behind them. Only mounted paths can be written."""

    disk: Files | None = None
    mounts: Sequence[Mount] = ()

    def locate(self, path: str, *, writing: bool = False) -> tuple[Files, str] | None:
        """The disk and the path there; None if the path is not mounted, or is read-only for a writer."""
        path = canonical(path)
        for mount in sorted(self.mounts, key=lambda mount: -len(mount.target)):
            target = canonical(mount.target).rstrip("/")
            if self.disk is not None and f"{path}/".startswith(f"{target}/"):
                host_path = canonical(f"{mount.directory}/{path.removeprefix(target)}")
                return None if writing and mount.read_only else (self.disk, host_path)
        return None

    def read(self, path: str) -> bytes | None:
        """The content of a mounted file; None if there is none."""
        located = self.locate(path)
        return located[0].read(located[1]) if located else None

    def writable(self, path: str) -> tuple[Files, str]:
        """The disk and the path there. Raises `MachineError` if it cannot be written."""
        located = self.locate(path, writing=True)
        if located is None:
            raise MachineError(errno.EROFS, "Read-only file system", path)
        return located

    def write(self, path: str, content: bytes, *, append: bool = False) -> None:
        """Write a mounted file. Raises `MachineError`."""
        disk, host_path = self.writable(path)
        disk.write(host_path, (disk.read(host_path) or b"") + content if append else content, keep_content=True)
