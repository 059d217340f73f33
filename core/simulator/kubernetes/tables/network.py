"""Columns for Services, endpoints, ingresses and network policies.

Source: k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from core.simulator.kubernetes.tables.column import (
    AGE,
    NAME,
    NONE,
    UNSET,
    TableColumn,
    at,
    joined,
    labels,
    selector,
)
from core.simulator.kubernetes.unstructured import Object

_MAX_SHOWN = 3


def _external(service: Object) -> str:
    spec = service.get("spec", {})
    extra = list(spec.get("externalIPs") or ())
    match spec.get("type"):
        case "ExternalName":
            return str(spec.get("externalName", ""))
        case "LoadBalancer":
            ingress = service.get("status", {}).get("loadBalancer", {}).get("ingress") or ()
            addresses = [entry.get("ip") or entry.get("hostname") for entry in ingress]
            return joined([*addresses, *extra]) if addresses or extra else "<pending>"
    return joined(extra)


def _ports(service: Object) -> str:
    return joined(
        f"{port['port']}{':' + str(port['nodePort']) if port.get('nodePort') else ''}/{port.get('protocol', 'TCP')}"
        for port in service.get("spec", {}).get("ports") or ()
    )


def _endpoints(obj: Object) -> str:
    endpoints = [
        f"{address['ip']}:{port['port']}"
        for subset in obj.get("subsets") or ()
        for port in subset.get("ports") or ()
        for address in subset.get("addresses") or ()
    ]
    return joined(endpoints, _MAX_SHOWN)


def _slice_ports(obj: Object) -> str:
    ports = [str(port["port"]) if port.get("port") else "*" for port in obj.get("ports") or ()]
    return joined(ports, _MAX_SHOWN) if ports else UNSET


def _slice_endpoints(obj: Object) -> str:
    addresses = [address for endpoint in obj.get("endpoints") or () for address in endpoint.get("addresses") or ()]
    return joined(addresses, _MAX_SHOWN) if addresses else UNSET


def _hosts(ingress: Object) -> str:
    hosts = [rule["host"] for rule in ingress.get("spec", {}).get("rules") or () if rule.get("host")]
    return joined(hosts, _MAX_SHOWN) if hosts else "*"


def _ingress_address(ingress: Object) -> str:
    entries = ingress.get("status", {}).get("loadBalancer", {}).get("ingress") or ()
    return ",".join(entry.get("ip") or entry.get("hostname", "") for entry in entries)


SERVICE = (
    NAME,
    TableColumn("Type", at("spec.type")),
    TableColumn("Cluster-IP", at("spec.clusterIP", NONE)),
    TableColumn("External-IP", _external),
    TableColumn("Port(s)", _ports),
    AGE,
    TableColumn("Selector", lambda obj: labels(obj.get("spec", {}).get("selector")), priority=1),
)
ENDPOINTS = (NAME, TableColumn("Endpoints", _endpoints), AGE)
ENDPOINT_SLICE = (
    NAME,
    TableColumn("AddressType", at("addressType")),
    TableColumn("Ports", _slice_ports),
    TableColumn("Endpoints", _slice_endpoints),
    AGE,
)
INGRESS = (
    NAME,
    TableColumn("Class", at("spec.ingressClassName", NONE)),
    TableColumn("Hosts", _hosts),
    TableColumn("Address", _ingress_address),
    TableColumn("Ports", lambda obj: "80, 443" if obj.get("spec", {}).get("tls") else "80"),
    AGE,
)
INGRESS_CLASS = (
    NAME,
    TableColumn("Controller", at("spec.controller")),
    TableColumn("Parameters", at("spec.parameters.name", NONE)),
    AGE,
)
NETWORK_POLICY = (
    NAME,
    TableColumn("Pod-Selector", lambda obj: selector(obj.get("spec", {}).get("podSelector"))),
    AGE,
)
