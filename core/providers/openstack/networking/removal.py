"""Removes an environment's networks, routers and groups in the order that the cloud requires."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import Any

from core.engine.step import Report
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Conflict, NotFound
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.ownership import deletion, get_owned
from core.providers.openstack.objects.records import Infrastructure, MachineResources, RouterInterface, SecurityGroup
from core.support.errors import Transient

RemoveCall = Callable[[Any], Any]


async def remove_infrastructure(calls: Calls, marks: Marks, infrastructure: Infrastructure, report: Report) -> None:
    """Remove routers, subnets, networks, security groups and server groups of an environment without machines.

    Raises:
        Transient: something is still in use by other ports.
    """
    own_interfaces = _own_interfaces(infrastructure)
    for interface in own_interfaces:
        await _remove(calls, f"interface of router {interface.router}", _interface(marks, interface), report)
    others = [interface for interface in infrastructure.interfaces if interface not in own_interfaces]
    for router in infrastructure.routers:
        users = [f"network {interface.network}" for interface in others if interface.router == router.id]
        await _remove(calls, f"router {router.name}", deletion(marks, "router", router.id), report, users)
    for subnet in infrastructure.subnets:
        users = [f"router {interface.router}" for interface in others if interface.network == subnet.network]
        await _remove(calls, f"subnet {subnet.name}", deletion(marks, "subnet", subnet.id), report, users)
    for network in infrastructure.networks:
        await _remove(calls, f"network {network.name}", deletion(marks, "network", network.id), report)
    await remove_groups(calls, marks, list(infrastructure.groups), report)
    for group in infrastructure.server_groups:
        await _remove(calls, f"server group {group.name}", deletion(marks, "server_group", group.id), report)


def _own_interfaces(infrastructure: Infrastructure) -> list[RouterInterface]:
    """The router interfaces that were created for the environment: in its own network, on its own router or the one
    that its subnet was attached to. All other interfaces belong to somebody else.
    """
    networks = {network.id for network in infrastructure.networks}
    routers = {router.id for router in infrastructure.routers} | {subnet.router for subnet in infrastructure.subnets}
    return [
        interface
        for interface in infrastructure.interfaces
        if interface.network in networks and interface.router in routers
    ]


async def remove_groups(calls: Calls, marks: Marks, groups: list[SecurityGroup], report: Report) -> None:
    """Remove security groups concurrently, as their rules may refer to each other."""
    await asyncio.gather(
        *(
            _remove(calls, f"security group {group.name}", deletion(marks, "security_group", group.id), report)
            for group in groups
        )
    )


def describe_remaining(machines: MachineResources, infrastructure: Infrastructure) -> list[str]:
    """Descriptions of the remaining objects, empty if everything was removed."""
    return [
        *(f"server {server.name}" for server in machines.servers),
        *(f"port {port.name}" for port in machines.ports),
        *(f"floating address {floating.address}" for floating in machines.floating),
        *(f"router {router.name}" for router in infrastructure.routers),
        *(f"subnet {subnet.name}" for subnet in infrastructure.subnets),
        *(f"network {network.name}" for network in infrastructure.networks),
        *(f"security group {group.name}" for group in infrastructure.groups),
        *(f"server group {group.name}" for group in infrastructure.server_groups),
    ]


async def _remove(calls: Calls, label: str, remove: RemoveCall, report: Report, users: Sequence[str] = ()) -> None:
    try:
        await calls.execute(remove)
    except NotFound:
        return
    except Conflict as conflict:
        by = f" by {', '.join(users)}" if users else ""
        fix = "detach that, then destroy again" if users else ""
        raise Transient(f"{label} is still in use{by}: {conflict.what}", where=conflict.where, fix=fix) from conflict
    report(f"{label} removed")


def _interface(marks: Marks, interface: RouterInterface) -> RemoveCall:
    """The call that removes an interface. It checks the network's mark, as the router may belong to somebody else."""

    def remove(cloud: Any) -> None:
        get_owned(cloud, marks, "network", interface.network)
        cloud.network.remove_interface_from_router(interface.router, port=interface.port)

    return remove
