"""Direct operations on a live cluster: create objects, scale, delete pods by labels, manage an application's services.

These operations do not change the document. Objects created here are labelled, and deployments leave them alone.
Objects that a document declares are refused, because the next deployment would undo the change.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.api.live.selectors import parse_selector, selector_text
from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.waiting import wait_until
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.scale import scale
from core.kube.rows import PodRow, ReplicationControllerRow, ServiceRow
from core.model.checks.manifests import object_contradictions
from core.model.ports.endpoint import Endpoint
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import Deadline
from core.support.errors import Refusal, Trouble
from core.support.spelling import counted
from core.workloads.pods.actions import RunOnNode, restart_containers
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.endpoints import pod_endpoints
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.ports import desired_services
from core.workloads.pods.workload import remove_workload, workload_path
from core.workloads.tenant import APPLICATION, BY_HAND, MANAGED_BY, MANAGER, MANIFEST, SOLE_TENANT, Labels
from core.workloads.variables import Resolver

_TIMEOUT = 120.0
NAMESPACE = SOLE_TENANT.namespace
_CONTROLLERS = paths.collection("v1", "replicationcontrollers", NAMESPACE)


@dataclass(frozen=True, slots=True)
class ManagedCluster:
    """A live cluster; most methods return their result as a message.

    `run_on_node` runs commands on its machines.

    Raises (every method):
        Refusal: the operation is not possible. Trouble: the server does not answer, or refuses.
    """

    site: WorkloadContext
    run_on_node: RunOnNode
    patience: float = _TIMEOUT

    def is_available(self) -> bool:
        """Whether the control plane's machine is running."""
        return self.site.exists()

    async def create_pod(self, definition: Object) -> str:
        """Create a bare pod in namespace `default`; a pod created here before is replaced."""
        return await self._create("Pod", definition)

    async def create_replication_controller(self, definition: Object) -> str:
        """Create a ReplicationController, or update one that was created here before."""
        return await self._create("ReplicationController", definition)

    async def delete_replication_controller(self, name: str) -> str:
        """Delete a ReplicationController that was created here, and wait until its pods are gone."""
        cluster = await self._open_cluster()
        live = await self._find_managed(cluster, "ReplicationController", name)
        if live is None:
            return f"ReplicationController {name} does not exist"
        await remove_workload(cluster, "ReplicationController", NAMESPACE, name, live["metadata"]["uid"])
        return f"ReplicationController {name} and its pods were deleted"

    async def scale_rc(self, name: str, size: int) -> str:
        """Scale a ReplicationController that was created here, and wait until all its pods are ready."""
        if size < 0:
            raise Refusal(f"{name} cannot have {size} replicas", where=self.site.name)
        cluster = await self._open_cluster()
        live = await self._find_managed(cluster, "ReplicationController", name)
        if live is None:
            raise Refusal(f"ReplicationController {name} does not exist", where=self.site.name)
        uid = live["metadata"]["uid"]
        before = await scale(cluster, "ReplicationController", NAMESPACE, name, size, uid=uid)
        await self._wait_for_size(cluster, name, size)
        return f"ReplicationController {name}: scaled from {before} to {counted(size, 'replica')}, all ready"

    async def delete_pods(self, labels: str) -> str:
        """Delete the pods in namespace `default` that match a label selector; controllers recreate theirs."""
        selector = selector_text(parse_selector(labels))
        if not selector:
            raise Refusal("no labels given; this would delete all pods", where=self.site.name)
        cluster = await self._open_cluster()
        pods = await cluster.list(paths.pods(NAMESPACE), PodRow, labels=selector)
        names = sorted(row.metadata.name for row in pods)
        deletions = (cluster.delete(paths.pod(NAMESPACE, pod.metadata.name), uid=pod.metadata.uid) for pod in pods)
        await asyncio.gather(*deletions)
        return (
            f"{counted(len(names), 'pod')} deleted: {', '.join(names)}"
            if names
            else f"no pod has the labels {selector}"
        )

    async def create_service(self, pod: str, application: str) -> Sequence[Endpoint]:
        """Create or update the service of one application of a declared pod; existing ports are kept.

        Returns the application's endpoints.
        """
        declared = self._find_pod(pod, application)
        cluster, site = await self._open_cluster(), self.site
        live = await site.services()
        for desired in desired_services(site.declaration, site.name, declared, live, site.ports):
            if desired.application == application:
                await apply_owned(cluster, desired.manifest, SOLE_TENANT.owned_by(pod))
        return await self.endpoints(pod, application)

    async def delete_services(self, pod: str, application: str) -> str:
        """Delete the services of one application of a pod, but not those of its other applications."""
        cluster = await self._open_cluster()
        selector = paths.selector(SOLE_TENANT.labels(pod) | {APPLICATION: application})
        services = await cluster.list(paths.services(NAMESPACE), ServiceRow, labels=selector)
        names = sorted(row.metadata.name for row in services)
        for row in services:
            await cluster.delete(self.site.path("v1", "services", row.metadata.name), uid=row.metadata.uid)
        remaining = [endpoint for endpoint in self.site.recorded(pod) if endpoint.application != application]
        self.site.record(pod, remaining)
        return f"service {', '.join(names)} deleted" if names else f"{pod}/{application} has no service"

    async def endpoints(self, pod: str, application: str = "") -> Sequence[Endpoint]:
        """The current endpoints of a declared pod's applications, or of one of them."""
        declared = self._find_pod(pod, application)
        endpoints = pod_endpoints(declared, await self.site.services(), self.site.gateways())
        return [endpoint for endpoint in endpoints if application in ("", endpoint.application)]

    async def restart_containers(self, pod: str, report: Report) -> str:
        """Restart the application containers of every replica of a declared pod; the pods keep their names."""
        declared = self._find_pod(pod)
        variables = Resolver(self.site.sources, declared, generate=True).all(declared.applications)
        await restart_containers(await self._open_cluster(), declared, variables, self.run_on_node, report)
        return f"the containers of {pod} were restarted"

    async def _create(self, kind: str, definition: Object) -> str:
        body = _validate(kind, definition, self.site.name)
        name = body["metadata"]["name"]
        cluster = await self._open_cluster()
        live = await self._find_managed(cluster, kind, name)
        if live is not None and kind == "Pod":
            # Most fields of a pod are immutable, so it is replaced.
            await remove_workload(cluster, kind, NAMESPACE, name, live["metadata"]["uid"])
        await apply_owned(cluster, body, _created_here)
        return f"{kind} {name} {'created' if live is None else 'replaced'}"

    async def _wait_for_size(self, cluster: Cluster, name: str, size: int) -> None:
        def reached(rows: Mapping[str, ReplicationControllerRow]) -> bool:
            return any(_has_size(row, size) for row in rows.values())

        def is_replica(pod: PodRow) -> bool:
            return any(owner.name == name for owner in pod.metadata.owner_references)

        try:
            async with Deadline(self.patience), watching_pods(cluster, NAMESPACE, is_relevant=is_replica):
                fields = f"metadata.name={name}"
                await wait_until(cluster, _CONTROLLERS, ReplicationControllerRow, reached, fields=fields)
        except TimeoutError:
            replicas = counted(size, "ready replica")
            what = f"ReplicationController {name} does not have {replicas} after {self.patience:.0f} s"
            raise Trouble(what, where=self.site.name, fix="check the status of its pods") from None

    async def _find_managed(self, cluster: Cluster, kind: str, name: str) -> Object | None:
        """The live object, or None. Raises `Refusal` if it was not created here."""
        live = await cluster.get(workload_path(kind, NAMESPACE, name))
        if live is not None and not _created_here(labels_of(live)):
            fix = "change the document and deploy it" if SOLE_TENANT.owns(labels_of(live)) else "ask its creator"
            raise Refusal(f"{kind} {name} was not created with this interface", where=self.site.name, fix=fix)
        return live

    def _find_pod(self, name: str, application: str = "") -> KubernetesPod:
        declared_pod = next((pod for pod in self.site.pods if pod.name == name), None)
        if declared_pod is None:
            raise Refusal(f"the document has no pod {name}", where=self.site.name)
        if application and application not in (declared.name for declared in declared_pod.applications):
            raise Refusal(f"pod {name} has no application {application}", where=self.site.name)
        return declared_pod

    async def _open_cluster(self) -> Cluster:
        if not self.site.exists():
            what, fix = "its control plane is not running", "deploy the environment to create or start its machine"
            raise Refusal(what, where=self.site.name, fix=fix)
        return await self.site.cluster()


def _created_here(labels: Labels) -> bool:
    return SOLE_TENANT.owns(labels) and labels.get(MANIFEST) == BY_HAND


def _has_size(row: ReplicationControllerRow, size: int) -> bool:
    status = row.status
    observed = status.observed_generation >= row.metadata.generation
    return observed and row.spec.replicas == status.replicas == status.ready_replicas == size


def _validate(kind: str, definition: Object, where: str) -> Object:
    """A valid definition with the labels of objects created here.

    Raises:
        Refusal: the definition has another kind or namespace, or is invalid; the message names the fields.
    """
    if contradictions := list(object_contradictions(definition, ())):
        problems = "; ".join(
            f"{'.'.join(map(str, contradiction.path))}: {contradiction.found}; allowed: {contradiction.allowed}"
            for contradiction in contradictions
        )
        raise Refusal(f"invalid definition: {problems}", where=where)
    metadata = definition["metadata"]
    if definition["kind"] != kind or metadata.get("namespace", NAMESPACE) != NAMESPACE:
        raise Refusal(f"the definition is not a {kind} in namespace {NAMESPACE}", where=where)
    labels = metadata.get("labels", {}) | {MANAGED_BY: MANAGER, MANIFEST: BY_HAND}
    return definition | {"metadata": metadata | {"labels": labels, "namespace": NAMESPACE}}
