"""Lets a second container answer at an application's published TCP ports while its own container is exchanged."""

from __future__ import annotations

import shlex
from pathlib import Path

from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.workloads.docker.engine import Container

_SCRIPT = (Path(__file__).parent / "handover.sh").read_text(encoding="utf-8")


async def hand_over(connection: Connection, own: Container, second: Container, process: int) -> str:
    """Lead new connections to the second container while its `process` runs; returns why not, or ""."""
    call = shlex.join(("hand_over", _unit(second), own.address, second.address, str(process)))
    completed = await connection.run(_SCRIPT + call, check=False)
    return (last_lines(completed.stderr, 1) or "iptables is missing") if completed.status else ""


async def hand_back(connection: Connection, second: Container) -> None:
    """Lead new connections to the application's own container again, if they were handed over."""
    await connection.run(_SCRIPT + shlex.join(("hand_back", _unit(second))))


def _unit(second: Container) -> str:
    return f"gondolier-handover-{second.id[:12]}.service"
