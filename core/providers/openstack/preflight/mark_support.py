"""Checks, before anything is created, that a cloud stores the marks that identify an environment's objects."""

from __future__ import annotations

import asyncio
from typing import Any

from core.providers.base import Obstacle
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.objects.names import METADATA

_TAGS_SINCE = (2, 52)
"""Nova's first microversion that accepts tags when a server is created.

Source: https://docs.openstack.org/nova/latest/reference/api-microversion-history.html"""

_EXTENSIONS = {"standard-attr-description": "descriptions", "standard-attr-tag": "tags"}
"""The extensions that give every Neutron object a description and tags, with any plug-in.

Sources: standardattrdescription.py and tagging.py in neutron/extensions."""


async def mark_obstacles(calls: Calls) -> list[Obstacle]:
    """The reasons why the cloud would not store the marks."""
    by_service = await asyncio.gather(calls.query(_nova_obstacles), calls.query(_neutron_obstacles))
    return [obstacle for obstacles in by_service for obstacle in obstacles]


def _nova_obstacles(cloud: Any) -> list[Obstacle]:
    obstacles = []
    newest = getattr(cloud.compute.get_endpoint_data(), "max_microversion", None)
    if tuple(newest or ()) < _TAGS_SINCE:
        needed, supported = (".".join(map(str, version or ("none",))) for version in (_TAGS_SINCE, newest))
        message = f"Nova accepts tags for new servers from microversion {needed} on, but this one supports {supported}"
        obstacles.append(Obstacle(message, "ask for an upgrade to OpenStack Pike or newer, or choose another cloud"))
    max_items = cloud.compute.get_limits().absolute.server_meta
    # Nova also reports 0 for a limit that is managed in Keystone and was never set there.
    if max_items is not None and 0 < max_items < len(METADATA):
        message = f"a server can have {max_items} metadata items, but its mark needs {len(METADATA)}"
        obstacles.append(Obstacle(message, f"request a quota `metadata_items` of {len(METADATA)}"))
    return obstacles


def _neutron_obstacles(cloud: Any) -> list[Obstacle]:
    aliases = {extension.alias for extension in cloud.network.extensions()}
    missing = [name for name in _EXTENSIONS if name not in aliases]
    if not missing:
        return []
    message = f"Neutron does not store {' or '.join(_EXTENSIONS[name] for name in missing)}"
    return [Obstacle(message, f"ask for its extension {' and '.join(missing)}, or choose another cloud")]
