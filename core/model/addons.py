"""Which add-ons a cluster gets."""

from __future__ import annotations

from core.model.declaration import Declaration

INGRESS_PORTS = (80, 443)


def wanted_addons(declaration: Declaration, cluster: str) -> frozenset[str]:
    """The names of a cluster's add-ons; by default, a port's host name brings the ingress controller."""
    [chosen] = (one.addons for one in declaration.clusters() if one.name == cluster)
    ports = (port for pod in declaration.pods(cluster) for one in pod.applications for port in one.ports)
    ingress = any(port.host for port in ports) if chosen.ingress is None else chosen.ingress
    return frozenset(name for name, wanted in (chosen.model_dump() | {"ingress": ingress}).items() if wanted)


def ingress_ports(declaration: Declaration, cluster: str) -> tuple[int, ...]:
    """The TCP ports of the gateways that the cluster's ingress controller needs."""
    return INGRESS_PORTS if "ingress" in wanted_addons(declaration, cluster) else ()
