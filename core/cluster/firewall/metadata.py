"""Keeps pods and containers from the cloud's metadata service, which has the machine's keys and user data."""

from __future__ import annotations

from core.cluster.firewall.tables import table_state, without_table
from core.machines.state import DesiredState

_NAME = "metadata"


def metadata_state(*, is_allowed: bool) -> DesiredState:
    return without_table(_NAME) if is_allowed else table_state(_NAME)
