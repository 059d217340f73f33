"""Detects whether the system has a whole loopback network, in one place, so that tests can override it."""

from __future__ import annotations

import os
import socket

LOOPBACK = "127.0.0.1"
VARIABLE = "GONDOLIER_LOOPBACK"
"""Set to "one", it makes Linux behave like a system without a loopback network."""


def has_loopback_network() -> bool:
    """Whether programs can listen on every address of 127.0.0.0/8, as on Linux; macOS has only 127.0.0.1."""
    if os.environ.get(VARIABLE) == "one":
        return False
    with socket.socket() as probe:
        try:
            probe.bind(("127.255.255.253", 0))
        except OSError:
            return False
    return True
