"""A volume's shadow: the tree that restic reads in its place, so that applications pause only for a local copy.

Only files that have changed are copied. Once restic has them, they become holes of the same size and time, which it
takes for unchanged (restic 0.18.1, internal/archiver/archiver.go, `fileChanged`). So a shadow at rest takes almost no
space, and is worth something only with the snapshot that it was saved in as the parent.
"""

from __future__ import annotations

import errno
import hashlib
import os
import shutil
import stat
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain, repeat
from pathlib import Path

from .copying import Original
from .listing import Entry, Piece, as_bytes, decode_entry
from .trees import GONE, Item, describe, opened, require_older, walk, write_back

PIECE = 32 << 20
"""Of a larger file, only the pieces that have changed are copied. Smaller ones would cut more of restic's chunks."""


@dataclass
class Totals:
    """Of the files in a shadow; `hollow` are those that restic must not read."""

    files: int = 0
    size: int = 0
    hollow: int = 0


class Shadow:
    """`reserve` is the share of its disk that stays free: without that room, it raises `OSError` with `ENOSPC`."""

    def __init__(self, shadows: Path, directory: str, reserve: float) -> None:
        self._entry = shadows / hashlib.sha256(os.fsencode(directory)).hexdigest()[:16]
        self._directory, self._reserve, self._attempt = directory, reserve, time.time_ns()
        self.folder = _home(shadows, Path(directory)) or self._entry
        self.data, self.listing, self.totals = self.folder / "data", self.folder / "listing", Totals()
        self._device = self._settled = self._still = 0
        self._removed = "/"

    def open(self, parent: str) -> None:
        """Begin to work on it. It starts empty unless it is at rest, and was last saved in the snapshot `parent`."""
        if parent and _rest_of(self._entry) == parent and self._entry.resolve() == self.folder:
            (self.folder / "saved").unlink()
            return
        self.discard()
        if self.folder != self._entry:
            self._entry.symlink_to(self.folder)
        self.folder.mkdir(0o700)
        self.listing.touch()
        self._require_room(sum(item.status.st_blocks * 512 for item in walk(self._directory)))

    def catch_up(self) -> None:
        """Copy what has changed, while applications may write."""
        self._settled, self._still = write_back(self._directory), 0
        self._update()

    def complete(self, still: int) -> None:
        """Copy the rest. Raises `Changed` unless it now is the volume as it was at the time `still`, in nanoseconds."""
        self._still = still
        self._update()

    def rest(self, snapshot: str) -> None:
        """Free the space of the files that are now in this snapshot."""
        for _, entry in _lines(self.listing):
            for piece in (piece for piece in entry.pieces if piece.copied == self._attempt and piece.size):
                with opened(self._copy_of(piece.path), os.O_WRONLY) as file:
                    status = os.fstat(file)
                    os.ftruncate(file, 0)
                    os.ftruncate(file, piece.size)
                    os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
        (self.folder / "saved").write_text(snapshot, encoding="utf-8")

    def discard(self) -> None:
        _discard(self._entry)

    def _update(self) -> None:
        self.totals, self._removed, self._device = Totals(), "/", Path(self._directory).stat().st_dev
        draft = self.listing.with_suffix(".new")
        with draft.open("wb") as lines:
            for item, line, old in _paired(walk(self._directory), _lines(self.listing)):
                if entry := self._follow(item, old):
                    lines.write(line if entry is old else entry.encode())
                    for piece in entry.pieces:
                        self.totals.files += 1
                        self.totals.size += piece.size
                        self.totals.hollow += piece.copied != self._attempt
        draft.replace(self.listing)

    def _follow(self, item: Item | None, old: Entry | None) -> Entry | None:
        if item and self._still:
            require_older(item.path, item.status, self._still)
        if item and old and _is_unchanged(item.status, old):
            return old
        if old and not (item and _has_same_shape(item.status, old)):
            if not old.path.startswith(self._removed):
                _remove(self._copy_of(old.path))
                self._removed = f"{old.path}/"
            old = None
        try:
            return self._take(item, old) if item else None
        except OSError as error:
            if self._still or error.errno not in GONE or not item or stat.S_ISDIR(item.status.st_mode):
                raise
            _remove(self._copy_of(item.path))
            return None

    def _take(self, item: Item, old: Entry | None) -> Entry:
        entry = describe(item)
        if (stat.S_ISDIR(entry.mode) or entry.size > PIECE) and not old:
            os.mkdir(self._copy_of(entry.path), 0o700)  # noqa: PTH102
        if entry.is_file:
            entry = self._copy(item, entry, old.pieces if old else [])
        is_settled = entry.ctime < self._settled and item.status.st_dev == self._device
        return entry if is_settled else entry._replace(ctime=0)

    def _copy(self, item: Item, entry: Entry, former: list[Piece]) -> Entry:
        if entry.size > PIECE:
            entry = entry._replace(split=[(at, min(PIECE, entry.size - at)) for at in range(0, entry.size, PIECE)])
        with opened(item.name, parent=item.parent) as file:
            if not os.path.samestat(os.fstat(file), item.status):
                raise FileNotFoundError(errno.ENOENT, "it was replaced while it was read", item.name)
            pairs = zip(entry.pieces, chain(former, repeat(None)), strict=False)
            pieces = [
                self._renew(Original.of(file, entry, piece), piece, old, bool(entry.split)) for piece, old in pairs
            ]
            if self._still:
                require_older(item.path, os.fstat(file), self._still)
        for surplus in former[len(pieces) :]:
            _remove(self._copy_of(surplus.path))
        return entry._replace(split=[it[1:] for it in pieces]) if entry.split else entry._replace(copied=self._attempt)

    def _renew(self, original: Original, piece: Piece, old: Piece | None, is_split: bool) -> Piece:
        """A piece that changes during the backup gets no digest, so that applications do not wait for one."""
        target, digest = self._copy_of(piece.path), ""
        if old and old.copied == self._attempt and original.size == piece.size:
            self._require_room(piece.size - old.size)
            with opened(target, os.O_RDWR) as copy:
                os.ftruncate(copy, piece.size)
                differs = original.mend(copy) or old.size != piece.size
            return piece._replace(copied=old.copied, digest="" if differs else old.digest)
        if old and old.digest and old.size == piece.size and old.digest == original.digest():
            return old
        _remove(target)
        self._require_room(original.size)
        with opened(target, os.O_RDWR | os.O_CREAT) as copy:
            os.ftruncate(copy, piece.size)
            if is_split and not self._still:
                digest = original.digest(copy)
            else:
                original.transfer(copy)
        return piece._replace(copied=self._attempt, digest=digest)

    def _copy_of(self, path: str) -> bytes:
        return os.fsencode(self.data) + b"/" + as_bytes(path)

    def _require_room(self, size: int) -> None:
        disk = os.statvfs(self.folder)
        if size > 0 and disk.f_bavail - size / disk.f_frsize < disk.f_blocks * self._reserve:
            raise OSError(errno.ENOSPC, "there is no room for a copy")


def discard_shadows(shadows: Path, *, but: str | None = None) -> None:
    """Delete those that are not at rest; with `but`, all that were not last saved in that snapshot."""
    for entry in list(shadows.glob("*")):
        if not (snapshot := _rest_of(entry)) or but not in (None, snapshot):
            _discard(entry)


def _rest_of(entry: Path) -> str:
    return (entry / "saved").read_text(encoding="utf-8") if (entry / "saved").exists() else ""


def _discard(entry: Path) -> None:
    if (folder := entry.resolve()).exists():
        (folder / "saved").unlink(missing_ok=True)
        shutil.rmtree(folder)
    entry.unlink(missing_ok=True)


def _home(shadows: Path, directory: Path) -> Path | None:
    """A volume on a disk of its own has its shadow beside it, if only root can write there."""
    device, parent = directory.stat().st_dev, directory.parent.stat()
    is_safe = parent.st_dev == device and not parent.st_uid and not parent.st_mode & 0o022
    return directory.with_name(f".{directory.name}.shadow") if is_safe and device != shadows.stat().st_dev else None


def _lines(listing: Path) -> Iterator[tuple[bytes, Entry]]:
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


def _has_same_shape(status: os.stat_result, old: Entry) -> bool:
    is_split = stat.S_ISREG(status.st_mode) and status.st_size > PIECE
    return (stat.S_IFMT(status.st_mode), is_split) == (stat.S_IFMT(old.mode), bool(old.split))


def _remove(path: bytes) -> None:
    try:
        with suppress(FileNotFoundError):
            os.unlink(path)  # noqa: PTH108
    except IsADirectoryError:
        shutil.rmtree(path)
