"""The address that a cluster's gateways share: a port without a server reserves it, and their ports may use it.

Source: https://docs.openstack.org/neutron/latest/ovn/virtual_ips.html
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from core.engine.step import Change, Report
from core.providers.base import MachineSpec
from core.providers.openstack.networking.floating_addresses import (
    FloatingAddresses,
    floating_addresses,
    mismatched_addresses,
    wants_floating,
)
from core.providers.openstack.networking.networks import PortLocation
from core.providers.openstack.networking.ports import Ports, PortSpec
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.records import MachineResources, Port

_PREFIX = "gateways."
"""Followed by a shared address, this prefix replaces a machine's name in names and tags.

No machine's name has a dot, so they cannot collide.
"""


def shared_address(spec: MachineSpec) -> str:
    """The address that a gateway shares, empty if there is none or the machine is no gateway."""
    return dict(spec.options).get("shared_address", "") if "gateway" in (spec.role, *spec.extra_roles) else ""


def _reservations(specs: Sequence[MachineSpec]) -> dict[str, MachineSpec]:
    """For each shared address, the spec of its port and its floating address."""
    return {
        address: replace(spec, name=_PREFIX + address, options=(("floating", dict(spec.options)["shared_floating"]),))
        for spec in specs
        if (address := shared_address(spec))
    }


@dataclass(frozen=True, slots=True)
class SharedAddresses:
    """Compares and updates the shared addresses; `specs` are all machines of the environment."""

    ports: Ports
    floating: FloatingAddresses
    marks: Marks

    def public(self, resources: MachineResources) -> dict[str, str]:
        """The floating address of each shared address that has one."""
        by_port = {floating.port: floating.address for floating in resources.floating}
        return {address: by_port[port.id] for address, port in self._existing(resources).items() if port.id in by_port}

    def missing_counts(self, specs: Sequence[MachineSpec], resources: MachineResources) -> dict[str, int]:
        """How much of each quota the new shared addresses of these machines need."""
        new = [spec for address, spec in _reservations(specs).items() if address not in self._existing(resources)]
        return {"ports": len(new), "floating addresses": sum(map(wants_floating, new))}

    def changes(self, specs: Sequence[MachineSpec], resources: MachineResources) -> Iterator[Change]:
        desired, public = _reservations(specs), self.public(resources)
        for address in sorted(desired.keys() - self._existing(resources).keys()):
            yield Change("create", f"shared address {address}")
        for spec, _ in mismatched_addresses([*desired.values()], resources, self.marks):
            yield Change("update", f"floating address of {spec.name}")
        for spec in specs:
            port, address = resources.port(self.marks.port_name(spec.name)), shared_address(spec)
            if port and address and address not in port.allowed:
                yield Change("update", f"port of {spec.name}", after=f"may use {address}")
        for address in self._surplus(specs, resources):
            floating = f" with its floating address {public[address]}" if address in public else ""
            yield Change("delete", f"shared address {address}{floating}")

    async def ensure(
        self, specs: Sequence[MachineSpec], location: PortLocation, resources: MachineResources, report: Report
    ) -> None:
        """Create, correct and release the shared addresses.

        A former address is released only once the new one exists.
        """
        for address, spec in _reservations(specs).items():
            reserving = await self.ports.ensure(PortSpec(spec.name, location, (), address), resources, report)
            await self.floating.correct((spec, reserving), resources, report)
        for spec in specs:
            if port := resources.port(self.marks.port_name(spec.name)):
                await self.allow(spec, port)
        for address, former in self._surplus(specs, resources).items():
            await self._release(address, former, resources)
            report(f"shared address {address} released")

    async def allow(self, spec: MachineSpec, port: Port) -> None:
        """Let a gateway's port use the address that it shares."""
        if address := shared_address(spec):
            await self.ports.set_allowed(port, address, allowed=True)

    async def _release(self, address: str, reserving: Port, resources: MachineResources) -> None:
        """Release a shared address.

        Its reserving port is deleted last, since that port shows that something is left.
        """
        for port in resources.ports:
            await self.ports.set_allowed(port, address, allowed=False)
        for floating in floating_addresses(resources, _PREFIX + address, reserving):
            await self.floating.delete(floating)
        await self.ports.delete(reserving)

    def _existing(self, resources: MachineResources) -> dict[str, Port]:
        named = {self.marks.machine_of(port.name) or "": port for port in resources.ports}
        return {name.removeprefix(_PREFIX): port for name, port in named.items() if name.startswith(_PREFIX)}

    def _surplus(self, specs: Sequence[MachineSpec], resources: MachineResources) -> dict[str, Port]:
        return {
            address: port for address, port in self._existing(resources).items() if address not in _reservations(specs)
        }
