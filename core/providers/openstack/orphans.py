"""Lists the objects of all environments in a project by their marks, to find orphans."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from typing import Any

from core.providers.openstack.client.calls import Calls
from core.providers.openstack.compute.boot_volumes import list_volumes
from core.providers.openstack.objects.names import (
    PRODUCT,
    Marks,
    marks_from_description,
    marks_from_group_name,
    marks_from_metadata,
    marks_from_tags,
)

_KINDS = {
    "networks": "network",
    "subnets": "subnet",
    "routers": "router",
    "ports": "port",
    "ips": "floating address",
    "security_groups": "security group",
}
"""The SDK's network listings, with the name of one object for users."""


async def list_marked_objects(calls: Calls) -> dict[Marks, list[str]]:
    """Descriptions of all marked objects, by the mark of their environment."""
    listings = [_neutron(calls, kind, label) for kind, label in _KINDS.items()]
    by_marks: defaultdict[Marks, list[str]] = defaultdict(list)
    for listing in await asyncio.gather(_servers(calls), _server_groups(calls), _volumes(calls), *listings):
        for marks, label in listing:
            by_marks[marks].append(label)
    return dict(by_marks)


async def _servers(calls: Calls) -> list[tuple[Marks, str]]:
    listed = await calls.query(lambda cloud: list(cloud.compute.servers(details=True, tags=PRODUCT)))
    pairs = [(marks_from_tags(server.tags or ()), f"server {server.name}") for server in listed]
    return [(marks, label) for marks, label in pairs if marks is not None]


async def _server_groups(calls: Calls) -> list[tuple[Marks, str]]:
    listed = await calls.query(lambda cloud: list(cloud.compute.server_groups()))
    pairs = [(marks_from_group_name(group.name), f"server group {group.name}") for group in listed]
    return [(marks, label) for marks, label in pairs if marks is not None]


async def _volumes(calls: Calls) -> list[tuple[Marks, str]]:
    pairs = [(marks_from_metadata(volume.metadata), f"volume {volume.id}") for volume in await list_volumes(calls)]
    return [(marks, label) for marks, label in pairs if marks is not None]


async def _neutron(calls: Calls, kind: str, label: str) -> list[tuple[Marks, str]]:
    listed: list[Any] = await calls.query(lambda cloud: list(getattr(cloud.network, kind)()))
    pairs = [
        (marks_from_description(resource.description), f"{label} {_display_name(resource)}") for resource in listed
    ]
    return [(marks, text) for marks, text in pairs if marks is not None]


def _display_name(resource: Any) -> str:
    return str(getattr(resource, "floating_ip_address", None) or resource.name or resource.id)
