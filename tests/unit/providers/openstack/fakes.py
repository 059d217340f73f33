"""Fakes for the calls to a cloud and for its servers."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from core.engine.step import Level
from core.providers.base import MachineSpec
from core.providers.openstack.objects.names import Marks

MARKS = Marks("lab", "0123456789ab", "ffffffffffff")


class Report(list[str]):
    """Collects reported messages."""

    def __call__(self, text: str, level: Level = "info") -> None:
        self.append(text)


def spec(name: str, role: str = "worker", **options: str) -> MachineSpec:
    """The spec of a machine in cluster alpha."""
    from pathlib import Path

    return MachineSpec("lab", "alpha", role, name, Path("/key"), "ssh-ed25519 A", options=tuple(options.items()))


def sdk_server(machine: str, status: str = "ACTIVE", generation: int = 1, **fields: Any) -> SimpleNamespace:
    """A server like those of the SDK."""
    values: dict[str, Any] = {
        "id": f"id-{machine}-{generation}",
        "name": MARKS.server_name(machine, generation),
        "metadata": MARKS.metadata("alpha", "worker", machine, generation),
        "status": status,
        "task_state": None,
        "fault": None,
        "created_at": "2026-01-01T00:00:00Z",
        "launched_at": None if status == "BUILD" else "2026-01-01T00:00:01Z",
        "attached_volumes": [],
        "availability_zone": "nova",
        "flavor": {"original_name": "m1.small"},
    }
    return SimpleNamespace(**(values | fields))


@dataclass
class FakeCalls:
    """Runs each call directly on `cloud`, after raising the exceptions in `failures`, one per call."""

    cloud: Any
    failures: list[Exception] = field(default_factory=list)
    done: int = 0

    async def query(self, work: Callable[[Any], Any]) -> Any:
        return await self.execute(work)

    async def execute(self, work: Callable[[Any], Any]) -> Any:
        self.done += 1
        if self.failures:
            raise self.failures.pop(0)
        return work(self.cloud)
