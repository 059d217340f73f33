"""Follows a directory in passes: all of it while applications write, and only the changes while they stand still."""

from __future__ import annotations

import errno
import os
import shutil
import stat
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from core.agent.volumes.listing import Entry, decode_entry
from core.agent.volumes.trees import GONE, Item, describe, opened, require_older, walk, write_back

_SHORT_SECONDS, _EARLY_PASSES = 3, 3


class Copier(ABC):
    """Decides what has changed since the pass that wrote the `listing`; a subclass says where the changes go."""

    def __init__(self, directory: str, listing: Path) -> None:
        self.directory, self.listing = directory, listing
        self._device = self._settled = self._still = 0
        self._removed = "/"

    def catch_up(self) -> None:
        """Copy what has changed, while applications may write."""
        self._settled, self._still = write_back(self.directory), 0
        self._update()

    def complete(self, still: int) -> None:
        """Copy the rest. Raises `Changed` unless it now is the volume as it was at the time `still`, in nanoseconds."""
        self._still = still
        self._update()

    @abstractmethod
    def _remove(self, path: str) -> None:
        """Remove an entry from the copy, with all below it."""

    @abstractmethod
    def _create_directory(self, path: str) -> None: ...

    @abstractmethod
    def _copy_file(self, file: int, entry: Entry, old: Entry | None) -> Entry:
        """Bring the copy of an open file up to date; returns the entry with what the next pass has to know."""

    def _can_update(self, status: os.stat_result, old: Entry) -> bool:
        return stat.S_IFMT(status.st_mode) == stat.S_IFMT(old.mode)

    def _update(self) -> None:
        draft = self.listing.with_suffix(".new")
        with draft.open("wb") as lines:
            lines.writelines(line for line, _ in self._pass())
        draft.replace(self.listing)

    def _pass(self) -> Iterator[tuple[bytes, Entry]]:
        """Copy the changes, and yield the new listing."""
        self._removed, self._device = "/", Path(self.directory).stat().st_dev
        for item, line, old in _paired(walk(self.directory), read_listing(self.listing)):
            if entry := self._follow(item, old):
                yield line if entry is old else entry.encode(), entry

    def _follow(self, item: Item | None, old: Entry | None) -> Entry | None:
        if item and self._still:
            require_older(item.path, item.status, self._still)
        if item and old and _is_unchanged(item.status, old):
            return old
        if old and not (item and self._can_update(item.status, old)):
            if not old.path.startswith(self._removed):
                self._remove(old.path)
                self._removed = f"{old.path}/"
            old = None
        try:
            return self._take(item, old) if item else None
        except OSError as error:
            if self._still or error.errno not in GONE or not item or stat.S_ISDIR(item.status.st_mode):
                raise
            self._remove(item.path)
            return None

    def _take(self, item: Item, old: Entry | None) -> Entry:
        entry = describe(item)
        if stat.S_ISDIR(entry.mode) and not old:
            self._create_directory(entry.path)
        if entry.is_file:
            with opened(item.name, parent=item.parent) as file:
                if not os.path.samestat(os.fstat(file), item.status):
                    raise FileNotFoundError(errno.ENOENT, "it was replaced while it was read", item.name)
                entry = self._copy_file(file, entry, old)
                if self._still:
                    require_older(item.path, os.fstat(file), self._still)
        is_settled = entry.ctime < self._settled and item.status.st_dev == self._device
        return entry if is_settled else entry._replace(ctime=0)


def catch_up(copiers: Sequence[Copier]) -> None:
    """What changes during a pass is left for the next, so a long one is repeated."""
    for _ in range(_EARLY_PASSES):
        start = time.monotonic()
        for copier in copiers:
            copier.catch_up()
        if time.monotonic() - start < _SHORT_SECONDS:
            return


def read_listing(listing: Path) -> Iterator[tuple[bytes, Entry]]:
    with listing.open("rb") as lines:
        yield from ((line, decode_entry(line)) for line in lines)


def _paired(
    items: Iterator[Item], lines: Iterator[tuple[bytes, Entry]]
) -> Iterator[tuple[Item | None, bytes, Entry | None]]:
    """What the volume has and what its listing had, by path."""
    old = next(lines, None)
    for item in items:
        while old and old[1].path != item.path and old[1].path.split("/") < item.path.split("/"):
            yield None, *old
            old = next(lines, None)
        if old and old[1].path == item.path:
            yield item, *old
            old = next(lines, None)
        else:
            yield item, b"", None
    while old:
        yield None, *old
        old = next(lines, None)


def _is_unchanged(status: os.stat_result, old: Entry) -> bool:
    """The number of a disk, which a file with several names is known by, may change with a reboot."""
    if old.shared and old.shared != f"{status.st_dev}:{status.st_ino}":
        return False
    now = (status.st_ctime_ns, status.st_mtime_ns, status.st_ino, status.st_mode, status.st_size if old.is_file else 0)
    return bool(old.ctime) and now == (old.ctime, old.mtime, old.inode, old.mode, old.size)


def remove(path: bytes | Path) -> None:
    """Remove a file or a tree, if it exists."""
    try:
        with suppress(FileNotFoundError):
            os.unlink(path)  # noqa: PTH108
    except IsADirectoryError:
        shutil.rmtree(path)
