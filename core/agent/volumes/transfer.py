"""The copy of a volume on another machine: `send` writes a pass as a stream of operations, which `receive` performs.

An operation is a line of JSON: its name and its arguments. The bytes of a `write` follow that line. Each pass has the
whole listing, and ends with `end`.
"""

from __future__ import annotations

import errno
import hashlib
import json
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from core.agent.volumes.copier import remove
from core.agent.volumes.listing import Entry
from core.agent.volumes.pieces import Original, write_at
from core.agent.volumes.tree_copy import TreeCopier, TreeWriter

PIECE = 4 << 20
"""Of a file that has changed, only the pieces with another digest are sent again."""


class Sender(TreeCopier):
    def __init__(self, directory: str, listing: Path, output: IO[bytes]) -> None:
        super().__init__(directory, listing)
        self._output = output

    def _update(self) -> None:
        """The last pass stores nothing, so a volume can leave a full disk."""
        if self._still:
            for _ in self._pass():
                pass
        else:
            super()._update()
        self._output.write(encode("end"))

    def _pass(self) -> Iterator[tuple[bytes, Entry]]:
        for line, entry in super()._pass():
            self._output.write(encode("entry", entry._replace(split=())))
            yield line, entry

    def _remove(self, path: str) -> None:
        self._output.write(encode("remove", path))

    def _create_directory(self, path: str) -> None:
        self._output.write(encode("directory", path))

    def _copy_content(self, file: int, entry: Entry, old: Entry | None) -> Entry:
        self._output.write(encode("resize", entry.path, entry.size))
        former = {piece.offset: piece.digest for piece in old.pieces} if old else {}
        split = [(offset, min(PIECE, entry.size - offset)) for offset in range(0, entry.size, PIECE)]
        pieces = entry._replace(split=split).pieces if split else []
        originals = ((piece, Original.of(file, entry, piece)) for piece in pieces)
        digests = [
            self._send(entry.path, original, piece.size, former.get(piece.offset)) for piece, original in originals
        ]
        return entry._replace(split=[(*place, 0, digest) for place, digest in zip(split, digests, strict=True)])

    def _send(self, path: str, original: Original, size: int, former: str | None) -> str:
        """Send a piece unless its digest is the `former` one; returns that of the very bytes that were read."""
        contents, digest = original.contents(), hashlib.sha256(repr((size, original.ranges)).encode())
        for _, content in contents:
            digest.update(content)
        if digest.hexdigest()[:32] != former:
            # Where the original has a hole, an earlier pass may have written data.
            zeros = [(original.offset, bytes(size))] if former and original.size < size else []
            for offset, content in (*zeros, *contents):
                self._output.writelines([encode("write", path, offset, len(content)), content])
        return digest.hexdigest()[:32]


def encode(*operation: object) -> bytes:
    return json.dumps(operation, separators=(",", ":")).encode() + b"\n"


def operations(stream: IO[bytes]) -> Iterator[list[Any]]:
    """The operations of a pass; a `write` has its bytes for their number. Raises `OSError` if the stream breaks off."""
    while (line := stream.readline()).endswith(b"\n"):
        if (operation := json.loads(line)) == ["end"]:
            return
        yield [*operation[:3], stream.read(operation[3])] if operation[0] == "write" else operation
    raise OSError(errno.EPIPE, "the copy has not arrived whole")


def send(directory: str, listing: str, stage: str) -> None:
    """The stage `early` leaves a listing, from which the `last` goes on; `only` is a last pass without an early one."""
    if stage == "early":
        remove(Path(listing))
        Path(listing).touch(0o600)
    with open(sys.stdout.fileno(), "wb", 1 << 20, closefd=False) as output:
        sender = Sender(os.path.realpath(directory), Path(os.devnull if stage == "only" else listing), output)
        if stage == "early":
            sender.catch_up()
        else:
            sender.complete(time.time_ns())


def receive(work: str, target: str = "") -> None:
    """Perform a pass in the folder `work`; with a `target`, finish the copy there."""
    folder = Path(work)
    folder.parent.mkdir(0o700, parents=True, exist_ok=True)
    folder.mkdir(0o700, exist_ok=True)
    tree = TreeWriter(folder / "data")
    with (folder / "listing").open("wb") as listing:
        for operation in operations(sys.stdin.buffer):
            _perform(tree, listing, operation)
    if target:
        tree.finish(folder / "listing")
        remove(Path(target))
        (folder / "data").rename(target)
        remove(folder)


def _perform(tree: TreeWriter, listing: IO[bytes], operation: list[Any]) -> None:
    match operation:
        case ["entry", fields]:
            listing.write(Entry(*fields).encode())
        case ["remove", path]:
            tree.remove(path)
        case ["directory", path]:
            tree.create_directory(path)
        case ["resize", path, size]:
            with tree.open(path) as file:
                os.ftruncate(file, size)
        case ["write", path, offset, content]:
            with tree.open(path) as file:
                write_at(file, content, offset)
