"""Counts existing ports and floating addresses that new servers can reuse, so that they need no quota again."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from core.providers.base import MachineSpec
from core.providers.openstack.networking.floating_addresses import floating_addresses, wants_floating
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.records import MachineResources


@dataclass(frozen=True, slots=True)
class ReusableResources:
    """Ports and floating addresses of machines without a server; `servers` counts each component's other machines."""

    ports: int = 0
    addresses: int = 0
    servers: Mapping[str, int] = field(default_factory=dict)


def find_reusable(specs: Sequence[MachineSpec], resources: MachineResources, marks: Marks) -> ReusableResources:
    """The resources that are left of machines whose server was deleted."""
    pairs = [(spec, resources.port(marks.port_name(spec.name))) for spec in specs]
    return ReusableResources(
        ports=sum(port is not None for _, port in pairs),
        addresses=sum(
            wants_floating(spec) and bool(floating_addresses(resources, spec.name, port)) for spec, port in pairs
        ),
        servers=Counter(server.component for server in resources.servers),
    )
