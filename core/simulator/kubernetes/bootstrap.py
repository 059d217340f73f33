"""The objects that every cluster has from its first start: namespaces, roles, priorities, and the API's Service."""

from __future__ import annotations

from core.simulator.kubernetes.auth import default_roles
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.pod_defaults import PRIORITIES
from core.simulator.kubernetes.unstructured import Object

_NAMESPACES = ("default", "kube-system", "kube-public", "kube-node-lease")
_RBAC = "rbac.authorization.k8s.io"
_SERVICE = ("default", "kubernetes")
_SLICES = "endpointslices.discovery.k8s.io"


def bootstrap(objects: Objects, service_address: str) -> None:
    """Create missing objects; existing ones are unchanged, as when a real API server restarts."""
    for name in _NAMESPACES:
        _ensure(objects, "namespaces", {"metadata": {"name": name}})
        ensure_account(objects, name)
    for role in default_roles.roles():
        _ensure(objects, f"clusterroles.{_RBAC}", role)
    for binding in default_roles.bindings():
        _ensure(objects, f"clusterrolebindings.{_RBAC}", binding)
    for name, value in PRIORITIES.items():
        _ensure(objects, "priorityclasses.scheduling.k8s.io", {"metadata": {"name": name}, "value": value})
    _ensure(objects, "services", _api_service(service_address))


def ensure_account(objects: Objects, namespace: str) -> None:
    """Create the default service account of a namespace."""
    _ensure(objects, "serviceaccounts", {"metadata": {"name": "default", "namespace": namespace}})


def add_endpoint(objects: Objects, address: str, port: int) -> None:
    """Add this API server to the endpoints of the Service `kubernetes`."""
    addresses = _endpoint_addresses(objects) | {address}
    _publish(objects, sorted(addresses), port)


def remove_endpoint(objects: Objects, address: str, port: int) -> None:
    """Remove this API server from the endpoints of the Service `kubernetes`."""
    _publish(objects, sorted(_endpoint_addresses(objects) - {address}), port)


def _endpoint_addresses(objects: Objects) -> set[str]:
    live = objects.get("endpoints", *_SERVICE) or {}
    return {address["ip"] for subset in live.get("subsets") or () for address in subset.get("addresses") or ()}


def _publish(objects: Objects, addresses: list[str], port: int) -> None:
    ports = [{"name": "https", "port": port, "protocol": "TCP"}]
    subsets = [{"addresses": [{"ip": address} for address in addresses], "ports": ports}] if addresses else []
    _replace(
        objects,
        "endpoints",
        _kubernetes_service_metadata({"endpointslice.kubernetes.io/skip-mirror": "true"}) | {"subsets": subsets},
    )
    endpoints = [{"addresses": [address], "conditions": {"ready": True}} for address in addresses]
    slice_metadata = _kubernetes_service_metadata({"kubernetes.io/service-name": "kubernetes"})
    _replace(objects, _SLICES, slice_metadata | {"addressType": "IPv4", "endpoints": endpoints, "ports": ports})


def _kubernetes_service_metadata(labels: dict[str, str]) -> Object:
    namespace, name = _SERVICE
    return {"metadata": {"name": name, "namespace": namespace, "labels": labels}}


def _api_service(address: str) -> Object:
    ports = [{"name": "https", "port": 443, "protocol": "TCP", "targetPort": 6443}]
    spec = {"clusterIP": address, "clusterIPs": [address], "ports": ports}
    return _kubernetes_service_metadata({"component": "apiserver", "provider": "kubernetes"}) | {"spec": spec}


def _ensure(objects: Objects, resource: str, obj: Object) -> None:
    metadata = obj["metadata"]
    if objects.raw(resource, metadata.get("namespace", ""), metadata["name"]) is None:
        objects.create(resource, obj)


def _replace(objects: Objects, resource: str, obj: Object) -> None:
    metadata = obj["metadata"]
    if objects.raw(resource, metadata["namespace"], metadata["name"]) is None:
        objects.create(resource, obj)
    else:
        objects.update(resource, obj, expected="")
