"""The scope and the protocol of ports."""

from __future__ import annotations

from enum import Enum
from functools import total_ordering


@total_ordering
class Scope(Enum):
    """The scope in which a port is visible, from narrow to wide; each scope includes the narrower ones.

    `host` is the same pod or Docker host, `internal` the same cluster, `cloud` the machines' network, and `public`
    everything that can reach a gateway's public address.
    """

    HOST = "host"
    INTERNAL = "internal"
    CLOUD = "cloud"
    PUBLIC = "public"

    width: int
    """The position in the order, 0 for the narrowest."""

    def __init__(self, _: str) -> None:
        self.width = len(type(self).__members__)

    def includes(self, other: Scope) -> bool:
        """Whether this scope is equal to or wider than the other."""
        return other <= self

    def __lt__(self, other: object) -> bool:
        if not isinstance(other, Scope):
            return NotImplemented
        return self.width < other.width

    def __hash__(self) -> int:
        return hash(self.value)

    def __str__(self) -> str:
        return str(self.value)


class Protocol(Enum):
    """A transport protocol."""

    TCP = "TCP"
    UDP = "UDP"

    def __str__(self) -> str:
        return self.value
