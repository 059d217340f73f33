"""What the API has, as far as it matters to a gateway."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from core.agent.common.records import JSON

OURS = "gondolier.io/"
PROXY_PROTOCOL = f"{OURS}proxy-protocol"
CLASS = f"{OURS}gateway"
GATEWAYS_PATH = "/api/v1/namespaces/kube-system/configmaps"
GATEWAYS_NAME = "gondolier-gateways"

_RANGES = "service.beta.kubernetes.io/load-balancer-source-ranges"


@dataclass(frozen=True)
class Options:
    """How a Service wants its connections treated.

    `sources` are the IPv4 networks that may connect, None for everybody; `sources6` are those of IPv6 beside them.
    `affinity` is how many seconds a client stays with its pod. With a `problem`, they could not be read.
    """

    sources: tuple[str, ...] | None = None
    affinity: int = 0
    proxy_protocol: str = ""
    problem: str = ""
    sources6: tuple[str, ...] = ()


@dataclass(frozen=True)
class Service:
    """A Service: `ports` are (name, number, protocol), `publish` our annotation, None where there is none.

    `node_ports` are (number, protocol) that kube-proxy opens for it on every machine. A `load_balancer` asks the
    gateways for an address, a `local` one for its clients' addresses as well; a `classed` one names its controller.
    `ingress` and `conditions` are its status. `ipv6` lists the ports that are served over IPv6 too, None for all.
    """

    namespace: str
    name: str
    created: str
    balanced: bool
    publish: str | None
    ports: tuple[tuple[str, int, str], ...]
    node_ports: tuple[tuple[int, str], ...] = ()
    options: Options = Options()
    load_balancer: bool = False
    classed: bool = False
    local: bool = False
    ingress: tuple[JSON, ...] = field(default=(), hash=False)
    conditions: tuple[JSON, ...] = field(default=(), hash=False)
    ipv6: str | None = None
    uid: str = ""
    version: str = field(default="", compare=False)

    @property
    def verdicts(self) -> dict[str, JSON]:
        """The condition that each gateway has written, by its node's name."""
        return {each["type"].removeprefix(OURS): each for each in self.conditions if each["type"].startswith(OURS)}

    @property
    def served_by_others(self) -> bool:
        """Whether another controller has given it an address; a host name can have no `ipMode`."""
        return any(not self.verdicts or ("ip" in entry and entry.get("ipMode") != "Proxy") for entry in self.ingress)

    def __str__(self) -> str:
        return f"service {self.namespace}/{self.name}"


@dataclass(frozen=True)
class Slice:
    """An EndpointSlice's ready addresses; `ports` are (name, number, protocol).

    `ending` are the addresses of pods that are being deleted and still answer.
    """

    namespace: str
    service: str
    addresses: tuple[str, ...]
    ports: tuple[tuple[str, int, str], ...]
    ending: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"endpoints of {self.namespace}/{self.service}"


@dataclass(frozen=True)
class Gateways:
    """The address at which each gateway serves load balancers, by its node's name.

    Unless they are the `default`, another controller serves the load balancers that name no class.
    """

    addresses: dict[str, str]
    default: bool = True

    def view(self, services: Iterable[Service]) -> list[Service]:
        """The Services, of which only those that the gateways serve count as load balancers."""
        return [each if self.default or each.classed else replace(each, load_balancer=False) for each in services]

    def __str__(self) -> str:
        return "the gateways' addresses"


def gateways_of(item: JSON) -> Gateways:
    """Read the ConfigMap that deployments write."""
    data = item.get("data") or {}
    return Gateways(dict(json.loads(data.get("addresses", "{}"))), data.get("default") != "false")


def service_of(item: JSON) -> Service:
    """Keep what we need of a Service as the API sends it."""
    meta, spec = item["metadata"], item.get("spec", {})
    listed = spec.get("ports") or ()
    ports = ((p.get("name") or "", int(p["port"]), p.get("protocol", "TCP")) for p in listed)
    opened = ((int(p["nodePort"]), p.get("protocol", "TCP")) for p in listed if p.get("nodePort"))
    annotations, status = meta.get("annotations") or {}, item.get("status") or {}
    return Service(
        namespace=meta["namespace"],
        name=meta["name"],
        created=meta.get("creationTimestamp") or "",
        balanced=spec.get("type") != "ExternalName" and spec.get("clusterIP") != "None",
        publish=annotations.get(f"{OURS}publish"),
        ports=tuple(ports),
        node_ports=tuple(opened),
        options=_options(spec, annotations),
        load_balancer=spec.get("type") == "LoadBalancer" and spec.get("loadBalancerClass", CLASS) == CLASS,
        classed="loadBalancerClass" in spec,
        local=spec.get("externalTrafficPolicy") == "Local",
        ingress=tuple((status.get("loadBalancer") or {}).get("ingress") or ()),
        conditions=tuple(status.get("conditions") or ()),
        # Only a deployment knows which ports of a document's Service are public: until it says so, none is.
        ipv6=annotations.get(f"{OURS}ipv6", "none" if f"{OURS}application" in (meta.get("labels") or ()) else None),
        uid=meta.get("uid", ""),
        version=meta.get("resourceVersion", ""),
    )


def _options(spec: JSON, annotations: JSON) -> Options:
    protocol = annotations.get(PROXY_PROTOCOL, "")
    if protocol not in ("", "v1", "v2"):
        return Options(problem=f"annotation {PROXY_PROTOCOL}: {protocol[:40]!r} is neither v1 nor v2")
    try:
        sources, sources6 = _sources(spec.get("loadBalancerSourceRanges") or annotations.get(_RANGES, "").split(","))
    except ValueError as error:
        return Options(problem=f"loadBalancerSourceRanges: {str(error)[:200]}")
    seconds = spec.get("sessionAffinityConfig", {}).get("clientIP", {}).get("timeoutSeconds", 10800)
    affinity = int(seconds) if spec.get("sessionAffinity") == "ClientIP" else 0
    return Options(sources, affinity, protocol, sources6=sources6)


def _sources(ranges: Iterable[str]) -> tuple[tuple[str, ...] | None, tuple[str, ...]]:
    """Those of IPv4 and of IPv6, without overlaps, which nftables refuses. A range admits only its own family."""
    networks = [ipaddress.ip_network(text.strip(), strict=False) for text in ranges if text.strip()]
    if any("%" in str(network) for network in networks):
        raise ValueError("a network must not name an interface")
    old = ipaddress.collapse_addresses(each for each in networks if isinstance(each, ipaddress.IPv4Network))
    new = ipaddress.collapse_addresses(each for each in networks if isinstance(each, ipaddress.IPv6Network))
    return tuple(map(str, old)) if networks else None, tuple(map(str, new))


def slice_of(item: JSON) -> Slice:
    """Keep what we need of an EndpointSlice."""
    meta = item["metadata"]
    endpoints = item.get("endpoints") or () if item.get("addressType") == "IPv4" else ()
    ready, ending = (_addresses(endpoints, wanted) for wanted in (_is_ready, _is_ending))
    ports = (
        (p.get("name") or "", int(p["port"]), p.get("protocol", "TCP"))
        for p in item.get("ports") or ()
        if 0 < (p.get("port") or 0) < 65536
    )
    service = (meta.get("labels") or {}).get("kubernetes.io/service-name", "")
    return Slice(meta["namespace"], service, ready, tuple(sorted(ports)), ending)


def _addresses(endpoints: Iterable[JSON], wanted: Callable[[JSON], bool]) -> tuple[str, ...]:
    addresses = {end["addresses"][0] for end in endpoints if wanted(end.get("conditions") or {})}
    return tuple(sorted(filter(_is_address, addresses)))


def _is_address(text: str) -> bool:
    """Addresses become parts of commands for HAProxy, and the API accepted ambiguous ones before 1.36."""
    try:
        ipaddress.IPv4Address(text)
    except ValueError:
        return False
    return True


def _is_ready(conditions: JSON) -> bool:
    """An unknown readiness counts as ready, as the API defines it."""
    return conditions.get("ready") is not False


def _is_ending(conditions: JSON) -> bool:
    return not _is_ready(conditions) and conditions.get("serving") is not False and bool(conditions.get("terminating"))
