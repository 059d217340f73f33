"""Tells the kinds of listings apart, and names what was given in place of one."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from core.backend.init.listings.entries import Listing
from core.backend.init.listings.inventories import is_inventory, read_inventory
from core.backend.init.listings.outputs import read_outputs
from core.model.destinations import Destination
from core.support.errors import Refusal

_COMMANDS = "use what `tofu output -json` or `ansible-inventory -i FILE --list` prints"


def read_listing(text: str, overrides: Mapping[str, str], *, by_role: bool) -> Listing:
    """The machines of a listing, with `overrides` for their fields. Raises `Refusal` if it has none, or is unclear."""
    data = _decoded(text)
    try:
        listing = read_inventory(data, overrides, by_role=by_role) if is_inventory(data) else _outputs(data, overrides)
    except (AttributeError, TypeError, RecursionError):
        raise Refusal("the listing has JSON of another form", fix=_COMMANDS) from None
    listing.machines = _behind_bastion(listing.machines)
    if not listing.machines:
        fix = "run `tofu apply` first, or name the inventory with `ansible-inventory -i FILE`"
        raise Refusal("the listing has no machines", fix=fix)
    return listing


def _decoded(text: str) -> Any:
    if not text.strip():
        raise Refusal("the listing is empty", fix="see whether the command that prints it has failed")
    try:
        return json.loads(text)
    except (ValueError, RecursionError) as error:
        # `tofu output` without -json.
        fix = "add -json to `tofu output`" if re.match(r"[\w-]+ = ", text) else _COMMANDS
        raise Refusal(f"the listing is not JSON: {error}", fix=fix) from None


def _outputs(data: Any, overrides: Mapping[str, str]) -> Listing:
    if isinstance(data, dict) and isinstance(data.get("all"), dict) and {"hosts", "children"} & data["all"].keys():
        raise Refusal("this is an inventory's own file", fix="use what `ansible-inventory -i FILE --list` prints")
    return read_outputs(data, overrides)


def _behind_bastion(machines: Mapping[str, Destination]) -> dict[str, Destination]:
    """A listed jump host is no machine to look at, but the way to the others, as in kubespray."""
    jump_hosts = {name: machine for name, machine in machines.items() if machine.role == "jump"}
    first = next(iter(jump_hosts.values()), None)
    return {
        name: replace(machine, jump=machines.get(machine.jump.host, machine.jump) if machine.jump else first)
        for name, machine in machines.items()
        if name not in jump_hosts
    }
