"""Temporary directories next to their results; the next process removes those that a killed one left behind."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from core.support.file_lock import try_lock

_PREFIX = ".gondolier-work-"
_LOCK = "lock"


@contextmanager
def scratch_directory(parent: Path) -> Iterator[Path]:
    """An empty directory under `parent` that only its owner can reach, until the end of the block.

    Raises:
        OSError: it cannot be made.
    """
    for lock in parent.glob(f"{_PREFIX}*/{_LOCK}"):
        _remove_if_abandoned(lock)
    with tempfile.TemporaryDirectory(prefix=_PREFIX, dir=parent) as name, Path(name, "new").open("wb") as lock_handle:
        # The lock file is renamed only once it is locked, so never on a file system without locks.
        with suppress(OSError):
            if try_lock(lock_handle.fileno()):
                Path(name, "new").rename(Path(name, _LOCK))
        work = Path(name, "work")
        work.mkdir()
        yield work


def is_scratch(path: Path) -> bool:
    """Whether a path is inside a scratch directory."""
    return any(part.startswith(_PREFIX) for part in path.parts)


def _remove_if_abandoned(lock: Path) -> None:
    """Remove a directory whose lock is free; skip those of other users and those that just vanished."""
    with suppress(OSError), lock.open("r+b") as file:
        if try_lock(file.fileno()):
            shutil.rmtree(lock.parent)
