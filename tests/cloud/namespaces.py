"""Network namespaces with nothing but loopback, which a thread of the tests can enter."""

from __future__ import annotations

import ctypes
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def namespace(name: str) -> Iterator[Path]:
    """The file of a new namespace."""
    subprocess.run(["ip", "netns", "add", name], check=True)
    try:
        subprocess.run(["ip", "-n", name, "link", "set", "lo", "up"], check=True)
        yield Path("/run/netns", name)
    finally:
        subprocess.run(["ip", "netns", "delete", name], check=True)


@contextmanager
def inside(file: Path) -> Iterator[None]:
    """The calling thread is in the namespace, as are the sockets, threads and programs that it starts meanwhile."""
    with Path("/proc/thread-self/ns/net").open("rb") as former, file.open("rb") as target:
        _enter(target.fileno())
        try:
            yield
        finally:
            _enter(former.fileno())


def _enter(descriptor: int) -> None:
    # `os.setns` needs Python 3.12.
    if ctypes.CDLL(None, use_errno=True).setns(descriptor, 0):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
