"""Checks that a provider's subnet has enough addresses."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from typing import TYPE_CHECKING

from core.model.contradiction import Contradiction
from core.model.schema.declared_machines import declared_machines, pattern_paths

if TYPE_CHECKING:
    from core.model.schema.declaration import Declaration


def subnet_contradictions(declaration: Declaration, subnet: str, reserved: int) -> Iterator[Contradiction]:
    """The subnet must have room for the maximum number of machines; `reserved` addresses are not available to them."""
    network = IPv4Network(subnet)
    room = network.num_addresses - reserved
    needed = sum(len(names) for _, _, names in declared_machines(declaration))
    if needed > room:
        found = f"{network}, which has room for {room} machines"
        about = tuple(pattern_paths(*(path for path, _, _ in declared_machines(declaration))))
        allowed = f"a subnet for up to {needed} machines, or smaller maxima"
        yield Contradiction(("provider", "subnet"), found, allowed, about)
