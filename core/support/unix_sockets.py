"""Paths of Unix sockets, which must be much shorter than other paths."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

_MAX_PATH = 103  # bytes that macOS allows for a socket's path, without the final NUL; Linux allows 107
_PREFIX = "g-"


def socket_directory(name: str) -> Path:
    """Create a private directory for a socket of this name; in `/tmp` if TMPDIR is too long. The caller removes it."""
    directory = Path(tempfile.mkdtemp(prefix=_PREFIX))
    if _fits(directory / name) or not os.access("/tmp", os.W_OK):
        return directory
    directory.rmdir()
    return Path(tempfile.mkdtemp(prefix=_PREFIX, dir="/tmp"))


@contextmanager
def socket_address(path: Path) -> Iterator[str]:
    """A path that fits into a socket address; a long one is reached through a short symlink to its directory."""
    if _fits(path):
        yield str(path)
        return
    link = socket_directory(f"d/{path.name}") / "d"
    try:
        link.symlink_to(path.parent.absolute(), target_is_directory=True)
        yield str(link / path.name)
    finally:
        shutil.rmtree(link.parent)


def _fits(path: Path) -> bool:
    return len(os.fsencode(path)) <= _MAX_PATH
