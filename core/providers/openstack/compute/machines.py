"""Converts the cloud's records to the machines of the provider interface."""

from __future__ import annotations

from dataclasses import replace

from core.providers.base import CloudMachine
from core.providers.openstack.compute.servers import current_server, state
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.records import MachineResources, Port, Server


def to_cloud_machines(resources: MachineResources, marks: Marks, user: str) -> dict[str, CloudMachine]:
    """All machines that have a server. One without its port is unreachable and does not count as running.

    Raises:
        Refusal: two servers are marked as the same machine.
    """
    machines = {}
    for name in sorted({server.machine for server in resources.servers if server.machine}):
        server = current_server(name, resources.servers_of(name))
        if server is not None:
            machines[name] = _machine(name, server, resources.port(marks.port_name(name)), resources, user)
    return machines


_WITHOUT_DATA = ("BUILD", "REBUILD", "DELETING")
"""Statuses of a server that has no data yet or loses it."""


def _status(server: Server) -> str:
    """The status of a machine. A failed server that has run counts as stopped, as it has data and can be recovered."""
    status = state(server)
    has_data = server.launched and server.status not in _WITHOUT_DATA
    return "stopped" if status in ("building", "error") and has_data else status


def _machine(name: str, server: Server, port: Port | None, resources: MachineResources, user: str) -> CloudMachine:
    status, fault = _status(server), server.fault
    if status == "running" and (port is None or port.device != server.id):
        status, fault = "stopped", "its port was deleted or belongs to another server"
    floating = next(
        (candidate.address for candidate in resources.floating if port is not None and candidate.port == port.id), None
    )
    address = port.address if port else None
    machine = CloudMachine(name, server.id, status, address, user, floating=floating, fault=fault)
    # As cloud-provider-openstack has them (pkg/openstack/instances.go), whose programs read them.
    return replace(machine, provider_id=f"openstack:///{server.id}", zone=server.zone, flavor=server.flavor)
