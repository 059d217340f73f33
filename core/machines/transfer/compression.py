"""Compressed copies of programs, made once and kept in the operator's cache."""

from __future__ import annotations

import asyncio
import functools
import gzip
import hashlib
import os
import time
from pathlib import Path

from core.machines.artifacts import Program
from core.support.deadlines import moved
from core.support.scratch import scratch_directory

_BLOCK = 1 << 22
"""Bytes that a thread compresses at a time; gzip(1) unpacks joined blocks as one file."""

_THREADS = min(os.cpu_count() or 1, 8)
_LEVEL = 6


@functools.cache
def break_even() -> float:
    """The uplink speed, in bytes per second, above which compression costs more time than it saves.

    It is the rate at which a quarter of this computer's threads compress: a deployment has other work, and machines
    must unpack.
    """
    # Random digits take about as long to compress as a program does.
    sample, started = hashlib.shake_128().hexdigest(1 << 17).encode(), time.thread_time()
    gzip.compress(sample, _LEVEL)
    return len(sample) / max(time.thread_time() - started, 0.004) * _THREADS / 4


def compressed_path(cache: Path, digest: str) -> Path:
    """Where the compressed copy of the program with this digest is kept."""
    return cache / "compressed" / f"{digest}.gz"


async def compressed(cache: Path, program: Program) -> Path:
    """The program in gzip's format, the only one that every Debian and Ubuntu can unpack.

    Raises:
        OSError: the cache is not writable.
    """
    target = compressed_path(cache, program.sha256)
    if not target.exists():
        target.parent.mkdir(exist_ok=True)
        with scratch_directory(target.parent) as folder:
            await _compress(program.local, folder / target.name)
            (folder / target.name).replace(target)
    return target


async def _compress(source: Path, target: Path) -> None:
    with target.open("wb") as output:
        starts = range(0, source.stat().st_size, _BLOCK)
        for first in range(0, len(starts), _THREADS):
            blocks = (asyncio.to_thread(_compress_block, source, start) for start in starts[first : first + _THREADS])
            output.writelines(await asyncio.gather(*blocks))
            moved()


def _compress_block(source: Path, start: int) -> bytes:
    with source.open("rb") as stream:
        stream.seek(start)
        return gzip.compress(stream.read(_BLOCK), _LEVEL, mtime=0)
