"""The interface for the plans that commands print."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import Protocol

from core.api.home.runs import PlanStep


@dataclass(frozen=True, slots=True)
class Plan:
    """The steps that would change something, or that could not be probed; a server keeps a plan under its `id`."""

    steps: tuple[PlanStep, ...]
    simulated: bool
    id: int | None = None


class PlansApi(Protocol):
    """Probes environments without changing anything."""

    async def deployment(self, environment: str, take_over: Collection[str] = (), only: Collection[str] = ()) -> Plan:
        """The plan of a deployment that takes over the machines with these names, and upgrades `only` these nodes."""
        ...

    async def action(self, environment: str, place: str, name: str) -> Plan:
        """The plan of an action on "COMPONENT" or "COMPONENT/PART"."""
        ...
