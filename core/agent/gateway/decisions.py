"""Which Service gets which port of this gateway, and where its connections go; no I/O."""

from __future__ import annotations

import json
import re
import socket
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import lru_cache

from core.agent.common.records import JSON
from core.agent.gateway.objects import Options, Service, Slice

REMEMBERED = 4096
"""For so many ports, the results of a pass are kept for the next one, in which few of them change."""


@dataclass(frozen=True)
class Publication:
    """One port of one Service on this gateway: `state` is "served", "clash", "invalid", "reserved", "no endpoints".

    With `ipv6`, clients of that family are served too; the pods are always reached over IPv4.
    """

    namespace: str
    name: str
    port: int
    protocol: str
    targets: tuple[tuple[str, int], ...] = ()
    state: str = "served"
    message: str = ""
    options: Options = Options()  # noqa: RUF009 (it is frozen)
    ipv6: bool = False

    @property
    def has_port(self) -> bool:
        """Whether the port is this Service's, with or without pods behind it."""
        return self.state in ("served", "no endpoints")

    @property
    def label(self) -> str:
        return f"{self.namespace}_{self.name}_{self.port}"


def requested_ports(service: Service, balancing: bool, open_ports: Collection[str]) -> list[tuple[int, str]]:
    """Which (port, protocol) the Service wants published; `balancing` is whether gateways serve load balancers.

    The `open_ports`, such as "80/TCP", are for the namespace default alone: elsewhere, 443 is that of webhooks.
    Raises ValueError where the annotation cannot be read.
    """
    if service.publish is not None:
        return parse_publish(service.publish)
    ports = [(number, protocol) for _, number, protocol in service.ports]
    if balancing and service.load_balancer and not service.served_by_others:
        return ports
    is_eligible = service.namespace == "default" and service.name != "kubernetes" and service.balanced
    return [(number, protocol) for number, protocol in ports if is_eligible and f"{number}/{protocol}" in open_ports]


def _rank(service: Service) -> tuple[bool, str, str, str]:
    """The oldest first; but a load balancer that waits for its address takes no port from what is published."""
    waiting = service.publish is None and service.load_balancer and not service.ingress
    return waiting, service.created, service.namespace, service.name


def parse_publish(text: str) -> list[tuple[int, str]]:
    """Read `80/TCP,53/UDP`, the same as a JSON list of strings, or `none`."""
    listed = json.loads(text) if text.lstrip().startswith("[") else text.split(",")
    words = [str(word).strip() for word in listed]
    return [_parse_port(word) for word in words if word not in ("", "none")]


def _parse_port(word: str) -> tuple[int, str]:
    entries = re.fullmatch(r"(\d{1,5})(?:/(TCP|UDP))?", word.upper())
    if not entries or not 0 < int(entries[1]) < 65536:
        raise ValueError(f"{word!r} is not a port like 80/TCP or 53/UDP")
    return int(entries[1]), entries[2] or "TCP"


def targets(service: Service, port: int, protocol: str, slices: Iterable[Slice]) -> tuple[tuple[str, int], ...]:
    """Endpoints behind a Service's port, sorted by address; ports are matched by name, as EndpointSlices do.

    Where none is ready, those that end and still answer serve on, as with kube-proxy (pkg/proxy/topology.go,
    CategorizeEndpoints).
    """
    names = {name for name, number, kind in service.ports if (number, kind) == (port, protocol)}
    matching = [
        (piece, number) for piece in slices for name, number, kind in piece.ports if name in names and kind == protocol
    ]
    ready = {(address, number) for piece, number in matching for address in piece.addresses}
    addresses = ready or {(address, number) for piece, number in matching for address in piece.ending}
    return tuple(sorted(addresses, key=lambda target: (socket.inet_aton(target[0]), target[1])))


class Ports:
    """The ports of this machine: those it needs itself, and who has which of the others.

    A node port is translated by kube-proxy before HAProxy sees the packet: `opened` says whose it is.
    """

    def __init__(self, reserved: Collection[str], taken: Collection[int], opened: dict[tuple[int, str], str]) -> None:
        self.reserved, self.taken, self.opened = reserved, taken, opened
        self.owners: dict[tuple[int, str], str] = {}

    def refusal(self, port: int, protocol: str, owner: str) -> tuple[str, str]:
        """Give the port to `owner`, or tell (state, message) why not; the first who asks has it from then on."""
        text = f"{port}/{protocol}"
        if str(port) in self.reserved or text in self.reserved:
            return "reserved", f"{text} is used by the gateway itself"
        if protocol == "TCP" and port in self.taken:
            return "reserved", f"another program on this machine listens on {text}"
        if self.opened.get((port, protocol), owner) != owner:
            return "clash", f"{text} is the node port of {self.opened[port, protocol]}"
        first = self.owners.setdefault((port, protocol), owner)
        return ("", "") if first == owner else ("clash", f"{text} is already published for {first}")


def publications(
    services: Iterable[Service],
    slices: Iterable[Slice],
    reserved: Collection[str],
    taken: Collection[int],
    balancing: bool = False,
    *,
    open_ports: Collection[str] = (),
) -> list[Publication]:
    """Decide what this gateway serves; of Services that want the same port the oldest has it.

    `taken` are TCP ports on which another program of this machine listens.
    """
    pieces: dict[tuple[str, str], list[Slice]] = {}
    for piece in slices:
        pieces.setdefault((piece.namespace, piece.service), []).append(piece)
    services = sorted(services, key=_rank)
    opened = {port: f"{service.namespace}/{service.name}" for service in services for port in service.node_ports}
    ports = Ports(reserved, taken, opened)
    decided: list[Publication] = []
    for service in services:
        mine = pieces.get((service.namespace, service.name), [])
        decided += (
            _decide(requested, service, mine, ports) for requested in _requested_by(service, balancing, open_ports)
        )
    return sorted(decided, key=lambda p: (p.port, p.protocol, p.namespace, p.name))


def _requested_by(service: Service, balancing: bool, open_ports: Collection[str]) -> Iterator[Publication]:
    annotation = "publish"
    try:
        wanted = sorted(set(requested_ports(service, balancing, open_ports)))
        annotation = "ipv6"
        dual = _dual_stack(service, wanted)
    except ValueError as error:
        message = f"annotation gondolier.io/{annotation}: {error}"
        yield Publication(service.namespace, service.name, 0, "", state="invalid", message=message)
        return
    for port, protocol in wanted:
        yield Publication(
            service.namespace, service.name, port, protocol, options=service.options, ipv6=(port, protocol) in dual
        )


def _dual_stack(service: Service, wanted: Collection[tuple[int, str]]) -> set[tuple[int, str]]:
    """The ports that are served over IPv6 too. nftables cannot translate UDP from one family to the other."""
    if not wanted or not (service.options.sources is None or service.options.sources6):
        return set()
    return {port for port in (wanted if service.ipv6 is None else parse_publish(service.ipv6)) if port[1] == "TCP"}


def _decide(requested: Publication, service: Service, slices: list[Slice], ports: Ports) -> Publication:
    port, protocol = requested.port, requested.protocol
    if requested.state == "invalid":
        return requested
    if not any((number, kind) == (port, protocol) for _, number, kind in service.ports):
        return replace(requested, state="invalid", message=f"the Service has no port {port}/{protocol}")
    if protocol not in ("TCP", "UDP"):
        return replace(requested, state="invalid", message=f"gateways cannot publish {protocol}")
    if requested.options.problem:
        return replace(requested, state="invalid", message=requested.options.problem)
    state, message = ports.refusal(port, protocol, f"{requested.namespace}/{requested.name}")
    if state:
        return replace(requested, state=state, message=message)
    return _with_targets(requested, service, tuple(slices))


@lru_cache(maxsize=REMEMBERED)
def _with_targets(requested: Publication, service: Service, slices: tuple[Slice, ...]) -> Publication:
    ready = targets(service, requested.port, requested.protocol, slices)
    if not ready:
        return replace(requested, state="no endpoints", message="no pod behind the Service is ready")
    return replace(requested, targets=ready)


def status_row(entry: Publication) -> JSON:
    fields = ("namespace", "name", "port", "protocol", "state", "message")
    return {name: getattr(entry, name) for name in fields} | {"endpoints": len(entry.targets)}
