"""Unpacks a backup's volume into a folder of this computer, as the user who runs the command."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from core.agent.common.quantities import size_text
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.volume_index import Volume
from core.support.errors import Refusal, Trouble
from core.support.spelling import counted
from core.support.tar import tarfile

_INCOMPLETE = ".gondolier-incomplete"
"""The directory in the folder that has the files until all are there; the next attempt deletes it."""


def require_empty_folder(folder: Path) -> None:
    """Raises `Refusal` unless the folder is empty, or new in an existing directory."""
    if folder.is_dir() and all(path.name == _INCOMPLETE for path in folder.iterdir()):
        return
    if folder.exists() or folder.is_symlink():
        raise Refusal("this is no empty folder", where=str(folder), fix="name a new or an empty one")
    if not folder.absolute().parent.is_dir():
        raise Refusal(f"there is no directory {folder.parent}", fix="create it, or correct the path")


def extract_volume(backup: UnlockedExport, volume: Volume, folder: Path) -> str:
    """Unpack a volume, and return a message. After an error, the folder is as it was.

    Raises:
        Refusal: the folder is not empty, or lacks the space.
        Trouble: the archive is damaged, or has a path that leads out of the folder.
    """
    require_empty_folder(folder)
    is_new, incomplete = not folder.exists(), folder / _INCOMPLETE
    if incomplete.exists():
        shutil.rmtree(incomplete)
    _require_space(folder.absolute().parent if is_new else folder, backup.size_of(volume.member))
    folder.mkdir(mode=0o700, exist_ok=True)
    try:
        with backup.member(volume.member) as content:
            skipped = _unpack(content, incomplete.resolve())
    except BaseException as error:
        shutil.rmtree(folder if is_new else incomplete, ignore_errors=True)
        if isinstance(error, tarfile.TarError | KeyError | OSError):
            raise Trouble(f"the archive of {volume.title} cannot be unpacked: {error}") from error
        raise
    for path in [*incomplete.iterdir()]:
        path.rename(folder / path.name)
    incomplete.rmdir()
    return f"{volume.title} is in {folder}" + (f", without {counted(skipped, 'special file')}" if skipped else "")


def _require_space(directory: Path, size: int) -> None:
    if (free := shutil.disk_usage(directory).free) < size:
        message = f"the volume takes {size_text(size)}, and only {size_text(free)} are free"
        raise Refusal(message, where=str(directory), fix="free up disk space, or name another folder")


def _unpack(content: IO[bytes], directory: Path) -> int:
    """Returns the number of devices and pipes, which are left out.

    A volume's symbolic links may lead anywhere. They are made last, so that nothing is written through one.
    """
    directory.mkdir(mode=0o700)
    links, skipped = dict[str, str](), 0
    with tarfile.open(fileobj=content, mode="r|") as archive:
        for member in _members(archive):
            if member.issym() or (member.islnk() and member.linkname in links):
                links[member.name] = member.linkname if member.issym() else links[member.linkname]
            elif member.isdev():
                skipped += 1
            else:
                archive.extract(member, directory, filter="data")
    for name, target in links.items():
        _link(directory, name, target)
    return skipped


def _members(archive: tarfile.TarFile) -> Iterator[tarfile.TarInfo]:
    while member := archive.next():
        yield member
        # tarfile would otherwise keep an entry for every file of the volume.
        archive.members.clear()  # type: ignore[attr-defined]


def _link(directory: Path, name: str, target: str) -> None:
    link = directory / name
    if not link.parent.resolve().is_relative_to(directory):
        raise tarfile.TarError(f"{name} is outside the folder")
    link.symlink_to(target)
