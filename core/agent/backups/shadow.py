"""A volume's shadow: the tree that restic reads in its place, so that applications pause only for a local copy.

Only files that have changed are copied. Once restic has them, they become holes of the same size and time, which it
takes for unchanged (restic 0.18.1, internal/archiver/archiver.go, `fileChanged`). So a shadow at rest takes almost no
space, and is worth something only with the snapshot that it was saved in as the parent.
"""

from __future__ import annotations

import os
import stat
import time
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain, repeat
from pathlib import Path

from core.agent.volumes.copier import Copier, read_listing, remove
from core.agent.volumes.listing import Entry, Piece, as_bytes
from core.agent.volumes.pieces import Original
from core.agent.volumes.storage import Storage, discard, require_room, size_of
from core.agent.volumes.trees import opened

PIECE = 32 << 20
"""Of a larger file, only the pieces that have changed are copied. Smaller ones would cut more of restic's chunks."""


@dataclass
class Totals:
    """Of the files in a shadow; `hollow` are those that restic must not read."""

    files: int = 0
    size: int = 0
    hollow: int = 0


class Shadow(Copier):
    """`reserve` is the share of its disk that stays free: without that room, it raises `OSError` with `ENOSPC`."""

    def __init__(self, shadows: Path, directory: str, reserve: float) -> None:
        self._storage, self._reserve, self._attempt = Storage.of(shadows, directory, "shadow"), reserve, time.time_ns()
        self.folder, self.data, self.totals = self._storage.folder, self._storage.folder / "data", Totals()
        super().__init__(directory, self.folder / "listing")

    def open(self, parent: str) -> None:
        """Begin to work on it. It starts empty unless it is at rest, and was last saved in the snapshot `parent`."""
        if parent and _rest_of(entry := self._storage.entry) == parent and entry.resolve() == self.folder:
            (self.folder / "saved").unlink()
            return
        self.discard()
        self._storage.create()
        self.listing.touch()
        self._require_room(size_of(self.directory))

    def rest(self, snapshot: str) -> None:
        """Free the space of the files that are now in this snapshot."""
        for _, entry in read_listing(self.listing):
            for piece in (piece for piece in entry.pieces if piece.copied == self._attempt and piece.size):
                with opened(self._copy_of(piece.path), os.O_WRONLY) as file:
                    status = os.fstat(file)
                    os.ftruncate(file, 0)
                    os.ftruncate(file, piece.size)
                    os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
        (self.folder / "saved").write_text(snapshot, encoding="utf-8")

    def discard(self) -> None:
        _discard(self._storage.entry)

    def _pass(self) -> Iterator[tuple[bytes, Entry]]:
        self.totals = Totals()
        for line, entry in super()._pass():
            for piece in entry.pieces:
                self.totals.files += 1
                self.totals.size += piece.size
                self.totals.hollow += piece.copied != self._attempt
            yield line, entry

    def _remove(self, path: str) -> None:
        remove(self._copy_of(path))

    def _create_directory(self, path: str) -> None:
        os.mkdir(self._copy_of(path), 0o700)  # noqa: PTH102

    def _can_update(self, status: os.stat_result, old: Entry) -> bool:
        is_split = stat.S_ISREG(status.st_mode) and status.st_size > PIECE
        return super()._can_update(status, old) and is_split == bool(old.split)

    def _copy_file(self, file: int, entry: Entry, old: Entry | None) -> Entry:
        former = old.pieces if old else []
        if entry.size > PIECE:
            entry = entry._replace(split=[(at, min(PIECE, entry.size - at)) for at in range(0, entry.size, PIECE)])
            if not old:
                self._create_directory(entry.path)
        pairs = zip(entry.pieces, chain(former, repeat(None)), strict=False)
        pieces = [self._renew(Original.of(file, entry, new), new, before, bool(entry.split)) for new, before in pairs]
        for surplus in former[len(pieces) :]:
            self._remove(surplus.path)
        split = [piece[1:] for piece in pieces]
        return entry._replace(split=split) if entry.split else entry._replace(copied=self._attempt)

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
        remove(target)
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
        require_room(self.folder, size, self._reserve)


def discard_shadows(shadows: Path, *, but: str | None = None) -> None:
    """Delete those that are not at rest; with `but`, all that were not last saved in that snapshot."""
    for entry in list(shadows.glob("*")):
        if not (snapshot := _rest_of(entry)) or but not in (None, snapshot):
            _discard(entry)


def _rest_of(entry: Path) -> str:
    return (entry / "saved").read_text(encoding="utf-8") if (entry / "saved").exists() else ""


def _discard(entry: Path) -> None:
    """It loses its mark first, so that a half deleted one is never taken for one at rest."""
    (entry / "saved").unlink(missing_ok=True)
    discard(entry)
