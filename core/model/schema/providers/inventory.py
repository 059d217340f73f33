"""The provider `inventory` in a document."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address, IPv4Network, ip_address
from typing import ClassVar, Literal

from pydantic import Field

from core.model.base import Declared, NonEmpty, Path
from core.model.contradiction import Contradiction, repeated
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.components import Components
from core.model.schema.providers.base import ProviderModel
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.ssh_login import SshLogin, login_contradictions, root_unless_configured
from core.model.schema.strings import Address, DnsLabel, Line, is_address


class _Named(Declared):
    """A separate base class, so that the name comes before the login's fields."""

    name: DnsLabel | None = None
    """What messages and `jump` call this machine; within the environment, it gets the name of its node. Default: the
    address. Example: `rack-1`."""


class InventoryMachine(SshLogin, _Named):
    """An existing machine with a pinned host key."""

    user: Line | None = Field(
        default_factory=root_unless_configured, description="the name of a user who may become root"
    )
    """The account that SSH logs in to; one other than root needs `sudo`. Default: `root`. Example: `debian`."""
    sudo_password: SecretReference | None = Field(None, description=ALLOWED)
    """Where the password is read from if sudo asks for one."""
    roles: tuple[Literal["control-plane", "worker", "gateway", "docker-host", "jump"], ...] = Field(
        (), description="a list of control-plane, worker, gateway, docker-host, jump"
    )
    """What this machine may become; a machine with only `jump` does not become a node. Default: any role. Example:
    `[worker, gateway]`."""
    jump: Line | None = Field(None, description="the name of another machine of the inventory")
    """The jump host through which SSH reaches this machine. Example: `rack-1`."""
    node_address: Address | None = None
    """Its IPv4 [address in the cluster](#addresses), at which the other machines reach it. Default: `address`. Example:
    `10.0.0.11`."""
    wireguard_address: Address | None = None
    """The IPv4 address of its WireGuard, if it is [behind
    NAT](../../guides/wireguard.md#machines-behind-nat). Default: the node address. Example: `203.0.113.7`."""

    @property
    def sudo_secret(self) -> SecretReference | None:
        return self.sudo_password

    @property
    def jump_label(self) -> str | None:
        return self.jump

    @property
    def label(self) -> str:
        """The machine's name in messages and in `jump`."""
        return self.name or self.address


class Inventory(ProviderModel):
    """Existing machines."""

    LIMITS_CLOUD_SCOPE: ClassVar[bool] = False

    kind: Literal["inventory"] = Field("inventory", description="inventory")
    machines: NonEmpty[InventoryMachine] = Field(
        description="a list of at least one machine, each with address, key_file, host_key"
    )
    """Your existing machines, which Gondolier reaches by SSH."""

    @property
    def logins(self) -> Mapping[Path, InventoryMachine]:
        return {("provider", "machines", index): machine for index, machine in enumerate(self.machines)}

    def machine_networks(self) -> Iterator[tuple[Path, IPv4Network]]:
        for index, machine in enumerate(self.machines):
            address = ip_address(machine.address) if is_address(machine.address) else None
            if isinstance(address, IPv4Address):
                yield ("provider", "machines", index, "address"), IPv4Network(address)

    def contradictions(self, components: Components) -> Iterator[Contradiction]:
        yield from _check_machines(self)
        yield from _check_wireguard(self, components)


def _check_machines(provider: Inventory) -> Iterator[Contradiction]:
    base_path: Path = ("provider", "machines")
    machines = list(enumerate(provider.machines))
    yield from repeated(
        (((*base_path, i, "name"), machine.name) for i, machine in machines if machine.name), "machine name"
    )
    addresses = (
        ((*base_path, i, "address"), f"{machine.address} port {machine.port or 22}") for i, machine in machines
    )
    yield from repeated(addresses, "address and port of a machine")
    for i, machine in machines:
        yield from login_contradictions(machine, (*base_path, i))
    yield from _check_jumps(provider, base_path)


def _check_wireguard(provider: Inventory, components: Components) -> Iterator[Contradiction]:
    """Machines that reach each other only through WireGuard would be cut off without it."""
    behind_nat: list[tuple[Path, str]] = [
        (("provider", "machines", index, "wireguard_address"), machine.wireguard_address)
        for index, machine in enumerate(provider.machines)
        if machine.wireguard_address
    ]
    yield from repeated(behind_nat, "address for WireGuard")
    if not any(isinstance(component, KubernetesCluster) and component.wireguard for component in components):
        allowed = "an address only together with a cluster that has `wireguard: true`"
        yield from (Contradiction(path, address, allowed, (("components",),)) for path, address in behind_nat)


def _check_jumps(provider: Inventory, base_path: Path) -> Iterator[Contradiction]:
    by_label = {machine.label: machine for machine in provider.machines}
    labels = tuple((*base_path, index, "name") for index in range(len(provider.machines)))
    for index, machine in enumerate(provider.machines):
        path = (*base_path, index, "jump")
        if machine.jump is not None and machine.jump not in by_label:
            allowed = f"the name of a machine of the inventory: {', '.join(by_label)}"
            yield Contradiction(path, f'"{machine.jump}"', allowed, labels)
        elif _is_circular(machine, by_label):
            actual = f'"{machine.jump}", which leads back to {machine.label}'
            yield Contradiction(path, actual, "a path that ends at a machine without jump", labels)


def _is_circular(machine: InventoryMachine, by_label: dict[str, InventoryMachine]) -> bool:
    """Whether the `jump` fields form a cycle through this machine."""
    seen: set[str] = set()
    next_hop = machine.jump
    while next_hop is not None and next_hop in by_label and next_hop not in seen:
        if next_hop == machine.label:
            return True
        seen.add(next_hop)
        next_hop = by_label[next_hop].jump
    return False
