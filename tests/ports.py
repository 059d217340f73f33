"""Ports for programs that cannot be told to choose their own."""

from __future__ import annotations

import os
import socket
from itertools import cycle

_FIRST, _EACH, _SHARES = 12_000, 500, 16
"""Below the ports that the system hands out to anyone at any moment; each process of a test run has its own share."""

_START = _FIRST + int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw")) % _SHARES * _EACH
_PORTS = cycle(range(_START, _START + _EACH))


def free_port() -> int:
    """A TCP port that is unused on all addresses, and that no other test of this run gets."""
    return next(port for port in (next(_PORTS) for _ in range(_EACH)) if _is_free(port))


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("", port))
        except OSError:
            return False
    return True
