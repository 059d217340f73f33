"""File locks between processes; a lock is released when its process ends for any reason."""

from __future__ import annotations

import fcntl
import os
from collections.abc import AsyncGenerator, Callable
from contextlib import asynccontextmanager
from pathlib import Path

_POLL_INTERVAL = 0.1


@asynccontextmanager
async def lock_file(
    path: Path, waiting: Callable[[], None] = lambda: None, mode: int = 0o600
) -> AsyncGenerator[int, None]:
    """Lock the file `path` inside this block; waiting for it can be cancelled.

    Yields the file's descriptor; a program that inherits it keeps the lock while it runs. `waiting` is called once if
    another process holds the lock.

    Raises:
        OSError: the file cannot be created.
    """
    # The quickest commands use `try_lock` and have no event loop.
    import asyncio

    path.parent.mkdir(parents=True, exist_ok=True)
    reported = False
    while (descriptor := _try_lock_path(path, mode)) is None:
        if not reported:
            waiting()
            reported = True
        await asyncio.sleep(_POLL_INTERVAL)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def try_lock(descriptor: int) -> bool:
    """Lock an open file; returns False if another process has locked it."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _try_lock_path(path: Path, mode: int) -> int | None:
    """Lock the file at `path`. Returns None if it is locked, or was removed by its holder in the meantime."""
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, mode)
    try:
        if try_lock(descriptor) and os.fstat(descriptor).st_ino == path.stat().st_ino:
            return descriptor
    except FileNotFoundError:
        pass
    os.close(descriptor)
    return None
