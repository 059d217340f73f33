"""Checks that a provider's subnet has enough addresses."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network

from core.model.contradiction import Contradiction
from core.model.schema.components import Components, pattern_paths, potential_machine_names
from core.support.spelling import counted


def subnet_contradictions(components: Components, subnet: str, reserved: int) -> Iterator[Contradiction]:
    """The subnet must have room for the maximum number of machines; `reserved` addresses are not available to them."""
    network = IPv4Network(subnet)
    capacity = network.num_addresses - reserved
    needed = sum(len(names) for _, _, names in potential_machine_names(components))
    if needed > capacity:
        actual = f"{network}, which has room for {counted(capacity, 'machine')}"
        about = tuple(pattern_paths(*(path for path, _, _ in potential_machine_names(components))))
        allowed = f"a subnet for up to {needed} machines, or smaller maxima"
        yield Contradiction(("provider", "subnet"), actual, allowed, about)
