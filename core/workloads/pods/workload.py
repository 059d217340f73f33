"""Compares a pod's workload with the declaration, and updates it."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import Any

from core.catalogue import component_warnings
from core.engine.step import Action, Change, Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.waiting import wait_until_deleted
from core.kube.operations.scale import scale
from core.kube.rows import DIGEST, AnyRow, NodeRow, PodRow
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import awaiting_turn
from core.support.errors import Transient, Unknown
from core.workloads.drift import edited_fields
from core.workloads.gitops import rivalries
from core.workloads.images import Facts, refuse_uncovered
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claim_writers import wait_for_previous_writers
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.image_volumes import with_image_volumes
from core.workloads.pods.ownership import (
    apply_owned,
    describe_object,
    foreign_objects_error,
    labels_of,
)
from core.workloads.pods.pinning import pulls_at_every_start, running_digests, with_pins
from core.workloads.pods.plan_summary import changed_values, summarise_object
from core.workloads.pods.process_settings import DEFAULT_GRACE_PERIOD
from core.workloads.pods.rendering import API_VERSIONS, RECREATE, RESOURCES, Manifest, digest_of, workload_manifest
from core.workloads.pods.rollout import active_pods
from core.workloads.pods.scheduling import host_data, initial_nodes, near_its_data, preferred_nodes
from core.workloads.tenant import ID, MANAGED_BY, MANAGER

_DELETION_MARGIN = 60.0

_ADOPTABLE = {
    "Deployment": ("ReplicaSet", "apps/v1", "replicasets"),
    "ReplicationController": ("Pod", "v1", "pods"),
}
"""Objects that a controller adopts, and may scale down, if they match its selector and have no owner
(kubernetes.io: "Non-Template Pod acquisitions"); our controllers select by the label `id`."""


def workload_path(kind: str, namespace: str, name: str) -> str:
    """The API path of a pod's workload."""
    return paths.item(API_VERSIONS[kind], RESOURCES[kind], namespace, name)


async def own_workloads(context: WorkloadContext) -> list[Object]:
    """The workloads of all pods that Gondolier has deployed for this environment, each with its kind."""

    async def of_kind(kind: str) -> list[Object]:
        labels = context.tenant.pod_selector + ",!pod-template-hash" * (kind == "Pod")
        rows = await context.lists.rows(context.path(API_VERSIONS[kind], RESOURCES[kind]), dict, labels)
        return [row | {"kind": kind} for row in rows if not row["metadata"].get("ownerReferences")]

    return [workload for workloads in await asyncio.gather(*map(of_kind, API_VERSIONS)) for workload in workloads]


class Workload:
    """Probe and apply of a pod's Deployment, ReplicationController or bare Pod.

    Raises (both):
        Refusal: an object of this name exists that is not ours.
    """

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod
        self._pins = context.pins((pod.name, ""))
        self._rivalries: Sequence[str] = ()

    async def check_names(self) -> None:
        """Raise `Refusal` if a foreign workload has the pod's name, or would be adopted by the pod's controller."""
        if not self._context.exists():
            return
        await self.live()
        if self._pod.effective_workload in _ADOPTABLE:
            kind, version, resource = _ADOPTABLE[self._pod.effective_workload]
            path = self._context.path(version, resource)
            rows = await self._context.lists.rows(path, AnyRow, f"{ID},{MANAGED_BY}!={MANAGER}")
            selected = self._context.tenant.replica_labels(self._pod.name).items()
            unowned = [row.metadata for row in rows if not row.metadata.owner_references]
            if adoptable := {
                describe_object(kind, metadata.name, metadata.namespace): metadata.labels
                for metadata in unowned
                if selected <= metadata.labels.items()
            }:
                fix = f"remove its label {ID}, or give the component another name"
                raise foreign_objects_error(adoptable, self._context.name, fix)

    async def check_images(self) -> None:
        """Raise `Refusal` if it is known without a pull that a new version would lose the data of its images."""
        if await self._ships_new_version():
            refuse_uncovered(self._pod.name, self._pod.applications, await self._context.images.known(self._pinned()))

    async def read_images(self, report: Report) -> Facts:
        """What the pod's images declare; their tags are pinned on the way.

        Raises:
            Refusal: an image is missing, or a new version would lose its data.
        """
        self._pins.remember(running_digests(await self.replicas()))
        facts = await self._context.images.read(self._pinned(), report)
        if await self._ships_new_version():
            refuse_uncovered(self._pod.name, self._pod.applications, facts)
        self._pins.remember(
            {each.image: facts[each.name].digest for each in self._pod.applications if each.name in facts}
        )
        return facts

    async def completed(self, manifest: Manifest, report: Report) -> Manifest:
        """The declared workload with what follows from its images. Raises the errors of `read_images`."""
        return with_pins(with_image_volumes(manifest, self._pod, await self.read_images(report)), self._pins.pinned)

    async def replicas(self) -> Sequence[PodRow]:
        """The replicas that have not ended."""
        path, labels = self._context.path("v1", "pods"), self._context.tenant.selector(self._pod.name)
        return active_pods(await (await self._context.cluster()).list(path, PodRow, labels=labels))

    def _pinned(self) -> KubernetesPod:
        pinned = (each.model_copy(update={"image": self._pins.pinned(each.image)}) for each in self._pod.applications)
        return self._pod.model_copy(update={"applications": tuple(pinned)})

    async def _ships_new_version(self) -> bool:
        if not (self._context.ships and self._context.exists()):
            return self._context.ships
        live = await self.live()
        try:
            desired = self.desired(live, generate=False)
        except Unknown:
            return True
        return desired is not None and digest_of(desired) not in map(_digest, live.values())

    async def probe(self) -> Sequence[Change]:
        live = await self.live() if self._context.exists() else {}
        name = partial(ObjectRef, namespace=self._context.tenant.namespace, name=self._pod.name)
        self._rivalries = list(rivalries({name(API_VERSIONS[kind], kind): live[kind] for kind in live}))
        try:
            desired = self.desired(live, generate=False)
        except Unknown as unknown:
            kind = self._pod.effective_workload
            action: Action = "update" if kind in live else "create"
            return [Change(action, f"{kind} {self._pod.name}", after=unknown.details)]
        return _changes(self._pod.name, desired, live)

    async def advice(self) -> Sequence[str]:
        return [*component_warnings(self._pod), *self._rivalries]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        await self.install(self.desired(await self.live(), generate=True), report)

    async def install(self, desired: Manifest | None, report: Report) -> None:
        """Make this the pod's only workload."""
        for warning in await self.advice():
            report(warning, "warning")
        cluster, live = await self._context.cluster(), await self.live()
        if desired is not None and _needs_new_template(desired, live.get(desired["kind"])):
            desired = await self.completed(desired, report)
            desired = near_its_data(desired, await self._nodes_with_data([desired, *live.values()]))
        for kind in [live_kind for live_kind in live if not desired or live_kind != desired["kind"]]:
            await _remove(cluster, kind, live[kind], report)
        if desired is not None:
            await self._update(cluster, desired, live.get(desired["kind"]), report)

    async def _nodes_with_data(self, versions: Sequence[Object]) -> Collection[str]:
        """Where the pod's host paths have their data, or will have it. A shared cluster may not list its nodes."""
        if not (directories := host_data(self._pod)):
            return ()
        running = {replica.spec.node_name for replica in await self.replicas()} - {""}
        nodes = running or {name for version in versions for name in preferred_nodes(version)}
        if nodes or self._context.tenant.is_shared:
            return nodes
        return initial_nodes(directories[0], await self._context.lists.rows(paths.collection("v1", "nodes"), NodeRow))

    def desired(self, live: Mapping[str, Object], *, generate: bool) -> Manifest | None:
        """The declared workload, with as many replicas as its autoscaler has chosen."""
        current_replicas = live.get("Deployment", {}).get("spec", {}).get("replicas", 0)
        return workload_manifest(
            self._pod, self._context.variables(self._pod, generate=generate), self._context.tenant, current_replicas
        )

    async def _update(self, cluster: Cluster, desired: Manifest, live: Object | None, report: Report) -> None:
        if live is not None and _needs_recreate_strategy(desired, live):
            live = await _switch_to_recreate(cluster, live, report)
        if live is not None and not _differs(desired, live):
            return
        await wait_for_previous_writers(cluster, self._context.tenant, self._pod)
        if live is not None and not _needs_new_template(desired, live):
            replicas = desired["spec"]["replicas"]
            uid = live["metadata"]["uid"]
            before = await scale(
                cluster, desired["kind"], self._context.tenant.namespace, self._pod.name, replicas, uid=uid
            )
            report(f"{desired['kind']} {self._pod.name} scaled from {before} to {replicas}")
            return
        if live is not None and desired["kind"] == "Pod":
            # Most fields of a pod are immutable, so it is replaced.
            await _remove(cluster, "Pod", live, report)
        await apply_owned(cluster, desired, self._context.tenant.owned_by(self._pod.name))
        report(f"{desired['kind']} {self._pod.name} {'created' if live is None else 'updated'}")

    async def live(self) -> dict[str, Object]:
        """The objects with the pod's name, by kind."""
        kinds = list(API_VERSIONS)
        workloads = await asyncio.gather(*(self._of_kind(kind) for kind in kinds))
        live = {kind: workload | {"kind": kind} for kind, workload in zip(kinds, workloads, strict=True) if workload}
        for kind, workload in live.items():
            self._check_owner(kind, workload)
        return live

    async def _of_kind(self, kind: str) -> Object | None:
        name = self._pod.name
        if kind == self._pod.effective_workload == "Pod":
            return await (await self._context.cluster()).get(workload_path(kind, self._context.tenant.namespace, name))
        # Only Gondolier's bare pods matter, which are few; there may be thousands of others.
        labels = f"{self._context.tenant.pod_selector},!pod-template-hash" if kind == "Pod" else ""
        workloads = await self._context.lists.rows(
            self._context.path(API_VERSIONS[kind], RESOURCES[kind]), dict, labels
        )
        return next((workload for workload in workloads if workload["metadata"]["name"] == name), None)

    def _check_owner(self, kind: str, workload: Object) -> None:
        tenant = self._context.tenant
        labels = labels_of(workload)
        if not tenant.owned_by(self._pod.name)(labels) and not self._context.leaves_manifest(
            kind, self._pod.name, labels
        ):
            name = describe_object(kind, self._pod.name, tenant.namespace)
            raise foreign_objects_error({name: labels}, self._context.name)


def _changes(name: str, desired: Manifest | None, live: Mapping[str, Object]) -> list[Change]:
    kind = desired["kind"] if desired else ""
    changes = [
        Change("delete", f"{live_kind} {name}", before=summarise_object(live[live_kind]))
        for live_kind in live
        if live_kind != kind
    ]
    if desired is None:
        return changes
    current = live.get(kind)
    if current is None:
        return [*changes, Change("create", f"{kind} {name}", after=summarise_object(desired))]
    return [*changes, *_update_change(name, desired, current)]


def _update_change(name: str, desired: Manifest, live: Object) -> list[Change]:
    if not _differs(desired, live):
        return []
    values = "".join(f"\nnew value of variable {variable}" for variable in changed_values(live, desired))
    values += "".join(f"\nundo the manual change to {path}" for path in _changed_by_hand(desired, live))
    return [
        Change(
            "update",
            f"{desired['kind']} {name}",
            before=summarise_object(live),
            after=summarise_object(desired, live) + values,
        )
    ]


def _differs(desired: Manifest, live: Object) -> bool:
    if _has_other_template(desired, live) or _needs_recreate_strategy(desired, live):
        return True
    if desired["kind"] == "Pod":
        # A bare pod that has ended, for example because it was evicted, is not restarted by Kubernetes.
        return live.get("status", {}).get("phase") in ("Succeeded", "Failed")
    return bool(live["spec"].get("replicas", 1) != desired["spec"]["replicas"])


def _needs_new_template(desired: Manifest, live: Object | None) -> bool:
    """Whether more than the number of replicas is written; a bare pod that has ended is created again."""
    if live is None or _has_other_template(desired, live):
        return True
    return desired["kind"] == "Pod" and _differs(desired, live)


def _has_other_template(desired: Manifest, live: Object) -> bool:
    return _digest(live) != digest_of(desired) or pulls_at_every_start(live) or bool(_changed_by_hand(desired, live))


def _changed_by_hand(desired: Manifest, live: Object) -> list[str]:
    """The mounts that follow from the images may replace declared ones, so a missing field is no sign of an edit."""
    is_same_version = _digest(live) == digest_of(desired)
    template = {"spec": {"template": desired["spec"].get("template")}}
    return edited_fields(template, live, with_removed=False) if is_same_version else []


def _needs_recreate_strategy(desired: Manifest, live: Object) -> bool:
    """Whether a Deployment with one writer would start a new pod before the old one has ended."""
    desired_type, live_type = (workload["spec"].get("strategy", {}).get("type") for workload in (desired, live))
    return bool(desired_type == RECREATE and live_type != RECREATE)


async def _switch_to_recreate(cluster: Cluster, live: Object, report: Report) -> Object:
    """Change only a Deployment's strategy, which restarts nothing.

    An apply cannot do it: it leaves the `rollingUpdate` that the server has filled in, which is invalid beside
    `Recreate` (kubernetes, pkg/apis/apps/validation/validation.go, `ValidateDeploymentStrategy`).
    """
    metadata = live["metadata"]
    patch = {"metadata": {"uid": metadata["uid"]}, "spec": {"strategy": {"type": RECREATE, "rollingUpdate": None}}}
    changed = await cluster.patch(workload_path("Deployment", metadata["namespace"], metadata["name"]), patch)
    report(f"Deployment {metadata['name']}: from now on, its old pod ends before a new one starts")
    return changed


def _digest(live: Object) -> str:
    digest: str = live["metadata"].get("annotations", {}).get(DIGEST, "")
    return digest


async def _remove(cluster: Cluster, kind: str, workload: Object, report: Report) -> None:
    """Delete a workload with its pods, and wait until it is gone."""
    metadata: dict[str, Any] = workload["metadata"]
    await remove_workload(cluster, kind, metadata["namespace"], metadata["name"], metadata["uid"])
    report(f"{kind} {metadata['name']} removed")


async def remove_workload(cluster: Cluster, kind: str, namespace: str, name: str, uid: str) -> None:
    """Delete a workload, its pods first, and wait until it is gone.

    Raises:
        Transient: it still exists a minute after its pods' grace period.
    """
    collection = paths.collection(API_VERSIONS[kind], RESOURCES[kind], namespace)
    spec = (await cluster.get(workload_path(kind, namespace, name)) or {}).get("spec", {})
    period = spec.get("template", {}).get("spec", spec).get("terminationGracePeriodSeconds", DEFAULT_GRACE_PERIOD)
    await cluster.delete(workload_path(kind, namespace, name), uid=uid, propagation="Foreground")
    try:
        async with asyncio.timeout(period + _DELETION_MARGIN):
            with awaiting_turn():
                await wait_until_deleted(cluster, collection, name, uid)
    except TimeoutError:
        raise Transient(
            f"{kind} {name} still exists, because its pods have not terminated", where=cluster.name
        ) from None
