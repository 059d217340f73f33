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
    listings = [_neutron(calls, kind, words) for kind, words in _KINDS.items()]
    found: defaultdict[Marks, list[str]] = defaultdict(list)
    for listing in await asyncio.gather(_servers(calls), _server_groups(calls), _volumes(calls), *listings):
        for marks, words in listing:
            found[marks].append(words)
    return dict(found)


async def _servers(calls: Calls) -> list[tuple[Marks, str]]:
    listed = await calls.query(lambda cloud: list(cloud.compute.servers(details=True, tags=PRODUCT)))
    pairs = [(marks_from_tags(one.tags or ()), f"server {one.name}") for one in listed]
    return [(marks, words) for marks, words in pairs if marks is not None]


async def _server_groups(calls: Calls) -> list[tuple[Marks, str]]:
    listed = await calls.query(lambda cloud: list(cloud.compute.server_groups()))
    pairs = [(marks_from_group_name(one.name), f"server group {one.name}") for one in listed]
    return [(marks, words) for marks, words in pairs if marks is not None]


async def _volumes(calls: Calls) -> list[tuple[Marks, str]]:
    pairs = [(marks_from_metadata(one.metadata), f"volume {one.id}") for one in await list_volumes(calls)]
    return [(marks, words) for marks, words in pairs if marks is not None]


async def _neutron(calls: Calls, kind: str, words: str) -> list[tuple[Marks, str]]:
    listed: list[Any] = await calls.query(lambda cloud: list(getattr(cloud.network, kind)()))
    pairs = [(marks_from_description(one.description), f"{words} {_display_name(one)}") for one in listed]
    return [(marks, text) for marks, text in pairs if marks is not None]


def _display_name(one: Any) -> str:
    return str(getattr(one, "floating_ip_address", None) or one.name or one.id)
