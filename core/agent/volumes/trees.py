"""Reads a volume's directory, which its applications may change meanwhile, and so never follows a link in it."""

from __future__ import annotations

import errno
import os
import re
import stat
import subprocess
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from core.agent.volumes.listing import Entry, as_text

GONE = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENXIO)
"""An entry was removed or replaced since it was listed."""

MARGIN = 2 * 10**9
"""Nanoseconds. A file's times have the granularity of a tick, or even a second, and are set when a write begins."""

_TIMED = ("ext2", "ext3", "ext4", "xfs", "btrfs")
"""File systems that set a file's times at the first write to a clean page of a mapping (Linux, `page_mkwrite`)."""


class Changed(OSError):
    """What was read is not the state of one moment."""


class Item(NamedTuple):
    """An entry of a directory that is open as `parent`; `path` is as in a listing."""

    path: str
    parent: int
    name: str
    status: os.stat_result


class Mount(NamedTuple):
    """A line of /proc/PID/mountinfo (proc_pid_mountinfo(5)); `root` is a path in the file system of `device`."""

    id: str
    device: str
    root: str
    point: str
    is_writable: bool
    type: str


def mounts_of(process: str) -> Iterator[Mount]:
    for line in os.fsdecode(Path(f"/proc/{process}/mountinfo").read_bytes()).split("\n")[:-1]:
        fields = [re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field) for field in line.split(" ")]
        is_writable = fields[5].startswith("rw")
        yield Mount(fields[0], fields[2], fields[3], fields[4], is_writable, fields[fields.index("-", 6) + 1])


def mount_of(directory: str) -> Mount:
    with opened(directory, os.O_DIRECTORY) as descriptor:
        number = Path(f"/proc/self/fdinfo/{descriptor}").read_text(encoding="utf-8").partition("mnt_id:")[2].split()[0]
    return next(mount for mount in mounts_of("self") if mount.id == number)


def write_back(directory: str) -> int:
    """Write a file system's dirty pages; returns a time. A file with an older ctime cannot change and keep that.

    Writes to a mapped page that is dirty already change no time, which is how restic comes to miss them.
    """
    moment = time.time_ns() - MARGIN
    if mount_of(directory).type not in _TIMED:
        return 0
    if subprocess.run(["sync", "-f", directory], check=False, stderr=subprocess.DEVNULL).returncode:
        raise OSError(errno.EIO, "its file system cannot be synced", directory)
    return moment


@contextmanager
def opened(name: str | bytes, flags: int = 0, parent: int | None = None) -> Iterator[int]:
    # A file may have become a pipe.
    descriptor = os.open(name, flags | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600, dir_fd=parent)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def walk(directory: str) -> Iterator[Item]:
    """The directory and all in it but sockets, as restic sorts them. What vanishes meanwhile is left out."""
    with opened(directory, os.O_DIRECTORY) as descriptor:
        yield from _walk("", descriptor)


def _walk(path: str, descriptor: int) -> Iterator[Item]:
    names = sorted((as_text(os.fsencode(name)), name) for name in os.listdir(descriptor))
    yield Item(path, descriptor, ".", os.fstat(descriptor))
    for text, name in names:
        child = f"{path}/{text}" if path else text
        try:
            status = os.stat(name, dir_fd=descriptor, follow_symlinks=False)
            if stat.S_ISDIR(status.st_mode):
                with opened(name, os.O_DIRECTORY, descriptor) as inner:
                    yield from _walk(child, inner)
            elif not stat.S_ISSOCK(status.st_mode):
                yield Item(child, descriptor, name, status)
        except OSError as error:
            if error.errno not in GONE:
                raise


def describe(item: Item) -> Entry:
    status, place = item.status, f"/proc/self/fd/{item.parent}/{item.name}"
    is_file = stat.S_ISREG(status.st_mode)
    return Entry(
        item.path,
        status.st_mode,
        status.st_uid,
        status.st_gid,
        status.st_size if is_file else 0,
        status.st_mtime_ns,
        status.st_ctime_ns,
        status.st_ino,
        f"{status.st_dev}:{status.st_ino}" if status.st_nlink > 1 and not stat.S_ISDIR(status.st_mode) else "",
        as_text(os.fsencode(os.readlink(item.name, dir_fd=item.parent))) if stat.S_ISLNK(status.st_mode) else "",
        list(_attributes(place)),
        _extents(item) if is_file and status.st_blocks * 512 < status.st_size else None,
        (os.major(status.st_rdev), os.minor(status.st_rdev)),
    )


def _attributes(place: str) -> Iterator[tuple[str, str]]:
    try:
        for name in sorted(os.listxattr(place, follow_symlinks=False)):
            yield as_text(os.fsencode(name)), as_text(os.getxattr(place, name, follow_symlinks=False))
    except OSError as error:
        if error.errno not in (errno.ENOTSUP, errno.ENODATA):
            raise


def _extents(item: Item) -> list[tuple[int, int]]:
    extents, end, size = [], 0, item.status.st_size
    with opened(item.name, parent=item.parent) as file:
        try:
            while (start := os.lseek(file, end, os.SEEK_DATA)) < size:
                end = min(os.lseek(file, start, os.SEEK_HOLE), size)
                extents.append((start, end - start))
        except OSError as error:
            # lseek(2): only a hole follows.
            if error.errno != errno.ENXIO:
                raise
    return extents


def require_older(path: str, status: os.stat_result, moment: int) -> None:
    """Raise `Changed` if an entry has changed since a moment; a time in the future is from a clock that was wrong."""
    if moment < status.st_ctime_ns <= time.time_ns():
        raise Changed(f"./{path} changed while it was read, by a writer that was not frozen")


def require_unchanged(directories: Iterable[str], moment: int) -> None:
    """The same for all entries of these directories."""
    for item in (item for directory in directories for item in walk(directory)):
        require_older(item.path, item.status, moment)


def list_in_place(directory: str, listing: Path, settled: int) -> tuple[int, int]:
    """Write the listing of a directory that stands still; returns the number and the bytes of its files.

    Files that restic might wrongly take for unchanged, with a ctime from `settled` on, get a new ctime.
    """
    files = size = 0
    device = Path(directory).stat().st_dev
    with listing.open("wb") as lines:
        for item in walk(directory):
            lines.write((entry := describe(item)).encode())
            files, size = files + entry.is_file, size + entry.size
            if entry.is_file and (entry.ctime >= settled or item.status.st_dev != device):
                # A file that may not be touched cannot be mapped for writing either.
                with suppress(PermissionError):
                    times = (item.status.st_atime_ns, entry.mtime)
                    os.utime(item.name, ns=times, dir_fd=item.parent, follow_symlinks=False)
    return files, size
