"""Who reaches the ports of a cluster or Docker host, past whatever filters in front of them."""

from __future__ import annotations

from dataclasses import dataclass, replace

from core.model.checks.addons import ingress_ports
from core.model.ports.opening import ANYWHERE, NETWORK, OWN_MACHINES, Sources, common_sources, sources_of
from core.model.schema.container_port import ApplicationPort
from core.model.schema.declaration import Declaration
from core.model.schema.duties import EVERYBODY, Firewall
from core.model.schema.scope import Scope

_NODE_PORTS = range(30000, 32768)


@dataclass(frozen=True, slots=True)
class Audience:
    """The sources of `public` and `cloud` ports in `place`, and of `other` ones, such as node ports and host ports.

    `admitted` are the gateways' ports, by number and protocol, that are public whichever Service has them.
    `has_gateways` is false in a cluster of others; `is_balancing` if gateways serve load balancers without a class.
    All these sources are those that pass the provider; the methods apply the machines' `firewall`, too.
    """

    place: str
    public: Sources
    cloud: Sources
    other: Sources
    admitted: frozenset[tuple[int, str]] = frozenset()
    has_gateways: bool = False
    is_balancing: bool = False
    firewall: Firewall | None = None
    open_ports: tuple[str, ...] = ()

    def of_port(self, port: ApplicationPort, number: int) -> Sources:
        """Who reaches a port of the document from outside, if it is published with this number."""
        if port.scope is Scope.CLOUD and self.firewall:
            admitted = self.firewall.cloud_sources(limited_by_provider=self.cloud != (ANYWHERE,))
            return self._past_firewall(self.cloud, number, str(port.protocol), admitted)
        sources = {Scope.PUBLIC: self.public, Scope.CLOUD: self.cloud}.get(port.scope, ())
        return self._past_firewall(sources, number, str(port.protocol), EVERYBODY)

    def at_gateways(self, port: int, protocol: str) -> Sources:
        """Who reaches a port that the gateways publish for a Service of a manifest, chart or add-on."""
        if (port, protocol) in self.admitted:
            return self._past_firewall(self.public, port, protocol, EVERYBODY)
        return self.at_nodes(port, protocol)

    def at_ingress(self, port: int) -> Sources:
        """Who reaches a port of the ingress controller."""
        return self._past_firewall(self.public, port, "TCP", EVERYBODY)

    def at_nodes(self, port: int | None, protocol: str) -> Sources:
        """Who reaches any other port; without a number, one that the cluster chooses."""
        named = (entry.port for entry in self.firewall.ports) if self.firewall else ()
        numbers = [port] if port else [_NODE_PORTS[0], *(number for number in named if number in _NODE_PORTS)]
        passing = (self._past_firewall(self.other, number, protocol, None) for number in numbers)
        return sources_of(source for sources in passing for source in sources)

    def _past_firewall(self, sources: Sources, port: int, protocol: str, usual: Sources | None) -> Sources:
        """Those that the firewall admits; unless it names the port, the `usual` ones, and with None nobody."""
        if self.firewall is None or not sources:
            return sources
        admitted = entry.sources if (entry := self.firewall.entry_for(port, protocol)) else usual
        return () if admitted is None else admitted_sources(sources, admitted)


def admitted_sources(sources: Sources, networks: Sources) -> Sources:
    """Those of the sources that pass a firewall which admits these networks, and the environment's machines."""
    admitted = sources_of(networks)
    return sources if ANYWHERE in admitted else (OWN_MACHINES, *common_sources(sources, admitted))


def audience_of(declaration: Declaration, place: str) -> Audience:
    """The audience of the cluster or Docker host with this name."""
    provider = declaration.provider
    is_filtered = provider.public_networks is not None
    public = sources_of((NETWORK, *provider.public_networks)) if provider.public_networks else (ANYWHERE,)
    cloud, other = (NETWORK if provider.LIMITS_CLOUD_SCOPE else ANYWHERE,), () if is_filtered else (ANYWHERE,)
    cluster = next((cluster for cluster in declaration.clusters() if cluster.name == place), None)
    if cluster is None:
        return Audience(place, public, cloud, other, firewall=declaration.firewall)
    admitted = {(entry.port, str(entry.protocol)) for entry in cluster.gateways.open_ports}
    admitted |= {(port, "TCP") for port in ingress_ports(declaration, place)}
    is_balancing = cluster.gateways.load_balancers and not cluster.addons.octavia
    audience = Audience(place, public, cloud, other, frozenset(admitted), firewall=declaration.firewall)
    return replace(audience, has_gateways=True, is_balancing=is_balancing, open_ports=cluster.gateways.open_port_names)
