"""Assembles lines of a container's log from the engine's frames; no I/O.

Each frame is a line, or a part of a line that is longer than 16 KiB: only the last part has the line feed, and all
parts have the time of the first (`copySrc` in moby's daemon/logger/copier.go). Only a line feed ends a line.
"""

from __future__ import annotations

from collections.abc import Iterator

HEADER = 8
"""Bytes of a frame's header: its stream, three zeros, and its size."""

_MAX_LINE_BYTES = 1 << 20


def size_of(header: bytes) -> int:
    """The number of bytes after a frame's header."""
    return int.from_bytes(header[4:], "big")


class Frames:
    """Takes frames that start with their time, and returns complete lines; frames of the two streams may alternate."""

    def __init__(self) -> None:
        self._partial: dict[bytes, bytes] = {}

    def add(self, frame: bytes) -> Iterator[str]:
        """The line that this frame completes, if any; very long lines are split."""
        stamp, _, text = frame.partition(b" ")
        text = self._partial.pop(stamp, b"") + text
        if text.endswith(b"\n") or len(text) > _MAX_LINE_BYTES:
            yield _line(stamp, text.removesuffix(b"\n"))
        else:
            self._partial[stamp] = text

    def remaining(self) -> Iterator[str]:
        """The final text without a line feed, after the end of the log."""
        yield from (_line(stamp, text) for stamp, text in self._partial.items())


def _line(stamp: bytes, text: bytes) -> str:
    return f"{stamp.decode()} {text.decode(errors='replace')}"
