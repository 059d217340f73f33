"""Proposes WireGuard for machines that share no private network, with the addresses of those behind NAT."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address

from core.backend.init.addresses import is_private
from core.backend.init.interview import Interview
from core.backend.init.joining import resolve
from core.machines.ssh.config import resolve_login
from core.model.schema.providers import InventoryMachine


@dataclass(frozen=True, slots=True)
class Place:
    """`outside` is the address of a machine's SSH behind NAT, else ""; `is_apart` if it and the others did not meet."""

    outside: str = ""
    is_apart: bool = False


@dataclass(frozen=True, slots=True)
class Encryption:
    """Whether the cluster gets `wireguard`, and each `wireguard_address` by node address."""

    is_on: bool = False
    behind_nat: Mapping[str, str] = field(default_factory=dict)


def needed_encryption(places: Mapping[str, Place]) -> Encryption:
    """For machines by node address. An address that several share forwards only single ports, so none gets it."""
    counts = Counter(place.outside for place in places.values())
    own = {node: place.outside for node, place in places.items() if place.outside and counts[place.outside] == 1}
    behind_nat = {node: outside for node, outside in own.items() if not IPv4Address(outside).is_loopback}
    is_open = not all(map(is_private, places)) or (behind_nat and any(place.is_apart for place in places.values()))
    return Encryption(True, behind_nat) if len(places) > 1 and is_open else Encryption()


async def propose_encryption(
    interview: Interview, new: Mapping[str, Place], declared: Mapping[str, InventoryMachine]
) -> Encryption:
    """The encryption for new and declared machines, both by node address; a setting of the user's stands."""
    needed = needed_encryption({node: await _place(node, machine) for node, machine in declared.items()} | dict(new))
    setting, text = interview.request.settings.get("wireguard", "true").lower(), "the machines share no private network"
    if needed.is_on and setting != "true":
        interview.tell("network", f"{text}, and traffic between their pods is not encrypted", "warning")
        return Encryption()
    if needed.is_on:
        interview.tell("network", f"{text}, so WireGuard encrypts the traffic between them")
    return needed


async def _place(node: str, machine: InventoryMachine) -> Place:
    if machine.wireguard_address:
        return Place(machine.wireguard_address, is_apart=True)
    outside = await resolve(resolve_login(machine).address)
    return Place(outside if outside != node and is_private(node) else "")
