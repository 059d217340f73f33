"""Ownership of cloud objects: an object's mark is checked immediately before it is changed or removed.

An earlier listing may be outdated, and the cloud may have ignored its filter.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal

from core.providers.openstack.client.errors import NotFound
from core.providers.openstack.objects.names import IDENTITY, Marks, marks_from_group_name, marks_from_metadata
from core.support.errors import Transient

Kind = Literal["server", "volume", "server_group", "port", "ip", "network", "subnet", "router", "security_group"]
"""The SDK's name of a kind of object."""

UNREACHABLE = "UNKNOWN"
"""The status of a server whose Nova cell does not answer; little more than its id is known then.

Source: https://docs.openstack.org/api-guide/compute/down_cells.html"""

_SERVICES = {"server": "compute", "server_group": "compute", "volume": "block_storage"}
"""The services of the kinds that do not belong to Neutron."""


def has_mark(marks: Marks, kind: Kind, resource: Any) -> bool:
    """Whether an object from the SDK has the environment's mark."""
    if kind == "server":
        return (resource.metadata or {}).get(IDENTITY) == marks.identity
    if kind == "volume":
        return marks_from_metadata(resource.metadata) == marks
    if kind == "server_group":
        return marks_from_group_name(resource.name) == marks
    return bool(resource.description == marks.description)


def get_owned(cloud: Any, marks: Marks, kind: Kind, id: str) -> Any:
    """The current state of an object of the environment; used before every change or removal.

    Raises:
        NotFound: it does not exist, or does not have the environment's mark.
        Transient: its owner cannot be determined at the moment.
    """
    resource = getattr(_service(cloud, kind), f"get_{kind}")(id)
    if not has_mark(marks, kind, resource):
        if kind == "server" and resource.status == UNREACHABLE:
            raise unreachable_error(id)
        label = kind.replace("_", " ")
        raise NotFound(f"{label} {id} does not have the mark of {marks.environment} and is not changed")
    return resource


def deletion(marks: Marks, kind: Kind, id: str) -> Callable[[Any], None]:
    """The call that removes an object of the environment, for `Calls`; it raises `NotFound` if there is none."""

    def delete(cloud: Any) -> None:
        resource = get_owned(cloud, marks, kind, id)
        getattr(_service(cloud, kind), f"delete_{kind}")(resource, ignore_missing=False)

    return delete


def _service(cloud: Any, kind: Kind) -> Any:
    return getattr(cloud, _SERVICES.get(kind, "network"))


def unreachable_error(*servers: str) -> Transient:
    """The error for servers whose owner is unknown at the moment, so that they must not be changed."""
    message = f"the Nova cell of server {', '.join(servers)} does not answer, so its owner cannot be determined"
    return Transient(message, fix="wait until the cloud's operator has fixed it, then try again")
