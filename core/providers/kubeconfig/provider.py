"""The provider of environments on an existing cluster: they have no machines, only objects in that cluster.

The cluster itself is opened by `core.environment.access.existing_cluster`.
"""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Report
from core.model.ports.allocation import ALL_PORTS, AvailablePorts
from core.providers.base import CloudMachine, MachineSpec, Obstacle
from core.providers.factory import ProviderContext
from core.support.errors import Refusal


def open_provider(_: ProviderContext) -> ExistingClusterCloud:
    """The provider of an environment whose document says `kind: kubeconfig`."""
    return ExistingClusterCloud()


class ExistingClusterCloud:
    """Implements `Cloud` without machines."""

    kind = "kubeconfig"
    simulated = False
    keeps_machines = False
    gateway_ports: AvailablePorts = ALL_PORTS
    artifacts = None

    async def preflight(self, specs: Sequence[MachineSpec]) -> list[Obstacle]:
        return []

    async def machines(self) -> dict[str, CloudMachine]:
        return {}

    async def create(self, spec: MachineSpec, report: Report) -> CloudMachine:
        raise Refusal("an existing cluster has no machines", where=spec.name)

    async def delete(self, name: str, report: Report) -> None:
        """There is nothing to delete."""

    async def remove_all(self, report: Report) -> None:
        """The environment's objects are removed by their own steps."""

    async def close(self) -> None:
        """There is nothing to close."""
