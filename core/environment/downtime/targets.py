"""A published port at one machine, and what came back on it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from core.agent.common.probe import Request
from core.environment.http_checks.route import Route


class PublishedPort(NamedTuple):
    """The identity of a published port across documents: its application, and its host name or number."""

    application: str
    place: str


@dataclass(frozen=True, slots=True)
class Target:
    """A port at one gateway or Docker host, with the request that this `machine` sends to itself.

    `outside` is the request from this computer, None if its address may be another machine's here. A `shared`
    address passes to another gateway when this one is away.
    """

    port: PublishedPort
    machine: str
    inside: Request
    outside: Request | None
    route: Route = field(compare=False)
    shared: bool = field(default=False, compare=False)

    @property
    def ends_at_gateway(self) -> bool:
        """Whether its request is a knock that HAProxy answers, which it does for pods that have just gone, too."""
        return not self.route.is_http and self.route.container is None


@dataclass(frozen=True, slots=True)
class Reply:
    """The answer to one request, or the error in its place; `no_ssh` if that is about the machine that asks."""

    served: bool
    text: str = ""
    seconds: float = 0.0
    no_ssh: bool = False


def port_of(route: Route) -> PublishedPort:
    return PublishedPort(route.name, route.host + route.prefix or f"port {route.port}")


def port_names(ports: Iterable[PublishedPort]) -> dict[PublishedPort, str]:
    """What ports are called: by their application alone, if it has no other."""
    distinct = dict.fromkeys(ports)
    counts = Counter(port.application for port in distinct)
    return {port: port.application + (f" ({port.place})" if counts[port.application] > 1 else "") for port in distinct}
