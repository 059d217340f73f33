"""Finds objects without tags, as left by a run that was killed between creating and tagging them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.ownership import Kind
from core.providers.openstack.objects.records import (
    Infrastructure,
    MachineResources,
    Network,
    Router,
    SecurityGroup,
    Subnet,
)


@dataclass(frozen=True, slots=True)
class Untagged:
    """An object with the SDK's name of its kind; `machine` is the machine that it was created for, if any."""

    kind: Kind
    id: str
    name: str
    machine: str = ""


def untagged(resources: MachineResources, infrastructure: Infrastructure, marks: Marks) -> Iterator[Untagged]:
    """The environment's objects without tags."""
    machines = {port.id: marks.machine_of(port.name) or "" for port in resources.ports}
    for port in resources.ports:
        if not port.tagged:
            yield Untagged("port", port.id, port.name, machines[port.id])
    for floating in resources.floating:
        if not floating.tagged:
            yield Untagged("ip", floating.id, floating.address, machines.get(floating.port or "", ""))
    yield from _untagged_infrastructure(infrastructure)


def _untagged_infrastructure(infrastructure: Infrastructure) -> Iterator[Untagged]:
    kinds: dict[Kind, Sequence[Network | Subnet | Router | SecurityGroup]] = {
        "network": infrastructure.networks,
        "subnet": infrastructure.subnets,
        "router": infrastructure.routers,
        "security_group": infrastructure.groups,
    }
    for kind, of_kind in kinds.items():
        yield from (Untagged(kind, resource.id, resource.name) for resource in of_kind if not resource.tagged)
