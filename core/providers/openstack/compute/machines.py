"""Converts the cloud's records to the machines of the provider interface."""

from __future__ import annotations

from dataclasses import replace

from core.providers.base import CloudMachine
from core.providers.openstack.compute.servers import current_server, state
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.records import Machines, Port, Server


def to_cloud_machines(found: Machines, marks: Marks, user: str) -> dict[str, CloudMachine]:
    """All machines that have a server. One without its port is unreachable and does not count as running.

    Raises:
        Refusal: two servers are marked as the same machine.
    """
    machines = {}
    for name in sorted({server.machine for server in found.servers if server.machine}):
        server = current_server(name, found.servers_of(name))
        if server is not None:
            machines[name] = _machine(name, server, found.port(marks.port_name(name)), found, user)
    return machines


_WITHOUT_DATA = ("BUILD", "REBUILD", "DELETING")
"""Statuses of a server that has no data yet or loses it."""


def _status(server: Server) -> str:
    """The status of a machine. A failed server that has run counts as stopped, as it has data and can be recovered."""
    found = state(server)
    keeps = server.launched and server.status not in _WITHOUT_DATA
    return "stopped" if found in ("building", "error") and keeps else found


def _machine(name: str, server: Server, port: Port | None, found: Machines, user: str) -> CloudMachine:
    status, fault = _status(server), server.fault
    if status == "running" and (port is None or port.device != server.id):
        status, fault = "stopped", "its port was deleted or belongs to another server"
    floating = next((one.address for one in found.floating if port is not None and one.port == port.id), None)
    address = port.address if port else None
    machine = CloudMachine(name, server.id, status, address, user, floating=floating, fault=fault)
    # As cloud-provider-openstack has them (pkg/openstack/instances.go), whose programs read them.
    return replace(machine, provider_id=f"openstack:///{server.id}", zone=server.zone, flavor=server.flavor)
