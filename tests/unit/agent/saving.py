"""A Docker host's backup service on a folder of this computer, with the real restic."""

from __future__ import annotations

import os
import random
import shutil
import stat
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.agent.backups.machine import BackupMachine
from core.agent.backups.parts import backup_at, backup_times
from core.agent.backups.restic import Restic
from core.agent.backups.settings import FOLDER, BackupSettings, Repository
from core.agent.backups.sources import Source, Volumes

needs_restic = pytest.mark.skipif(
    shutil.which("restic") is None or os.geteuid() != 0, reason="needs root, and restic: .ci/setup"
)

PASSWORD = "the-repositorys-password"
SETTINGS = BackupSettings("lab", "lab-id", "box", "box-1", "docker-host", Repository("", PASSWORD), "0 3 * * *", 14, 60)


class Host(BackupMachine):
    """Its volumes are the directories in `root/volumes`. Whatever this computer's disk has free, they have room."""

    def __init__(self, root: Path, repository: Repository | None = None, **changes: Any) -> None:
        repository = repository or Repository(str(root / "repository"), PASSWORD)
        self.settings = replace(SETTINGS, repository=repository, **changes)
        self.root, self.folder, self.reader = root, root / FOLDER.lstrip("/"), Restic(repository)
        for folder in (self.folder, root / "run", root / "volumes"):
            folder.mkdir(parents=True, exist_ok=True)
        super().__init__(self.settings, "restic", root)
        self.saver.reserve = 0

    def volumes(self) -> Volumes:
        return Volumes([Source("volume", path.name, str(path)) for path in sorted(self.root.glob("volumes/[!.]*"))])

    def volume(self, name: str) -> Path:
        (directory := self.root / "volumes" / name).mkdir(exist_ok=True)
        return directory

    def back_up(self, time: int) -> None:
        assert self.save(time, lambda: False).failures == []

    def restored(self, name: str, time: int = 0) -> Path:
        """A volume as a restore unpacks it."""
        parts = self.reader.parts()
        chosen = backup_at(parts, time or backup_times(parts)[-1])
        ((part, volume),) = [(part, volume) for part in chosen for volume in part.volumes if volume.name == name]
        shutil.rmtree(target := self.root / "restored", ignore_errors=True)
        target.mkdir()
        with self.reader.open_archive(part, volume) as archive:
            options = "--numeric-owner --acls --xattrs --xattrs-include=* --same-owner --same-permissions"
            command = ["tar", "--extract", "--warning=no-timestamp", *options.split(), "-C", str(target)]
            assert subprocess.run(command, input=archive.read(), capture_output=True, check=True).stderr == b""
        return target

    def remains(self) -> int:
        """The bytes that its own folder takes beside restic's cache."""
        files = (path for path in self.folder.rglob("*") if path.is_file() and "cache" not in path.parts)
        return sum(path.stat().st_blocks * 512 for path in files)


def state_of(directory: Path) -> dict[Path, object]:
    """All that a restore has to bring back."""
    paths = sorted(path for path in (directory, *directory.rglob("*")) if path.is_symlink() or not path.is_socket())
    first_names = {path.lstat().st_ino: path.relative_to(directory) for path in reversed(paths)}
    return {path.relative_to(directory): (*_state(path), first_names[path.lstat().st_ino]) for path in paths}


def _state(path: Path) -> tuple[object, ...]:
    status = path.lstat()
    content = path.read_bytes() if stat.S_ISREG(status.st_mode) else path.is_symlink() and path.readlink()
    names = sorted(os.listxattr(path, follow_symlinks=False))
    attributes = [(name, os.getxattr(path, name, follow_symlinks=False)) for name in names]
    return status.st_mode, status.st_uid, status.st_gid, status.st_mtime_ns, status.st_rdev, content, attributes


def change(volume: Path, chance: random.Random, piece: int) -> None:
    """Change an entry at random; files have up to four pieces."""
    paths = sorted(volume.rglob("*"))
    folders = [volume, *(path for path in paths if path.is_dir() and not path.is_symlink())]
    path, new = (
        chance.choice(paths or [volume / "a"]),
        chance.choice(folders) / chance.choice(["a", "a.b", "b", "00000000"]),
    )
    is_file, action = path.is_file() and not path.is_symlink(), chance.randrange(12)
    if action == 0 and is_file:
        before = path.stat()
        path.write_bytes(chance.randbytes(before.st_size))
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
    elif action == 1 and is_file:
        path.chmod(chance.randrange(0o777))
    elif action >= 8 and is_file:
        with path.open("r+b") as file:
            file.seek(chance.randrange(4 * piece))
            file.truncate() if action == 8 else file.write(chance.randbytes(50))
    elif not (path.is_relative_to(new) or new.is_relative_to(path)) or not paths:
        shutil.rmtree(new) if new in folders else new.unlink(missing_ok=True)
        if action == 2 and paths:
            path.rename(new)
        elif action == 3 and is_file:
            new.hardlink_to(path)
        elif action == 4:
            new.symlink_to("nowhere")
        else:
            new.mkdir() if action == 5 else new.write_bytes(
                chance.randbytes(chance.choice([0, 100, piece, 3 * piece - 1]))
            )
