"""Where the copy of a volume lies, and whether its disk has room for it."""

from __future__ import annotations

import errno
import hashlib
import os
from dataclasses import dataclass
from pathlib import Path

from core.agent.volumes.copier import remove
from core.agent.volumes.trees import walk

RESERVE = 0.2
"""The share of a disk that stays free: a kubelet evicts pods below 15 % (kubernetes.io, "Node-pressure Eviction")."""

NO_ROOM = (errno.ENOSPC, errno.EDQUOT)


@dataclass(frozen=True)
class Storage:
    """The private `folder` of a copy. Its `entry` among the machine's copies is that folder, or a link to it."""

    entry: Path
    folder: Path

    @classmethod
    def of(cls, copies: Path, directory: str, suffix: str) -> Storage:
        """A volume on a disk of its own has its copy beside it, if only root can write there."""
        entry, volume = copies / hashlib.sha256(os.fsencode(directory)).hexdigest()[:16], Path(directory)
        device, parent = volume.stat().st_dev, volume.parent.stat()
        is_safe = parent.st_dev == device and not parent.st_uid and not parent.st_mode & 0o022
        is_beside = is_safe and device != copies.stat().st_dev
        return cls(entry, volume.with_name(f".{volume.name}.{suffix}") if is_beside else entry)

    def create(self) -> None:
        """Make the folder anew."""
        discard(self.entry)
        remove(self.folder)
        if self.folder != self.entry:
            self.entry.symlink_to(self.folder)
        self.folder.mkdir(0o700)


def discard(entry: Path) -> None:
    remove(entry.resolve())
    entry.unlink(missing_ok=True)


def size_of(directory: str) -> int:
    return sum(item.status.st_blocks * 512 for item in walk(directory))


def require_room(folder: Path, size: int, reserve: float) -> None:
    """Raise `OSError` with `ENOSPC` unless this share of the disk stays free after `size` more bytes."""
    disk = os.statvfs(folder)
    if size > 0 and disk.f_bavail - size / disk.f_frsize < disk.f_blocks * reserve:
        raise OSError(errno.ENOSPC, "there is no room for a copy")
