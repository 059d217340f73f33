"""Checks the applications of a pod or a Docker host for contradictions."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import Path
from core.model.checks.docker import docker_contradictions
from core.model.contradiction import Contradiction, repeated
from core.model.schema.container import Application
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.pod import Autoscaled, KubernetesPod
from core.model.schema.providers import ProviderModel
from core.model.schema.registry import registry_contradictions
from core.model.schema.scope import Protocol


def pod_contradictions(pod: KubernetesPod, here: Path) -> Iterator[Contradiction]:
    """Find all contradictions of a pod; `here` is its path in the document."""
    yield from _names(pod.applications, here)
    yield from _images(pod.applications, here)
    yield from _ports(pod, here)
    yield from _workload(pod, here)
    if isinstance(pod.replicas, Autoscaled):
        yield from _autoscaling(pod, pod.replicas, here)


def host_contradictions(host: DockerStandaloneHost, here: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    """Find all contradictions of a Docker host. Its applications may use the same container port."""
    yield from _names(host.applications, here)
    yield from _images(host.applications, here)
    yield from docker_contradictions(host, here, provider)
    yield from registry_contradictions(host.registry, here)
    for index, application in enumerate(host.applications):
        yield from _own_ports(application, (*here, "applications", index))


def _names(applications: tuple[Application, ...], here: Path) -> Iterator[Contradiction]:
    named = (
        ((*here, "applications", index, "name"), application.name) for index, application in enumerate(applications)
    )
    yield from repeated(named, "application name in a component")


def _images(applications: tuple[Application, ...], here: Path) -> Iterator[Contradiction]:
    for index, application in enumerate(applications):
        where = (*here, "applications", index)
        if not application.image and application.catalogue is None:
            yield Contradiction(
                (*where, "image"), "nothing", "an image reference, such as nginx:1.29, or an entry in `catalogue`"
            )
        if application.parameters and application.catalogue is None:
            found = f"parameters of application {application.name}, which is not from the catalogue"
            yield Contradiction((*where, "parameters"), found, "no parameters, or an entry in `catalogue`")


def _ports(pod: KubernetesPod, here: Path) -> Iterator[Contradiction]:
    taken: dict[tuple[int, Protocol], tuple[str, Path]] = {}
    for index, application in enumerate(pod.applications):
        for place, port in enumerate(application.ports):
            path = (*here, "applications", index, "ports", place, "port")
            owner, where = taken.setdefault((port.port, port.protocol), (application.name, path))
            if where != path:
                found = f"port {port.port}/{port.protocol} in pod {pod.name}, where application {owner} has it already"
                yield Contradiction(path, found, "each port and protocol once in a pod", _port_paths(where, path))


def _own_ports(application: Application, here: Path) -> Iterator[Contradiction]:
    taken: dict[tuple[int, Protocol], Path] = {}
    for place, port in enumerate(application.ports):
        path = (*here, "ports", place, "port")
        where = taken.setdefault((port.port, port.protocol), path)
        if where != path:
            found = f"port {port.port}/{port.protocol} twice in application {application.name}"
            yield Contradiction(path, found, "each port and protocol once in an application", _port_paths(where, path))


def _port_paths(first: Path, second: Path) -> tuple[Path, ...]:
    """The paths of both ports and their protocols: if one of these is invalid, there may be no conflict."""
    return (first, (*first[:-1], "protocol"), (*second[:-1], "protocol"))


def _workload(pod: KubernetesPod, here: Path) -> Iterator[Contradiction]:
    path, about = (*here, "workload"), ((*here, "replicas"),)
    if pod.workload == "Pod" and pod.min_replicas > 0:
        found = f"Pod with {pod.min_replicas} replicas"
        yield Contradiction(path, found, "Deployment or ReplicationController; a bare Pod has replicas: 0", about)
    if pod.workload not in (None, "Pod") and pod.replicas == 0:
        yield Contradiction(path, f"{pod.workload} with replicas: 0", "Pod, the only workload for 0 replicas", about)


def _autoscaling(pod: KubernetesPod, replicas: Autoscaled, here: Path) -> Iterator[Contradiction]:
    path = (*here, "replicas")
    if replicas.max < replicas.min:
        yield Contradiction(
            (*path, "max"), str(replicas.max), f"at least {replicas.min}, which is replicas.min", (path,)
        )
    if pod.workload == "ReplicationController":
        yield Contradiction(
            (*here, "workload"), "ReplicationController", "Deployment, as the pod is autoscaled", (path,)
        )
    for index, application in enumerate(pod.applications):
        if not (application.resources.requests.cpu or application.resources.limits.cpu):
            allowed = "a request such as `{requests: {cpu: 100m}}`, of which replicas.cpu is a percentage"
            yield Contradiction((*here, "applications", index, "resources"), "no request for cpu", allowed, (path,))
