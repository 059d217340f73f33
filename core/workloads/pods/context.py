"""The context of pods' steps: their cluster, opened when first needed, and the recorded endpoints."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.shared_lists import SharedLists
from core.kube.rows import ServiceRow
from core.model.audience import Audience, audience_of
from core.model.checks.addons import ingress_ports
from core.model.ports.allocation import ALL_PORTS, AvailablePorts
from core.model.ports.connections import Unit
from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers.kubeconfig import Kubeconfig, PublicService
from core.model.schema.release import HelmRelease
from core.store.surroundings import surroundings
from core.workloads.images import PodImages
from core.workloads.object_reference import reference_to
from core.workloads.tenant import SOLE_TENANT, Labels, Tenant
from core.workloads.variables import Resolver, ValueSources, Variables
from core.workloads.versions.pins import Pins
from core.workloads.versions.rollouts import Rollouts


@dataclass(frozen=True, slots=True)
class AddressTimeouts:
    """How long to wait for an address, in seconds since the object was created.

    A controller that assigns addresses reports its progress in events: after `silent` seconds without one, there is no
    such controller. Clouds take some minutes.
    """

    silent: float = 30.0
    working: float = 300.0


@dataclass(slots=True)
class WorkloadContext:
    """A declared cluster on which pods run.

    `sources` has the declaration and the sources of its variables' values; its endpoints are those last passed to
    `record`, which stores none for undeclared components. `exists` is False until the cluster is deployed; `cluster`
    must not be called before. `gateways` returns the gateways' current addresses, and `ports` are the ports that they
    offer. `tenant` identifies the environment's objects, and `publish` is how ports are exposed without gateways.
    `lists` shares requests between the steps of all pods. `raw_objects` are kind and name of the objects that manifests
    declare in the pods' namespace. The plan of a context that `is_blind` gives no template a secret or the cluster.
    Without `rollouts`, a new version is not watched. Only a run that `ships` the document's versions refuses one for
    what its `images` declare; others bring back what has run before. Of the pod that a run `scales`, only the number
    of replicas changes.
    """

    sources: ValueSources
    name: str
    cluster: Callable[[], Awaitable[Cluster]]
    exists: Callable[[], bool]
    gateways: Callable[[], Sequence[GatewayAddress]]
    record: Callable[[str, Sequence[Endpoint]], None]
    images: PodImages
    ships: bool = True
    scales: str = ""
    ports: AvailablePorts = ALL_PORTS
    tenant: Tenant = SOLE_TENANT
    publish: PublicService = "LoadBalancer"
    address_timeouts: AddressTimeouts = AddressTimeouts()
    is_blind: bool = field(default_factory=lambda: surroundings().is_blind)
    rollouts: Rollouts | None = None
    pins: Callable[[Unit], Pins] = lambda _: Pins()
    lists: SharedLists = field(init=False)
    raw_objects: frozenset[tuple[str, str]] = field(init=False)

    def __post_init__(self) -> None:
        self.lists = SharedLists(self.cluster)
        names = (
            reference_to(manifest, self.tenant) for component in self.manifests for manifest in component.manifests
        )
        in_namespace = (name for name in names if name.namespace == self.tenant.namespace)
        self.raw_objects = frozenset((name.built_in, name.name) for name in in_namespace)

    @property
    def cluster_name(self) -> str:
        """The cluster's name in the document, which only names clusters that it declares."""
        return "" if self.tenant.is_shared else self.name

    @property
    def has_acme(self) -> bool:
        """Whether the cluster orders certificates for host names, and redirects them to HTTPS."""
        return any(cluster.acme for cluster in self.declaration.clusters() if cluster.name == self.cluster_name)

    @property
    def has_ingress(self) -> bool:
        """Whether the cluster has Gondolier's ingress controller."""
        return not self.tenant.is_shared and bool(ingress_ports(self.declaration, self.cluster_name))

    @property
    def dns_domain(self) -> str:
        """The ending of the Services' names."""
        provider = self.declaration.provider
        if isinstance(provider, Kubeconfig):
            return provider.dns_domain
        return next(cluster.dns_domain for cluster in self.declaration.clusters() if cluster.name == self.name)

    @property
    def audience(self) -> Audience:
        """Who reaches the cluster's ports."""
        return audience_of(self.declaration, self.name)

    @property
    def pods(self) -> Sequence[KubernetesPod]:
        """The declared pods of the cluster."""
        return self.declaration.pods(self.cluster_name)

    @property
    def manifests(self) -> Sequence[KubernetesManifest]:
        """The declared raw objects of the cluster."""
        return self.declaration.manifests(self.cluster_name)

    @property
    def releases(self) -> Sequence[HelmRelease]:
        """The declared Helm releases of the cluster."""
        return self.declaration.releases(self.cluster_name)

    @property
    def declaration(self) -> Declaration:
        """The environment's document."""
        return self.sources.declaration

    @property
    def recorded(self) -> Callable[[str], Sequence[Endpoint]]:
        """The last recorded endpoints of a component."""
        return self.sources.recorded

    def leaves_manifest(self, kind: str, name: str, labels: Labels) -> bool:
        """Whether a manifest releases this object, so that a pod owns it or it is deleted before the pods' steps."""
        return self.tenant.owns_by_manifest(labels) and (kind, name) not in self.raw_objects

    def variables(self, pod: KubernetesPod, *, generate: bool) -> Variables:
        """The values of the variables of a pod's applications; raises the same errors as `Resolver`."""
        return Resolver(self.sources, pod, generate=generate).all(pod.applications)

    async def services(self) -> Sequence[ServiceRow]:
        """All services of the cluster, or of the namespace in a shared cluster; none if it does not exist."""
        if not self.exists():
            return ()
        all_namespaces = paths.collection("v1", "services")
        return await self.lists.rows(
            self.path("v1", "services") if self.tenant.is_shared else all_namespaces, ServiceRow
        )

    def path(self, api_version: str, resource: str, name: str = "") -> str:
        """The API path of a collection in the environment's namespace, or of an object in it."""
        location = api_version, resource, self.tenant.namespace
        return paths.item(*location, name) if name else paths.collection(*location)
