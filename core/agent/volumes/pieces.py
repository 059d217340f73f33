"""Copies one piece of a file, and keeps its holes."""

from __future__ import annotations

import errno
import hashlib
import os
from collections.abc import Iterator
from dataclasses import dataclass

from core.agent.volumes.listing import CHUNK, Entry, Piece

_PAGES = 1 << 16


@dataclass(frozen=True)
class Original:
    """A piece of an open file; `ranges` are the starts and ends of its data, and `offset` is its own start."""

    file: int
    offset: int
    ranges: list[tuple[int, int]]

    @classmethod
    def of(cls, file: int, entry: Entry, piece: Piece) -> Original:
        extents, end = [(0, entry.size)] if entry.extents is None else entry.extents, piece.offset + piece.size
        ranges = ((max(start, piece.offset), min(start + length, end)) for start, length in extents)
        return cls(file, piece.offset, [(start, stop) for start, stop in ranges if start < stop])

    @property
    def size(self) -> int:
        return sum(end - start for start, end in self.ranges)

    def digest(self, copy: int | None = None) -> str:
        """With `copy`, the very bytes that are hashed are also written: the file may change at any time."""
        digest = hashlib.sha256(repr(self.ranges).encode())
        for offset, content in self._blocks(CHUNK):
            digest.update(content)
            if copy is not None:
                write_at(copy, content, offset)
        return digest.hexdigest()[:32]

    def contents(self) -> list[tuple[int, bytes]]:
        """Its data by the offsets in the whole file, for a piece that fits into memory."""
        return [(start, os.pread(self.file, end - start, start)) for start, end in self.ranges]

    def transfer(self, copy: int) -> None:
        """XFS and Btrfs share the blocks instead of copying them."""
        try:
            for start, end in self.ranges:
                at = start
                while at < end and (done := os.copy_file_range(self.file, copy, end - at, at, at - self.offset)):
                    at += done
        except OSError as error:
            if error.errno not in (errno.EXDEV, errno.EINVAL, errno.ENOSYS, errno.ENOTSUP):
                raise
            self.mend(copy)

    def mend(self, copy: int) -> bool:
        """Write only what differs, and say if anything did: a database changes few pages of a large file."""
        differs = False
        for offset, content in self._blocks(_PAGES):
            if content != os.pread(copy, len(content), offset):
                write_at(copy, content, offset)
                differs = True
        return differs

    def _blocks(self, size: int) -> Iterator[tuple[int, bytes]]:
        for start, end in self.ranges:
            for offset in range(start, end, size):
                yield offset - self.offset, os.pread(self.file, min(size, end - offset), offset)


def write_at(copy: int, content: bytes, offset: int) -> None:
    if os.pwrite(copy, content, offset) < len(content):
        raise OSError(errno.ENOSPC, "there is no room for a copy")
