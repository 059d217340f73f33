"""Services, endpoint slices and ingresses.

The columns are those of kubectl (kubernetes/pkg/printers/internalversion: printService, printEndpointSlice,
printIngress).
"""

from __future__ import annotations

from core.api.tables import Health
from core.kube.rows import EndpointPort, EndpointSliceRow, IngressRow, LoadBalancerStatus, ServicePort, ServiceRow
from core.kube.tables.columns import AGE, NAME, NAMESPACE, joined, label_list, text

_SHOWN = 3
"""Like kubectl, the table lists this many endpoints and counts the others."""


def service_health(row: ServiceRow) -> Health:
    """A load balancer without an address is still in progress; a listing's inspection looks at the endpoints."""
    return "busy" if row.spec.type == "LoadBalancer" and not _addresses(row.status) else "good"


def slice_health(row: EndpointSliceRow) -> Health:
    """Whether all, some or none of the endpoints are ready."""
    endpoints = row.endpoints or ()
    ready = sum(endpoint.conditions.ready is not False for endpoint in endpoints)
    if ready == len(endpoints):
        return "good" if endpoints else "warn"
    return "warn" if ready else "bad"


def ingress_health(row: IngressRow) -> Health:
    """Without an address, no ingress controller has processed it yet."""
    return "good" if _addresses(row.status) else "busy"


def external_address(row: ServiceRow) -> str:
    """The EXTERNAL-IP column of kubectl."""
    if row.spec.type == "ExternalName":
        return row.spec.external_name
    addresses = [*row.spec.external_ips, *_addresses(row.status)]
    return joined(addresses) or ("<pending>" if row.spec.type == "LoadBalancer" else "")


def port_text(port: ServicePort) -> str:
    """A port in the format of kubectl: "80/TCP", "80:30080/TCP"."""
    node = f":{port.node_port}" if port.node_port else ""
    return f"{port.port}{node}/{port.protocol}"


def hosts(row: IngressRow) -> str:
    """The HOSTS column of kubectl, "*" for all hosts."""
    return joined(rule.host or "*" for rule in row.spec.rules) or "*"


def _addresses(status: LoadBalancerStatus) -> list[str]:
    return [ingress.ip or ingress.hostname for ingress in status.load_balancer.ingress]


def _slice_port(port: EndpointPort) -> str:
    return "*" if port.port is None else str(port.port)


def _endpoints(row: EndpointSliceRow) -> str:
    addresses = [address for endpoint in row.endpoints or () for address in endpoint.addresses]
    suffix = f" + {len(addresses) - _SHOWN} more..." if len(addresses) > _SHOWN else ""
    return joined(addresses[:_SHOWN]) + suffix


SERVICE = (
    NAMESPACE,
    NAME,
    text("TYPE", lambda row: str(row.spec.type)),
    text("CLUSTER-IP", lambda row: str(row.spec.cluster_ip)),
    text("EXTERNAL-IP", external_address),
    text("PORT(S)", lambda row: joined(port_text(port) for port in row.spec.ports)),
    AGE,
    text("SELECTOR", lambda row: label_list(row.spec.selector), wide=True),
)

ENDPOINT_SLICE = (
    NAMESPACE,
    NAME,
    text("ADDRESSTYPE", lambda row: str(row.address_type)),
    text("PORTS", lambda row: joined(_slice_port(port) for port in row.ports or ())),
    text("ENDPOINTS", _endpoints),
    AGE,
)

INGRESS = (
    NAMESPACE,
    NAME,
    text("CLASS", lambda row: str(row.spec.ingress_class_name)),
    text("HOSTS", hosts),
    text("ADDRESS", lambda row: joined(_addresses(row.status))),
    text("PORTS", lambda row: "80, 443" if row.spec.tls else "80"),
    AGE,
)
