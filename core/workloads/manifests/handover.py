"""Transfers an object to the component that now declares it, instead of recreating it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from core.kube.client.api import Cluster, Object
from core.model.schema.container import Application
from core.model.schema.pod import Autoscaled, KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.manifests.inventory import add_to_inventory
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ingress.manifests import ingress_name
from core.workloads.pods.ownership import labels_of
from core.workloads.pods.policies import AUTOSCALER, BUDGET
from core.workloads.pods.publishing import INGRESS
from core.workloads.pods.rendering import files_name, has_service, secret_name, service_name
from core.workloads.tenant import APPLICATION, BY_HAND, ID, MANIFEST, RELEASES, SCOPE, Labels

CLAIM = "PersistentVolumeClaim"

ChartObjects = Callable[[], Awaitable[Mapping[ObjectRef, ObjectRef]]]
"""Renders the declared releases: the objects that they are about to have, each with its release."""

_PodObject = tuple[str, str, Labels]
"""Kind and name of one of a pod's objects, and its labels in addition to those of the pod."""


@dataclass(frozen=True, slots=True)
class DeclaredOwner:
    """The component that declares an object, and the labels that mark the object as its own."""

    component: str
    labels: Labels

    @property
    def is_manifest(self) -> bool:
        return MANIFEST in self.labels


class DeclaredOwners:
    """Maps the objects of a cluster to the components that declare them.

    A namespace that no manifest has as an object belongs to the first manifest that names it, else to the releases.
    """

    def __init__(self, context: WorkloadContext, chart_objects: ChartObjects | None = None) -> None:
        self._chart_objects = chart_objects
        self._of_charts: Mapping[ObjectRef, ObjectRef] | None = None
        self._tenant = tenant = context.tenant
        self._of_manifests: dict[tuple[str, str, str], dict[str, str]] = {}
        self._namesakes: list[tuple[ObjectRef, ObjectRef]] = []
        for component in context.manifests:
            for name in (reference_to(manifest, tenant) for manifest in component.manifests):
                components = self._of_manifests.setdefault((*name.group_kind, name.name), {})
                other = name.namespace if name.namespace in components else next(iter(components), "")
                self._namesakes += [(name, replace(name, namespace=other))] if components else []
                components[name.namespace] = component.name
        needed = [(component.namespace, component.name) for component in context.manifests]
        for namespace, owner in (*needed, *((release.namespace, RELEASES) for release in context.releases)):
            if namespace and namespace != tenant.namespace:
                self._of_manifests.setdefault(("", "Namespace", namespace), {tenant.namespace: owner})
        self._of_pods = {
            (kind, name): DeclaredOwner(pod.name, tenant.labels(pod.name) | dict(labels))
            for pod in context.pods
            for kind, name, labels in _objects_of(pod, shared=tenant.is_shared)
        }

    def of(self, name: ObjectRef, live: Object) -> DeclaredOwner | None:
        """The component that declares a live object, None if none does."""
        components = self._of_manifests.get((*name.group_kind, name.name), {})
        # The server ignores the namespace that a manifest gives for a kind that has none.
        namespace = name.namespace if live["metadata"].get("namespace") else next(iter(components), "")
        if component := components.get(namespace):
            return self.manifest(component)
        new_owner = self._pod_of(name)
        return (
            new_owner
            if new_owner and _is_reusable(name.kind, live, self._tenant.replica_labels(new_owner.component))
            else None
        )

    async def release_of(self, name: ObjectRef, live: Object) -> ObjectRef | None:
        """The declared release that is about to have an object of this name."""
        if self._of_charts is None:
            self._of_charts = await self._chart_objects() if self._chart_objects else {}
        is_cluster_wide = not live["metadata"].get("namespace")
        namesakes = (
            other for other in self._of_charts if (other.group_kind, other.name) == (name.group_kind, name.name)
        )
        return next((self._of_charts[other] for other in namesakes if is_cluster_wide or other.key == name.key), None)

    async def is_name_needed(self, name: ObjectRef, live: Object) -> bool:
        """Whether a pod or a release is about to create another object of this name."""
        return bool(self._pod_of(name) or await self.release_of(name, live))

    def of_namespace(self, name: str) -> DeclaredOwner:
        """The owner of a namespace that a component names, other than that of the pods."""
        return self.manifest(next(iter(self._of_manifests["", "Namespace", name].values())))

    def namespaces_of(self, name: ObjectRef) -> list[str]:
        """The namespaces in which manifests declare an object of this kind and name."""
        return list(self._of_manifests.get((*name.group_kind, name.name), ()))

    async def repeated(self, cluster: Cluster) -> ObjectRef | None:
        """An object that is declared twice, or None.

        This needs the cluster, for its default namespace and a kind's scope.
        """
        for name, other in self._namesakes:
            if name == other or (await cluster.serves(name.stub()) and await _is_same_place(cluster, name, other)):
                return name
        return None

    def manifest(self, component: str) -> DeclaredOwner:
        """A KubernetesManifest as the owner of an object."""
        return DeclaredOwner(component, self._tenant.labels(component) | {MANIFEST: component})

    def can_adopt(self, name: ObjectRef, live: Object) -> bool:
        """Whether a manifest may adopt an object: a component of the environment created it, and no pod needs it.

        A pod only needs its claim to exist.
        """
        labels = labels_of(live)
        if not self._tenant.owns(labels) or ID not in labels or labels.get(MANIFEST) == BY_HAND:
            return False
        return MANIFEST in labels or name.kind == CLAIM or not (self._pod_of(name) or _has_owner(live))

    def _pod_of(self, name: ObjectRef) -> DeclaredOwner | None:
        in_namespace = name.namespace == self._tenant.namespace
        return self._of_pods.get((name.built_in, name.name)) if in_namespace else None

    async def hand_over(self, cluster: Cluster, name: ObjectRef, live: Object, new_owner: DeclaredOwner) -> None:
        """Transfer an object to its new owner: only labels change, and an inventory or a pod tracks it at all times."""
        if new_owner.is_manifest:
            await add_to_inventory(cluster, self._tenant, new_owner.component, name)
        labels = dict.fromkeys((MANIFEST, APPLICATION, SCOPE)) | dict(new_owner.labels)
        patch = {"metadata": {"uid": live["metadata"]["uid"], "labels": labels}}
        await cluster.patch(await cluster.path_of(name.stub()), patch)


async def _is_same_place(cluster: Cluster, name: ObjectRef, other: ObjectRef) -> bool:
    return await cluster.path_of(name.stub()) == await cluster.path_of(other.stub())


def _objects_of(pod: KubernetesPod, *, shared: bool) -> Iterator[_PodObject]:
    if pod.applications:
        yield pod.effective_workload, pod.name, {}
    if isinstance(pod.replicas, Autoscaled):
        yield AUTOSCALER, pod.name, {}
    if pod.disruption_budget and pod.min_replicas > 1:
        yield BUDGET, pod.name, {}
    for application in pod.applications:
        yield from ((CLAIM, claim, {}) for claim in application.claims)
        yield from _application_objects(pod.name, application, shared=shared)


def _application_objects(pod: str, application: Application, *, shared: bool) -> Iterator[_PodObject]:
    name, labels = application.name, {APPLICATION: application.name}
    if has_service(application):
        yield "Service", service_name(pod, name), labels
    if application.secret_files or any(not isinstance(value, str) for value in application.env.values()):
        yield "Secret", secret_name(pod, name), labels
    if application.file_texts:
        yield "Secret", files_name(pod, name), labels
    for port in application.ports:
        for host in (*port.hosts, *port.redirected):
            yield "Ingress", ingress_name(pod, name, port, host), labels | {SCOPE: INGRESS}
        if shared and not port.host and port.scope >= Scope.CLOUD:
            yield "Service", service_name(pod, f"{name}-{port.scope}"), labels | {SCOPE: str(port.scope)}


def _is_reusable(kind: str, live: Object, selector: Labels) -> bool:
    """Whether an object's immutable fields match what the pod needs; if not, the pod gets a new object."""
    spec = live.get("spec", {})
    match kind:
        case "Deployment":
            return bool(spec.get("selector") == {"matchLabels": selector})
        case "ReplicationController":
            return bool(spec.get("selector") == selector)
        case "Service":
            return bool(spec.get("clusterIP") != "None")
    return bool(not live.get("immutable") and live.get("type", "Opaque") == "Opaque")


def _has_owner(live: Object) -> bool:
    return bool(live["metadata"].get("ownerReferences"))
