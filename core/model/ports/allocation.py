"""Allocates gateway ports to published ports. Pure and deterministic.

All services of a cluster share the ports of its gateways, separately for TCP and UDP.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from core.model.schema.container_port import ApplicationPort
from core.model.schema.declaration import Declaration
from core.model.schema.scope import Protocol, Scope

FIRST_FREE = 1025
LAST = 65535

RESERVED_TCP: dict[int, str] = {
    22: "SSH",
    179: "BGP (Calico)",
    2379: "etcd clients",
    2380: "etcd peers",
    6443: "Kubernetes API",
    9091: "Felix's metrics (Calico)",
    9098: "Typha's health (Calico)",
    9099: "Felix's health (Calico)",
    10248: "kubelet's health",
    10249: "kube-proxy's metrics",
    10250: "kubelet",
    10256: "kube-proxy's health",
    10257: "kube-controller-manager",
    10259: "kube-scheduler",
}
"""Ports that other programs than HAProxy use on a cluster's machines; no service is published on them."""

RESERVED_UDP: dict[int, str] = {
    22: "SSH's number, kept free for both",
    68: "DHCP client",
    4789: "VXLAN (Calico)",
    8285: "Flannel over UDP",
    8472: "VXLAN (Flannel)",
    51820: "WireGuard (Calico)",
}

RESERVED: dict[Protocol, dict[int, str]] = {Protocol.TCP: RESERVED_TCP, Protocol.UDP: RESERVED_UDP}

ACME_PORT = 10272
"""The port on which the control planes of a cluster with `acme` answer challenges.

Control planes that are also gateways therefore cannot publish it.
"""

WIREGUARD_PORT = 10273
"""The UDP port of a cluster with `wireguard`.

Packets from this port bypass the tunnel, so it lies below the ephemeral ports, from which VXLAN takes its source ports.
"""


class NoFreePort(ValueError):
    """All ports of the gateways are in use, or the one that was chosen."""


@dataclass(frozen=True, slots=True)
class AvailablePorts:
    """The available ports of a provider's gateways: from `lowest` on, without `taken` and `RESERVED`."""

    lowest: int = 1
    taken: frozenset[int] = frozenset()

    def has(self, port: int, protocol: Protocol) -> bool:
        """Whether a port may be allocated."""
        return self.lowest <= port <= LAST and port not in RESERVED[protocol] and port not in self.taken


ALL_PORTS = AvailablePorts()


@dataclass(frozen=True, slots=True)
class PortKey:
    """Identifies a published port in stored allocations, independent of its current scope."""

    component: str
    application: str
    container_port: int
    protocol: Protocol


def published_ports(declaration: Declaration, cluster: str) -> dict[PortKey, ApplicationPort]:
    """All ports of a cluster's pods except those of host scope, in the document's order. Each needs a gateway port."""
    return {
        PortKey(pod.name, application.name, port.port, port.protocol): port
        for pod in declaration.pods(cluster)
        for application in pod.applications
        for port in application.ports
        if port.scope is not Scope.HOST
    }


def allocate(
    requested: Iterable[PortKey],
    previous: Mapping[PortKey, int],
    available: AvailablePorts = ALL_PORTS,
    *,
    chosen: Mapping[PortKey, int] | None = None,
    inner: Collection[PortKey] = (),
) -> dict[PortKey, int]:
    """Allocate a port to each key: its `chosen` or previous one, else its container port, else the first free one.

    A previous port is kept unless it is unavailable or another key also had it. Ports of other keys are released.
    The `inner` keys are not served at the gateways, so they keep a number that another key chooses.

    Raises:
        NoFreePort: no port is left for a protocol, or a chosen one cannot be had.
    """
    keys, chosen = list(dict.fromkeys(requested)), chosen or {}
    outer = {key: previous[key] for key in keys if key in previous and key not in inner}
    for key, number in chosen.items():
        _check_choice(key, number, outer, chosen, available)
    allocated = _retain_previous(keys, previous, available, chosen, inner)
    in_use = {(port, key.protocol) for key, port in allocated.items()}
    own = {(key.component, key.application, key.container_port, key.protocol) for key in keys}
    spare = {protocol: _free_ports(protocol, in_use, available) for protocol in Protocol}
    for key in (key for key in keys if key not in allocated):
        # In one Service, a number cannot lead to one port and be another port's own.
        others = (
            port for port in spare[key.protocol] if (key.component, key.application, port, key.protocol) not in own
        )
        allocated[key] = _pick(key, in_use, others, available)
        in_use.add((allocated[key], key.protocol))
    return {key: allocated[key] for key in keys}


def _check_choice(
    key: PortKey, number: int, served: Mapping[PortKey, int], chosen: Mapping[PortKey, int], available: AvailablePorts
) -> None:
    """A port that is served keeps its number, or its visitors would get to another application."""
    requested = f"{key.component}/{key.application} cannot be published at {number}/{key.protocol}"
    # Only the simulator has a lowest port, and it serves lower ones of TCP to its own machines.
    if not (replace(available, lowest=1) if key.protocol is Protocol.TCP else available).has(number, key.protocol):
        raise NoFreePort(f"{requested}: the machines cannot offer it; choose another number")
    if served.get(key) == number:
        return
    for other in (each for each, port in served.items() if (port, each.protocol) == (number, key.protocol)):
        if not other.component:
            raise NoFreePort(f"{requested}: Service {other.application} has it; choose another number")
        if (other.component, other.application) != (key.component, key.application) or other not in chosen:
            holder = f"port {other.container_port} of {other.component}/{other.application}"
            raise NoFreePort(f"{requested}: {holder} has it; first deploy that one with another `published`")


def _retain_previous(
    keys: Iterable[PortKey],
    previous: Mapping[PortKey, int],
    available: AvailablePorts,
    chosen: Mapping[PortKey, int],
    inner: Collection[PortKey],
) -> dict[PortKey, int]:
    retained, in_use = dict(chosen), set[tuple[int, Protocol]]()
    choosers = {(port, key.protocol): (key.component, key.application) for key, port in chosen.items()}
    for key in (key for key in keys if key in previous and key not in chosen):
        port = previous[key]
        chooser = choosers.get((port, key.protocol))
        gives_way = chooser and (key not in inner or chooser == (key.component, key.application))
        if not gives_way and _is_usable(port, key.protocol, in_use, available):
            retained[key] = port
            in_use.add((port, key.protocol))
    return retained


def _pick(key: PortKey, in_use: set[tuple[int, Protocol]], spare: Iterator[int], available: AvailablePorts) -> int:
    if _is_usable(key.container_port, key.protocol, in_use, available):
        return key.container_port
    port = next(spare, None)
    if port is None:
        raise NoFreePort(
            f"no free {key.protocol} port is left on the gateways for port {key.container_port} of application"
            f" {key.application} in pod {key.component}: publish fewer ports"
        )
    return port


def _free_ports(protocol: Protocol, in_use: set[tuple[int, Protocol]], available: AvailablePorts) -> Iterator[int]:
    """Yield the usable ports from 1025 on. `in_use` may grow during the iteration."""
    return (port for port in range(FIRST_FREE, LAST + 1) if _is_usable(port, protocol, in_use, available))


def _is_usable(port: int, protocol: Protocol, in_use: set[tuple[int, Protocol]], available: AvailablePorts) -> bool:
    return available.has(port, protocol) and (port, protocol) not in in_use
