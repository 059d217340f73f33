"""Endpoints: the older API for the content of EndpointSlices.

Rules: kubernetes/pkg/controller/endpoint/endpoints_controller.go.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.backends import Ports, ServiceBackend, backends, by_ports, host_name, target
from core.simulator.kubernetes.controllers.changes import Change, Create, Update
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import Object, is_terminating, key_of, labels_of, new_object

_MANAGED = {"endpoints.kubernetes.io/managed-by": "endpoint-controller"}


def reconcile(service: Object, existing: Object | None, pods: Sequence[PodRow]) -> Iterator[Change]:
    """`existing` is the Endpoints object of the same name, `pods` are the pods that the Service selects."""
    if is_terminating(service) or not service["spec"].get("selector"):
        return
    groups = by_ports([backend for backend in backends(service, pods) if not backend.pod.terminating])
    subsets = [_build_subset(service, ports, group) for ports, group in groups.items()]
    if existing is None:
        namespace, name = key_of(service)
        metadata = {"name": name, "namespace": namespace, "labels": {**labels_of(service), **_MANAGED}}
        yield Create("endpoints", new_object("endpoints", metadata, subsets=subsets))
    elif existing.get("subsets", []) != subsets:
        yield Update("endpoints", existing | {"subsets": subsets})


def _build_subset(service: Object, ports: Ports, group: Sequence[ServiceBackend]) -> Object:
    port_specs = [{"name": name, "port": number, "protocol": protocol} for name, number, protocol in ports]
    parts = {
        "addresses": [_build_address(service, backend) for backend in group if backend.ready],
        "notReadyAddresses": [_build_address(service, backend) for backend in group if not backend.ready],
        "ports": [{key: value for key, value in port.items() if value} for port in port_specs],
    }
    return {name: part for name, part in parts.items() if part}


def _build_address(service: Object, backend: ServiceBackend) -> Object:
    pod = backend.pod
    return {"ip": pod.status.pod_ip, "nodeName": pod.node, "targetRef": target(backend), **host_name(service, backend)}
