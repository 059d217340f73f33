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
from core.providers.openstack.objects.records import FloatingAddress, MachineResources, Port
from core.support.errors import Refusal


def wants_floating(spec: MachineSpec) -> bool:
    """Whether a machine should have a floating address."""
    return dict(spec.options).get("floating") == "true"


def mismatched_addresses(
    specs: Sequence[MachineSpec], resources: MachineResources, marks: Marks
) -> list[tuple[MachineSpec, Port]]:
    """Machines, with their ports, that have a floating address but should not, or the other way round."""
    ports = [(spec, resources.port(marks.port_name(spec.name))) for spec in specs]
    attached_ports = {floating.port for floating in resources.floating}
    return [
        (spec, port) for spec, port in ports if port is not None and (port.id in attached_ports) != wants_floating(spec)
    ]


def floating_addresses(resources: MachineResources, machine: str, port: Port | None) -> list[FloatingAddress]:
    """The floating addresses that are or were attached to a machine."""
    return [
        floating
        for floating in resources.floating
        if (port is not None and floating.port == port.id) or (floating.port is None and floating.machine == machine)
    ]


class FloatingAddresses:
    """Creates and releases the floating addresses of ports; never changes those of others."""

    def __init__(self, calls: Calls, creator: Creator, marks: Marks, networks: Networks) -> None:
        self._calls = calls
        self._marks = marks
        self._creator = creator
        self._networks = networks

    async def ensure(self, machine: str, port: Port, resources: MachineResources, report: Report) -> FloatingAddress:
        """The port's floating address: the current one, else the machine's detached one, else a new one.

        Raises:
            Refusal: there is no external network or no route to it, or the port has somebody else's address.
        """
        for floating in resources.floating:
            if floating.port == port.id:
                return floating
        try:
            return await self._attach(machine, port, resources, report)
        except NotFound as missing:
            fix = "put a router between the machines' network and the external one, or set floating_ip to false"
            raise Refusal(f"no floating address for it: {missing.what}", where=machine, fix=fix) from missing
        except Conflict as conflict:
            raise await self._foreign_address_error(machine, port, conflict) from conflict

    async def correct(self, mismatch: tuple[MachineSpec, Port], resources: MachineResources, report: Report) -> None:
        """Add a machine's missing floating address, or release one that it should not have."""
        spec, port = mismatch
        if wants_floating(spec):
            await self.ensure(spec.name, port, resources, report)
            return
        for floating in resources.floating:
            if floating.port == port.id:
                report(f"{spec.name} no longer needs a floating address: releasing {floating.address}")
                await self.delete(floating)

    async def delete(self, floating: FloatingAddress) -> None:
        """Release an address, if it still exists."""
        try:
            await self._calls.execute(deletion(self._marks, "ip", floating.id))
        except NotFound:
            return

    async def _attach(self, machine: str, port: Port, resources: MachineResources, report: Report) -> FloatingAddress:
        detached = [
            floating for floating in resources.floating if floating.port is None and floating.machine == machine
        ]
        if detached:
            return await self._reattach(machine, detached[0], port, report)
        external = await self._networks.external()
        if external is None:
            raise NotFound("the cloud has no visible external network")
        created = await self._creator.create(
            "ip", on=("port", port.id), tags=(f"{MACHINE}={machine}",), floating_network_id=external.id, port_id=port.id
        )
        floating = floating_row(created)
        report(f"{machine} has floating address {floating.address}")
        return floating

    async def _reattach(self, machine: str, floating: FloatingAddress, port: Port, report: Report) -> FloatingAddress:
        def attach(cloud: Any) -> Any:
            get_owned(cloud, self._marks, "port", port.id)
            return cloud.network.update_ip(get_owned(cloud, self._marks, "ip", floating.id), port_id=port.id)

        updated = await self._calls.execute(attach)
        report(f"{machine} has its floating address {floating.address} again")
        return floating_row(updated)

    async def _foreign_address_error(self, machine: str, port: Port, conflict: Conflict) -> Refusal:
        """The error for a port that cannot get a floating address from us."""
        attached = await self._calls.query(
            lambda cloud: [floating_row(floating) for floating in cloud.network.ips(port_id=port.id)]
        )
        attached = [floating for floating in attached if floating.port == port.id]
        if not attached:
            return Refusal(conflict.what, where=machine)
        return Refusal(
            f"its port has floating address {attached[0].address}, which does not belong to this environment",
            where=machine,
            fix="detach it from the port, or set floating_ip to false",
        )
