"""Manages what a server needs from its machine: disk space, open files, and the readiness signal for systemd."""

from __future__ import annotations

import os
import resource
import shutil
import socket
from contextlib import suppress
from pathlib import Path

from core.server import limits
from core.store.keys import write_private
from core.support.errors import Transient

_RESERVE = "reserve"
_RESERVE_BYTES, _PORTION_BYTES = 4 << 20, 256 << 10

_FULL_BYTES = 16 << 20
"""The free space below which the disk counts as full, because the next run or backup would fail."""

_OPEN_FILES = 8 * limits.STREAMS
"""The limit of open files that the server wants.

A stream to a cluster has two sockets, and systemd starts a service with a soft limit of 1024.
"""


def require_room(directory: Path) -> None:
    """Raises `Transient` while the disk is full; the message is for anybody, so it names no path."""
    if _is_full(directory):
        raise Transient("the server's disk is full", fix="make room in its home; tokens can still be revoked")


def keep_reserve(directory: Path) -> None:
    """Set disk space aside in a reserve file. Raises `Transient` while the disk is full."""
    require_room(directory)
    file = directory / _RESERVE
    if not file.exists() or file.stat().st_size < _RESERVE_BYTES:
        # Zeros would take no room on a file system that compresses.
        write_private(file, os.urandom(_RESERVE_BYTES))


def draw_on_reserve(directory: Path) -> None:
    """On a full disk, free a part of the reserve for a small write that cannot wait.

    Only a part is freed, because other writers would take the rest.
    """
    with suppress(FileNotFoundError):
        if _is_full(directory):
            file = directory / _RESERVE
            os.truncate(file, max(0, file.stat().st_size - _PORTION_BYTES))


def _is_full(directory: Path) -> bool:
    return shutil.disk_usage(directory).free < _FULL_BYTES


def raise_open_files() -> str:
    """Raise the soft limit as far as all streams need; returns a warning if the hard one is lower."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = _OPEN_FILES if hard == resource.RLIM_INFINITY else min(_OPEN_FILES, hard)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        # macOS refuses more than `kern.maxfilesperproc`, whatever the hard limit is.
        with suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
            soft = wanted
    if soft == resource.RLIM_INFINITY or soft > 2 * limits.STREAMS:
        return ""
    return f"warning: {soft} open files are too few for {limits.STREAMS} streams – set LimitNOFILE={_OPEN_FILES}"


def announce_readiness() -> None:
    """Tell systemd that a service with `Type=notify` has started (sd_notify(3)).

    Tasks do not inherit the socket address.
    """
    if address := os.environ.pop("NOTIFY_SOCKET", ""):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.sendto(b"READY=1", f"\0{address[1:]}" if address.startswith("@") else address)
