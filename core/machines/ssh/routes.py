"""Selects the address and the jump host for connections to a machine."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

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
    if reach == "direct":
        return Route(fixed)
    if reach == "bastion":
        return Route(fixed, BASTION)
    if record.floating and (reach == "floating" or record.role == "gateway"):
        return Route(record.floating)
    if record.role == "gateway" and not any(gateway.floating for gateway in gateways):
        return Route(fixed)
    jump_host = next((gateway for gateway in gateways if gateway.name != record.name and gateway.address), None)
    if jump_host is None:
        raise Unreachable("reachable only through a gateway, and no gateway is running yet", where=record.name)
    return Route(fixed, jump_host.name)


def route(reach: Reach | None, record: MachineRecord, records: Iterable[MachineRecord]) -> Route:
    """The route to a machine; `reach` is that of the cloud provider, `records` are the environment's machines.

    Raises:
        Unreachable: the machine is only reachable through a gateway, and no gateway is running yet.
    """
    if reach is None:
        return Route(record.floating or record.address or "", record.jump)
    gateways = [gateway for gateway in records if gateway.role == "gateway" and gateway.address]
    # Gateways with a floating address first, then those of the machine's own component, then by index.
    gateways.sort(key=lambda gateway: (not gateway.floating, gateway.component != record.component, gateway.index))
    return _in_cloud(reach, record, gateways)
