"""Checks whether the parts of a declaration are consistent. Pure; each part has been validated on its own before."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import Path, suggestion
from core.model.checks.addons import addon_contradictions
from core.model.checks.applications import host_contradictions, pod_contradictions
from core.model.checks.cluster import cluster_contradictions
from core.model.checks.gateway_address import shared_address_contradictions
from core.model.checks.ingress_hosts import port_host_contradictions
from core.model.checks.machine_names import machine_name_contradictions
from core.model.checks.manifests import manifest_contradictions, repeated_objects
from core.model.contradiction import Contradiction, repeated
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope


def contradictions(declaration: Declaration) -> list[Contradiction]:
    """Find all contradictions, in the document's order."""
    return [
        *declaration.provider.contradictions(declaration.components),
        *_bundle(declaration),
        *machine_name_contradictions(declaration),
        *_component_names(declaration),
        *_components(declaration),
        *repeated_objects(_manifests(declaration)),
        *port_host_contradictions(declaration),
        *shared_address_contradictions(declaration),
        *addon_contradictions(declaration),
    ]


def _bundle(declaration: Declaration) -> Iterator[Contradiction]:
    provider = declaration.provider
    if declaration.bundle and (provider.SIMULATED or provider.HAS_CLUSTER):
        allowed = f"no bundle: the provider {provider.kind} has no real machines"
        yield Contradiction(("bundle",), f'"{declaration.bundle}"', allowed, (("provider", "kind"),))


def _component_names(declaration: Declaration) -> Iterator[Contradiction]:
    named = ((_name_path(index), part.name) for index, part in enumerate(declaration.components))
    yield from repeated(named, "component name")


def _components(declaration: Declaration) -> Iterator[Contradiction]:
    for index, part in enumerate(declaration.components):
        here: Path = ("components", index)
        if isinstance(part, KubernetesCluster):
            yield from cluster_contradictions(part, here, declaration.provider, _services(declaration, part.name))
        elif isinstance(part, KubernetesPod):
            yield from _reference(declaration, part, here)
            yield from pod_contradictions(part, here)
        elif isinstance(part, DockerStandaloneHost):
            yield from host_contradictions(part, here, declaration.provider)
        else:
            yield from _reference(declaration, part, here)
            yield from manifest_contradictions(part, here)


def _services(declaration: Declaration, cluster: str) -> int:
    """The number of applications in a cluster's pods with a port that is visible outside their pod."""
    applications = (application for pod in declaration.pods(cluster) for application in pod.applications)
    return sum(any(port.scope is not Scope.HOST for port in application.ports) for application in applications)


def _manifests(declaration: Declaration) -> list[tuple[Path, KubernetesManifest]]:
    parts = enumerate(declaration.components)
    return [(("components", index), part) for index, part in parts if isinstance(part, KubernetesManifest)]


def _reference(
    declaration: Declaration, pod: KubernetesPod | KubernetesManifest, here: Path
) -> Iterator[Contradiction]:
    known = [cluster.name for cluster in declaration.clusters()]
    provider: Path = ("provider", "kind")
    if declaration.provider.HAS_CLUSTER:
        if pod.cluster:
            allowed = f"no cluster: the provider {declaration.provider.kind} has only one"
            yield Contradiction((*here, "cluster"), f'"{pod.cluster}"', allowed, (provider,))
    elif not pod.cluster:
        yield Contradiction((*here, "cluster"), "nothing", _known_clusters("", known), (provider,))
    elif pod.cluster not in known:
        meant = (
            index
            for index, part in enumerate(declaration.components)
            if part.name == pod.cluster or isinstance(part, KubernetesCluster)
        )
        about = tuple(_name_path(index) for index in meant)
        yield Contradiction((*here, "cluster"), f'"{pod.cluster}"', _known_clusters(pod.cluster, known), about)


def _known_clusters(wanted: str, known: list[str]) -> str:
    if not known:
        return "the name of a KubernetesCluster of this document: there is none"
    return f"a KubernetesCluster of this document: {', '.join(known)}{suggestion(wanted, known)}"


def _name_path(index: int) -> Path:
    return ("components", index, "name")
