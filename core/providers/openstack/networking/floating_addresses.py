"""Floating addresses: each is created for a port, in one call, so that none is left over on a failure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from core.engine.step import Report
from core.providers.base import MachineSpec
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Conflict, NotFound
from core.providers.openstack.networking.networks import Networks
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.listing import floating_row
from core.providers.openstack.objects.names import MACHINE, Marks
from core.providers.openstack.objects.ownership import deletion, get_owned
from core.providers.openstack.objects.records import Floating, Machines, Port
from core.support.errors import Refusal


def wants_floating(spec: MachineSpec) -> bool:
    """Whether a machine should have a floating address."""
    return dict(spec.options).get("floating") == "true"


def mismatched_addresses(specs: Sequence[MachineSpec], found: Machines, marks: Marks) -> list[tuple[MachineSpec, Port]]:
    """Machines, with their ports, that have a floating address but should not, or the other way round."""
    ports = [(spec, found.port(marks.port_name(spec.name))) for spec in specs]
    led_to = {one.port for one in found.floating}
    return [(spec, port) for spec, port in ports if port is not None and (port.id in led_to) != wants_floating(spec)]


def floating_addresses(found: Machines, machine: str, port: Port | None) -> list[Floating]:
    """The floating addresses that are or were attached to a machine."""
    return [
        one
        for one in found.floating
        if (port is not None and one.port == port.id) or (one.port is None and one.machine == machine)
    ]


class FloatingAddresses:
    """Creates and releases the floating addresses of ports; never changes those of others."""

    def __init__(self, calls: Calls, creator: Creator, marks: Marks, networks: Networks) -> None:
        self._calls = calls
        self._marks = marks
        self._creator = creator
        self._networks = networks

    async def ensure(self, machine: str, port: Port, found: Machines, report: Report) -> Floating:
        """The port's floating address: the current one, else the machine's detached one, else a new one.

        Raises:
            Refusal: there is no external network or no route to it, or the port has somebody else's address.
        """
        for one in found.floating:
            if one.port == port.id:
                return one
        try:
            return await self._attach(machine, port, found, report)
        except NotFound as gone:
            fix = "put a router between the machines' network and the external one, or set floating_ip to false"
            raise Refusal(f"no floating address for it: {gone.what}", where=machine, fix=fix) from gone
        except Conflict as taken:
            raise await self._foreign_address_error(machine, port, taken) from taken

    async def correct(self, mismatch: tuple[MachineSpec, Port], found: Machines, report: Report) -> None:
        """Add a machine's missing floating address, or release one that it should not have."""
        spec, port = mismatch
        if wants_floating(spec):
            await self.ensure(spec.name, port, found, report)
            return
        for one in found.floating:
            if one.port == port.id:
                report(f"{spec.name} no longer needs a floating address: releasing {one.address}")
                await self.delete(one)

    async def delete(self, floating: Floating) -> None:
        """Release an address, if it still exists."""
        try:
            await self._calls.execute(deletion(self._marks, "ip", floating.id))
        except NotFound:
            return

    async def _attach(self, machine: str, port: Port, found: Machines, report: Report) -> Floating:
        loose = [one for one in found.floating if one.port is None and one.machine == machine]
        if loose:
            return await self._reattach(machine, loose[0], port, report)
        outside = await self._networks.external()
        if outside is None:
            raise NotFound("the cloud has no visible external network")
        made = await self._creator.create(
            "ip", on=("port", port.id), tags=(f"{MACHINE}={machine}",), floating_network_id=outside.id, port_id=port.id
        )
        one = floating_row(made)
        report(f"{machine} has floating address {one.address}")
        return one

    async def _reattach(self, machine: str, floating: Floating, port: Port, report: Report) -> Floating:
        def lead(cloud: Any) -> Any:
            get_owned(cloud, self._marks, "port", port.id)
            return cloud.network.update_ip(get_owned(cloud, self._marks, "ip", floating.id), port_id=port.id)

        made = await self._calls.execute(lead)
        report(f"{machine} has its floating address {floating.address} again")
        return floating_row(made)

    async def _foreign_address_error(self, machine: str, port: Port, taken: Conflict) -> Refusal:
        """The error for a port that cannot get a floating address from us."""
        there = await self._calls.query(lambda cloud: [floating_row(one) for one in cloud.network.ips(port_id=port.id)])
        there = [one for one in there if one.port == port.id]
        if not there:
            return Refusal(taken.what, where=machine)
        return Refusal(
            f"its port has floating address {there[0].address}, which does not belong to this environment",
            where=machine,
            fix="detach it from the port, or set floating_ip to false",
        )
