"""Messages on the control socket: one line of JSON for each request and one for its response."""

from __future__ import annotations

import hashlib
from functools import cache
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Any, Literal

import msgspec

MAX_LINE_BYTES = 16 * 1024 * 1024

READY = b"ready\n"
"""Written by the daemon when it accepts requests, for the process that started it."""

Problem = Literal["", "refused", "failed"]
"""Why there is no value: "refused" if the request is not valid or not possible, "failed" if it may succeed later."""


class Request(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A method and its arguments."""

    method: str
    arguments: dict[str, Any] = msgspec.field(default_factory=dict)


class Response(msgspec.Struct, frozen=True):
    """The result of a request, or a problem and its description."""

    value: Any = None
    problem: Problem = ""
    message: str = ""


class MachineStatus(msgspec.Struct, frozen=True):
    """A machine as its provider sees it; `status` is "running", "stopped" or "error" with `fault`."""

    name: str
    id: str
    status: str
    role: str
    address: str | None
    port: int
    fault: str = ""


class Quota(msgspec.Struct, frozen=True):
    """The number of machines of an environment and its limit, None for no limit."""

    used: int
    limit: int | None


class SimulatorStatus(msgspec.Struct, frozen=True):
    """The status of the daemon. Sizes are in bytes, times in seconds; `machines` is their number by environment.

    The daemon stops after `idle_limit` seconds without a connection, 0 for never. `pace` is the factor by which
    everything takes longer. Every field but `edition` is optional, because a daemon of another edition may not know it.
    """

    edition: str
    process: int = 0
    network: str = ""
    uptime: float = 0.0
    idle_limit: float = 0.0
    pace: float = 1.0
    connections: int = 0
    memory: int = 0
    machines: dict[str, int] = {}
    faults: int = 0


def simulator_directory(home: Path) -> Path:
    """The simulator's directory in a home."""
    return home / "simulator"


def control_socket(home: Path) -> Path:
    """The path of the control socket."""
    return simulator_directory(home) / "control.sock"


@cache
def edition() -> str:
    """Identifies this version of the code. A daemon with another edition still runs the code of a replaced package."""
    try:
        release = version("gondolier")
    except PackageNotFoundError:
        release = "source"
    files = sorted(Path(__file__).parent.rglob("*.py"))
    state = "".join(f"{path}{path.stat().st_mtime_ns}" for path in files)
    return f"{release}-{hashlib.sha256(state.encode()).hexdigest()[:12]}"
