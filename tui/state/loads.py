"""The load of nodes: their usage of their allocatable CPU and memory."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple


class Load(NamedTuple):
    """The cores and bytes in use, and their totals, which are 0 if unknown."""

    cpu: float
    memory: float
    cpu_total: float = 0
    memory_total: float = 0


NodeLoads = Mapping[str, Load]


def total_load(loads: Collection[Load]) -> Load | None:
    """The sum of the loads, or None if there are none. It has totals only if all of them are known."""
    if not loads:
        return None
    total = Load(*map(sum, zip(*loads, strict=True)))
    return total if all(load.memory_total for load in loads) else Load(total.cpu, total.memory)


def cores_text(used: float, total: float) -> str:
    """Format CPU usage as "0.37 of 16 cores"."""
    return f"{used:.2f} of {total:g} cores"
