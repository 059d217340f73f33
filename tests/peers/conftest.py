"""The server of `tests/server`, with lab on simulated machines."""

from __future__ import annotations

from tests.server.conftest import admin, empty, server

__all__ = ["admin", "empty", "server"]
