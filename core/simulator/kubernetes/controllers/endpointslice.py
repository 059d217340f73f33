"""EndpointSlices: the endpoints of every Service with a selector, at most a hundred per slice.

Rules: k8s.io/endpointslice (reconciler.go, utils.go).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.backends import Ports, ServiceBackend, backends, by_ports, host_name, target
from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Update
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    labels_of,
    new_object,
    owner_reference,
    safe_hash,
    uid_of,
)

RESOURCE = "endpointslices.discovery.k8s.io"
SERVICE = "kubernetes.io/service-name"
MANAGED_BY = "endpointslice.kubernetes.io/managed-by"
MANAGER = "endpointslice-controller.k8s.io"

_MAX_ENDPOINTS = 100


def reconcile(service: Object, slices: Sequence[Object], pods: Sequence[PodRow], now: float) -> Iterator[Change]:
    """`slices` are the slices that the Service owns, `pods` are the pods that it selects."""
    if is_terminating(service) or not service["spec"].get("selector"):
        return
    desired = [*_build_contents(service, pods)]
    managed = [existing for existing in sorted(slices, key=_sort_key) if labels_of(existing).get(MANAGED_BY) == MANAGER]
    for number, content in enumerate(desired):
        if number >= len(managed):
            yield Create(RESOURCE, _build_slice(service, content, f"{now}/{number}"))
        elif any(managed[number].get(part) != value for part, value in content.items()):
            yield Update(RESOURCE, managed[number] | content)
    for surplus in managed[len(desired) :]:
        yield Delete(RESOURCE, key_of(surplus), uid_of(surplus))


def _sort_key(endpoint_slice: Object) -> tuple[str, str]:
    return str(endpoint_slice["metadata"].get("creationTimestamp")), endpoint_slice["metadata"]["name"]


def _build_contents(service: Object, pods: Sequence[PodRow]) -> Iterator[Object]:
    """The content of each slice; a single empty slice if there are no endpoints."""
    groups = by_ports(backends(service, pods))
    for ports, group in groups.items():
        for start in range(0, len(group), _MAX_ENDPOINTS):
            yield _build_content(service, ports, group[start : start + _MAX_ENDPOINTS])
    if not groups:
        yield {"endpoints": [], "ports": []}


def _build_content(service: Object, ports: Ports, group: Sequence[ServiceBackend]) -> Object:
    port_specs = [{"name": name, "port": number, "protocol": protocol} for name, number, protocol in ports]
    return {"endpoints": [_build_endpoint(service, backend) for backend in group], "ports": port_specs}


def _build_endpoint(service: Object, backend: ServiceBackend) -> Object:
    pod = backend.pod
    conditions = {"ready": backend.ready, "serving": backend.ready or pod.ready, "terminating": pod.terminating}
    return {
        "addresses": [pod.status.pod_ip],
        "conditions": conditions,
        "nodeName": pod.node,
        "targetRef": target(backend),
        **host_name(service, backend),
    }


def _build_slice(service: Object, content: Object, salt: str) -> Object:
    name = service["metadata"]["name"]
    headless = {"service.kubernetes.io/headless": ""} if service["spec"].get("clusterIP") == "None" else {}
    metadata = {
        "name": f"{name}-{safe_hash(f'{uid_of(service)}/{salt}', 5)}",
        "generateName": f"{name}-",
        "namespace": service["metadata"]["namespace"],
        "labels": {**labels_of(service), SERVICE: name, MANAGED_BY: MANAGER, **headless},
        "ownerReferences": [owner_reference("services", service)],
    }
    return new_object(RESOURCE, metadata, addressType="IPv4", **content)
