"""The routes of a cluster's machines: to pods and to Services."""

from __future__ import annotations

import random
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

import msgspec

from core.model.databases import program_of
from core.simulator.applications import Application, datagram, handler
from core.simulator.kubernetes.ingresses import CONTROLLER
from core.simulator.kubernetes.kubelet.listeners import ListeningPod
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object
from core.simulator.network.cluster_dns import ClusterDns, dns_handler
from core.simulator.network.ingress import HTTP, HTTPS, IngressController
from core.simulator.network.rows import RoutedNode, ServiceRow, Slice
from core.simulator.ports import Handler

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_DNS = "coredns"


def open_pod_network(machine: Machine) -> None:
    """Let a machine reach pods until it is powered off."""
    route = PodRoute(machine)
    machine.ports.remove_route(route)
    machine.ports.add_route(route)


def open_services(machine: Machine) -> None:
    """Let a machine reach Services until it is powered off."""
    route = ServiceRoute(machine)
    machine.ports.remove_route(route)
    machine.ports.add_route(route)


def objects_of_cluster(machine: Machine) -> Objects | None:
    """The objects of the cluster that has the machine as a node, None if it is not a node."""
    # A restore leaves the previous etcd behind, with the same nodes but without a running member.
    for etcd_cluster in sorted(machine.world.etcd_clusters.values(), key=lambda candidate: not candidate.is_running()):
        raw = etcd_cluster.objects.raw("nodes", "", machine.name)
        node = msgspec.json.decode(raw, type=RoutedNode) if raw else RoutedNode()
        if any(address.address == machine.address for address in node.status.addresses):
            return etcd_cluster.objects
    return None


def pod_at(objects: Objects, address: str) -> ListeningPod | None:
    """The running pod with this address."""
    # Decode only pods that contain the address: decoding thousands would dominate the time.
    mark = f'"{address}"'.encode()
    pods = (msgspec.json.decode(raw, type=ListeningPod) for _, raw in objects.items("pods") if mark in raw)
    return next((pod for pod in pods if pod.status.pod_ip == address and pod.status.phase == "Running"), None)


@dataclass(frozen=True, eq=True)
class PodRoute:
    """A machine's route into the pod network: containers that listen there answer."""

    machine: Machine

    def __call__(self, host: str, port: int) -> Handler | None:
        objects, served = self._listener(host, port, "TCP")
        if objects is None or served is None:
            return None
        if program_of(served.image) == _DNS and port == 53:
            return dns_handler(ClusterDns(objects))
        if served.instance.startswith(f"{CONTROLLER[1]}-") and port in (HTTP, HTTPS):
            return IngressController(objects, partial(self._behind, objects), tls=port == HTTPS)
        return handler(served)

    def _behind(self, objects: Objects, namespace: str, backend: Object) -> Handler | None:
        """A ready pod behind a backend of an Ingress."""
        named = backend.get("service") or {}
        if (raw := objects.raw("services", namespace, named.get("name", ""))) is None:
            return None
        service, wanted = msgspec.json.decode(raw, type=ServiceRow), named.get("port") or {}
        numbers = (each.port for each in service.spec.ports if each.name == wanted.get("name"))
        endpoints = targets(objects, service, wanted.get("number") or next(numbers, 0))
        pods = (self.machine.world.route(self.machine, *each) for each in random.sample(endpoints, len(endpoints)))
        return next(filter(None, pods), None)

    def answer(self, host: str, port: int, question: bytes) -> bytes | None:
        """A pod's answer to a datagram, None if nothing listens."""
        objects, served = self._listener(host, port, "UDP")
        if objects is None or served is None:
            return None
        return ClusterDns(objects).answer(question) if program_of(served.image) == _DNS else datagram(served, question)

    def _listener(self, host: str, port: int, protocol: str) -> tuple[Objects | None, Application | None]:
        objects = objects_of_cluster(self.machine)
        pod = pod_at(objects, host) if objects else None
        return objects, pod.at(port, protocol) if pod else None


@dataclass(frozen=True, eq=True)
class ServiceRoute:
    """A machine's route to Services: each connection goes to the next ready endpoint."""

    machine: Machine

    def __call__(self, host: str, port: int) -> Handler | None:
        objects = objects_of_cluster(self.machine)
        service = _service_at(objects, host) if objects else None
        if objects is None or service is None:
            return None
        endpoints = targets(objects, service, port)
        counters: dict[tuple[str, str, int], int] = self.machine.world.shared.setdefault("round robin", {})
        key = (self.machine.id, host, port)
        counters[key] = counters.get(key, -1) + 1
        return self.machine.world.route(self.machine, *endpoints[counters[key] % len(endpoints)]) if endpoints else None


def targets(objects: Objects, service: ServiceRow, port: int, protocol: str = "TCP") -> list[tuple[str, int]]:
    """The ready endpoints behind a Service's port."""
    names = {
        service_port.name
        for service_port in service.spec.ports
        if (service_port.port, service_port.protocol) == (port, protocol)
    }
    endpoints: list[tuple[str, int]] = []
    for endpoint_slice in objects.rows("endpointslices.discovery.k8s.io", Slice, service.metadata.namespace):
        if endpoint_slice.metadata.labels.get("kubernetes.io/service-name") != service.metadata.name:
            continue
        numbers = [
            slice_port.port
            for slice_port in endpoint_slice.ports or ()
            if slice_port.port and (slice_port.name or "") in names
        ]
        ready = (
            endpoint for endpoint in endpoint_slice.endpoints or () if endpoint.conditions.get("ready") is not False
        )
        endpoints += [(endpoint.addresses[0], number) for endpoint in ready for number in numbers]
    return sorted(endpoints)


def _service_at(objects: Objects, address: str) -> ServiceRow | None:
    services = objects.rows("services", ServiceRow)
    return next((service for service in services if service.spec.cluster_ip == address), None)
