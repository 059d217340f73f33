"""Selects the address and the jump host for connections to a machine."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass

from core.model.schema.cluster import KubernetesCluster
from core.model.schema.providers import Reach
from core.store.machines import MachineRecord
from core.support.errors import Unreachable

BASTION = "bastion"
"""The jump host of machines behind the provider's bastion; names of gateways, the other jump hosts, have a number."""


@dataclass(frozen=True, slots=True)
class Route:
    """An address to connect to; `jump` is the name of the jump host, or None for a direct connection."""

    address: str
    jump: str | None = None


def _in_cloud(reach: Reach, record: MachineRecord, gateways: Sequence[MachineRecord]) -> Route:
    """The route to a machine in a cloud; `gateways` are the possible jump hosts, in order of preference.

    Raises:
        Unreachable: the machine is only reachable through a gateway, and no gateway is running yet.
    """
    fixed = record.address or ""
    is_gateway = any(gateway.name == record.name for gateway in gateways)
    if reach == "direct":
        return Route(fixed)
    if reach == "bastion":
        return Route(fixed, BASTION)
    if record.floating and (reach == "floating" or is_gateway):
        return Route(record.floating)
    if is_gateway and not any(gateway.floating for gateway in gateways):
        return Route(fixed)
    jump_host = next((gateway for gateway in gateways if gateway.name != record.name and gateway.address), None)
    if jump_host is None:
        raise Unreachable("reachable only through a gateway, and no gateway is running yet", where=record.name)
    return Route(fixed, jump_host.name)


def route(
    reach: Reach | None,
    record: MachineRecord,
    records: Sequence[MachineRecord],
    clusters: Iterable[KubernetesCluster] = (),
) -> Route:
    """The route to a machine; `reach` is that of the cloud provider, `records` are the environment's machines.

    Raises:
        Unreachable: the machine is only reachable through a gateway, and no gateway is running yet.
    """
    if reach is None:
        return Route(record.floating or record.address or "", record.jump)
    gateways = _jump_hosts(records, {cluster.name for cluster in clusters if not cluster.gateways.count})
    # Gateways with a floating address first, then those of the machine's own component, then by index.
    gateways.sort(key=lambda gateway: (not gateway.floating, gateway.component != record.component, gateway.index))
    return _in_cloud(reach, record, gateways)


def _jump_hosts(records: Sequence[MachineRecord], without_gateways: Collection[str]) -> list[MachineRecord]:
    """The gateways, and the control planes of clusters that declare none or do not have their first one yet."""
    gateways = [record for record in records if record.role == "gateway" and record.component not in without_gateways]
    begun, running = (
        {gateway.component for gateway in gateways},
        {gateway.component for gateway in gateways if gateway.address},
    )
    control_planes = (record for record in records if record.role == "control-plane")
    # Once a gateway is being created, a control plane that has only a fixed address is not worth trying.
    stand_ins = (record for record in control_planes if record.component not in (running if record.floating else begun))
    return [record for record in (*gateways, *stand_ins) if record.address]
