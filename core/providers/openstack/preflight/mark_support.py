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
    found = await asyncio.gather(calls.query(_servers), calls.query(_network))
    return [obstacle for some in found for obstacle in some]


def _servers(cloud: Any) -> list[Obstacle]:
    found = []
    newest = getattr(cloud.compute.get_endpoint_data(), "max_microversion", None)
    if tuple(newest or ()) < _TAGS_SINCE:
        needed, has = (".".join(map(str, version or ("none",))) for version in (_TAGS_SINCE, newest))
        what = f"Nova accepts tags for new servers from microversion {needed} on, but this one supports {has}"
        found.append(Obstacle(what, "ask for an upgrade to OpenStack Pike or newer, or choose another cloud"))
    room = cloud.compute.get_limits().absolute.server_meta
    # Nova also reports 0 for a limit that is managed in Keystone and was never set there.
    if room is not None and 0 < room < len(METADATA):
        what = f"a server can have {room} metadata items, but its mark needs {len(METADATA)}"
        found.append(Obstacle(what, f"request a quota `metadata_items` of {len(METADATA)}"))
    return found


def _network(cloud: Any) -> list[Obstacle]:
    known = {one.alias for one in cloud.network.extensions()}
    missing = [name for name in _EXTENSIONS if name not in known]
    if not missing:
        return []
    what = f"Neutron does not store {' or '.join(_EXTENSIONS[name] for name in missing)}"
    return [Obstacle(what, f"ask for its extension {' and '.join(missing)}, or choose another cloud")]
