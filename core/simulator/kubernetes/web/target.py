"""Parses the verb and resource of a request.

Source: kubernetes.io, "API Concepts", "Standard API terminology" and "Resource URIs".
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

from core.simulator.kubernetes.auth.authorization import AccessRequest
from core.simulator.kubernetes.errors import bad_request, no_such_path, not_allowed

_ITEM_VERBS = {"GET": "get", "POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}
_LIST_VERBS = {"GET": "list", "POST": "create", "DELETE": "deletecollection"}
# Subresources of a namespace, as opposed to resources in it.
_NAMESPACE_SUBRESOURCES = ("status", "finalize")


@dataclass(frozen=True, slots=True)
class Target:
    """A verb on a collection, an object, or a `subresource` such as "log"; `plural` is the kind's."""

    verb: str
    group: str
    version: str
    plural: str
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    selected: str = ""
    """The one name to which a list or watch is limited; rules with `resourceNames` apply to it."""

    @property
    def resource(self) -> str:
        """The resource's name for `Objects`."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def access_request(self) -> AccessRequest:
        """The access that the user must be authorized for."""
        return AccessRequest(
            self.verb, self.group, self.plural, self.subresource, self.namespace, self.name or self.selected
        )


def target_of(method: str, path: str, query: Mapping[str, str]) -> Target | None:
    """The target of a request; None if the path is not a resource.

    Raises:
        ApiError: 404 if the path is too long, 405 if the method is not supported there.
    """
    parts = [segment for segment in path.split("/") if segment]
    if parts[:1] == ["api"] and len(parts) > 2:
        group, version, rest = "", parts[1], parts[2:]
    elif parts[:1] == ["apis"] and len(parts) > 3:
        group, version, rest = parts[1], parts[2], parts[3:]
    else:
        return None
    namespace = ""
    if rest[0] == "namespaces" and len(rest) > 2 and rest[2] not in _NAMESPACE_SUBRESOURCES:
        namespace, rest = rest[1], rest[2:]
    plural, name, subresource = [*rest, "", ""][:3]
    if len(rest) > 3:
        raise no_such_path()
    only = re.fullmatch(r"metadata\.name=([^,=]+)", query.get("fieldSelector", "")) if method == "GET" else None
    return Target(
        _verb(method, name, subresource, query),
        group,
        version,
        plural,
        namespace,
        name,
        subresource,
        only[1] if only else "",
    )


def _verb(method: str, name: str, subresource: str, query: Mapping[str, str]) -> str:
    verbs = _ITEM_VERBS if name else _LIST_VERBS
    verb = verbs.get(method)
    if verb is None or (method == "POST" and name and not subresource):
        raise not_allowed()
    is_watch = method == "GET" and not subresource and flag(query, "watch")
    return "watch" if is_watch else verb


def flag(query: Mapping[str, str], name: str) -> bool:
    """A boolean query parameter."""
    return query.get(name, "").lower() in ("1", "true", "t")


def number(query: Mapping[str, str], name: str) -> int | None:
    """A numeric query parameter, None if it is absent.

    Raises:
        ApiError: 400, the value is not a number.
    """
    text = query.get(name, "")
    if not text:
        return None
    if not text.lstrip("-").isdecimal():
        raise bad_request(f'invalid query parameter {name}: "{text}" is not a number')
    return int(text)
