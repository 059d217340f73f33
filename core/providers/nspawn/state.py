"""The state that an environment's machines share: the subnet and their addresses."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import asdict, dataclass, field
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path

from core.providers.state_files import write_json
from core.support.errors import Refusal

_FILE = "state.json"
_FIRST = 11


@dataclass(frozen=True, slots=True)
class State:
    """The content of an environment's state file; addresses are by machine name."""

    environment: str
    subnet: str
    bridge: str
    addresses: dict[str, str] = field(default_factory=dict)


def read(directory: Path) -> State | None:
    """The environment's state, None if it has nothing on this host."""
    try:
        return State(**json.loads((directory / _FILE).read_text(encoding="utf-8")))
    except FileNotFoundError:
        return None


def write(directory: Path, state: State) -> None:
    """Replace the state file durably."""
    directory.mkdir(parents=True, exist_ok=True)
    write_json(directory / _FILE, asdict(state))


def others(directory: Path) -> dict[str, IPv4Network]:
    """Subnets of the other environments in the same home, by environment."""
    subnets: dict[str, IPv4Network] = {}
    for path in directory.parent.glob(f"*/{_FILE}"):
        state = read(path.parent)
        if state is not None and path.parent != directory:
            subnets[state.environment] = IPv4Network(state.subnet)
    return subnets


def choose_address(name: str, requested: str | None, state: State) -> str:
    """The address of a machine: the requested one, else the one it has, else the first free one.

    Raises:
        Refusal: the address is outside the subnet, is used by the bridge or another machine, or none is free.
    """
    subnet = IPv4Network(state.subnet)
    in_use = {address for other, address in state.addresses.items() if other != name}
    if requested is None:
        return state.addresses.get(name) or _first_free(subnet, in_use)
    if IPv4Address(requested) not in subnet or IPv4Address(requested) in _reserved(subnet) or requested in in_use:
        raise Refusal(
            f"{requested} cannot be the address of machine {name}",
            where="provider nspawn",
            fix=f"choose a free address of {subnet} other than {subnet.network_address + 1}, which the bridge uses",
        )
    return requested


def _first_free(subnet: IPv4Network, in_use: Collection[str]) -> str:
    start = int(subnet.network_address) + (_FIRST if subnet.num_addresses > 2 * _FIRST else 2)
    for number in range(start, int(subnet.broadcast_address)):
        if str(IPv4Address(number)) not in in_use:
            return str(IPv4Address(number))
    raise Refusal(f"no address of {subnet} is free", where="provider nspawn", fix="use a larger subnet")


def _reserved(subnet: IPv4Network) -> tuple[IPv4Address, ...]:
    return (subnet.network_address, subnet.network_address + 1, subnet.broadcast_address)
