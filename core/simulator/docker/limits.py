"""Validation of container limits (`verifyPlatformContainerResources` in moby v26.1.5, daemon/daemon_unix.go)."""

from __future__ import annotations

from collections.abc import Iterator

from core.simulator.docker.errors import EngineError
from core.simulator.docker.records import Body

_MIN_MEMORY = 6 * 2**20


def check_limits(host: Body, processors: int) -> None:
    """Raise `EngineError` if a machine with this number of processors refuses the limits in a HostConfig."""
    if reason := next(_errors(host, processors), ""):
        raise EngineError(400, reason)


def _errors(host: Body, processors: int) -> Iterator[str]:
    memory, reserved, time = (int(host.get(name) or 0) for name in ("Memory", "MemoryReservation", "NanoCpus"))
    if 0 < memory < _MIN_MEMORY:
        yield "Minimum memory limit allowed is 6MB"
    if 0 < reserved < _MIN_MEMORY:
        yield "Minimum memory reservation allowed is 6MB"
    if 0 < memory < reserved:
        yield "Minimum memory limit can not be less than memory reservation limit, see usage"
    if not 0 <= time <= processors * 10**9:
        yield f"Range of CPUs is from 0.01 to {processors}.00, as there are only {processors} CPUs available"
