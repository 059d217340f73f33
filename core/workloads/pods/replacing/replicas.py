"""The replicas of a pod, as a replacement of its version needs them.

New replicas start beside the old ones where that is possible. A bare pod, one with a single writer, and one that gets
another kind of workload must stop first, so their images are pulled before.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence

from core.engine.step import Report
from core.kube.client.api import Object
from core.kube.client.waiting import wait_until
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.scale import scale
from core.kube.rows import DIGEST, DeploymentRow, PodRow
from core.kube.rows.status_text import pod_ready
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import Deadline
from core.support.errors import Refusal
from core.workloads.images import IMAGE_FIX, ImageUnavailable, UncoveredVolume
from core.workloads.pods.claim_writers import is_single_writer, stop_replicas
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.pinning import declared_image, running_digests
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.process_settings import following_its_data
from core.workloads.pods.readiness import diagnose
from core.workloads.pods.renames import pull_beside, renamed_pods
from core.workloads.pods.rendering import RECREATE, Manifest
from core.workloads.pods.replacing.previous import PreviousObjects
from core.workloads.pods.replacing.volumes import pod_volumes
from core.workloads.pods.replacing.watching import MAX_RESTARTS, NewReplicas, new_watch
from core.workloads.pods.rollout import active_pods, deployment_rollout, is_outdated, pods_rollout
from core.workloads.pods.scheduling import host_data, near_its_data, preferred_nodes
from core.workloads.pods.workload import Workload, remove_workload, workload_path
from core.workloads.versions.copies import Volume
from core.workloads.versions.instances import Installed
from core.workloads.versions.watch import BadVersion

_FIRST_REPLICAS = 4
"""So many new replicas are watched at once, or a quarter of all if that is more."""

_CONTROLLER = "ReplicationController"


class Replicas:
    """Implements `Instances`; the new version is watched for `seconds`, and has `timeout` seconds to become ready."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod, seconds: int, timeout: float) -> None:
        self._context, self._pod, self._seconds, self._timeout = context, pod, seconds, timeout
        self._workload, self._previous = Workload(context, pod), PreviousObjects(context, pod.name)
        self.title, self.where = f"pod {pod.name}", context.name
        self.watch = new_watch(pod, seconds)
        self._brought_back = pod

    @property
    def may_have_served(self) -> bool:
        return self.watch.may_have_served

    async def volumes(self) -> Sequence[Volume]:
        return await pod_volumes(self._context, self._pod)

    async def is_stopped(self) -> bool:
        return not await self._pods()

    async def installed(self) -> Installed | None:
        return version_of(await self._live())

    async def digests(self) -> Mapping[str, str]:
        return running_digests(await self._pods())

    async def previous(self) -> Installed | None:
        kept = await self._previous.read()
        return version_of(kept[0] if kept else (await renamed_pods(self._context)).get(self._pod.name))

    async def serves(self) -> bool:
        return any(map(pod_ready, await self._pods()))

    async def has_passed(self) -> bool:
        live = await self._live()
        if live is not None and live["kind"] == "Deployment":
            row = await (await self._context.cluster()).read(self._path("Deployment"), DeploymentRow)
            return deployment_rollout(row).complete and bool(live["spec"]["replicas"])
        new = [row for row in await self._pods() if live and not is_outdated(row, _digest(live))]
        restarts = sum(row.status.restarts for row in new)
        return bool(new) and all(map(pod_ready, new)) and not restarts

    async def keep(self) -> None:
        if live := await self._end_trial():
            await self._previous.write(live)

    async def try_out(self, report: Report) -> None:
        try:
            await self._pull_first(report)
            await self._workload.read_images(report)
        except ImageUnavailable as missing:
            raise BadVersion("image not available", missing.details, fix=IMAGE_FIX) from None
        except UncoveredVolume as refusal:
            raise BadVersion("the new version is refused", refusal.what.splitlines(), fix=refusal.fix) from None

    async def _pull_first(self, report: Report) -> None:
        live, desired = await self._live_and_desired()
        if live is None or self._runs_beside(live) or _images(desired) <= _images(live):
            return
        await pull_beside(self._context, self._pod.name, self._pod, report)

    async def start(self, report: Report) -> None:
        live, desired = await self._live_and_desired()
        digest, is_beside = _digest(desired), live is not None and self._runs_beside(live)
        if live is not None and live["kind"] == _CONTROLLER and not is_beside and _digest(live) != digest:
            await self.stop(report)
        if live is None and host_data(self._pod) and (kept := await self._previous.read()):
            desired = near_its_data(desired, preferred_nodes(kept[0]))
        try:
            await self._workload.install(self._on_trial(desired, is_beside=is_beside), report)
        except Refusal as refusal:
            raise BadVersion(f"the new version is refused: {refusal.what}", fix=refusal.fix) from None
        await NewReplicas(self._context, self._pod, digest, self.watch, report).judge(self._timeout)
        if is_beside and desired["kind"] == _CONTROLLER:
            await self._shed(lambda row: is_outdated(row, digest), 1, desired["spec"]["replicas"])
        await self._end_trial()

    def _on_trial(self, desired: Manifest, *, is_beside: bool) -> Manifest:
        """The workload while it is watched. None of this is in the template, so taking it away restarts nothing.

        A Deployment ends an old replica only for a new one that has been ready for `minReadySeconds`, so the old ones
        stay even if this program is killed (kubernetes.io, "Deployments": "Min Ready Seconds", "Max Unavailable").
        """
        spec = desired["spec"]
        if desired["kind"] == _CONTROLLER and is_beside:
            return desired | {"spec": spec | {"replicas": spec["replicas"] + 1}}
        if desired["kind"] != "Deployment" or not self._seconds:
            return desired
        rolling = {"maxUnavailable": 0, "maxSurge": max(_FIRST_REPLICAS, math.ceil(spec["replicas"] / 4))}
        strategy = spec["strategy"] | ({} if spec["strategy"]["type"] == RECREATE else {"rollingUpdate": rolling})
        return desired | {"spec": spec | {"minReadySeconds": self._seconds, "strategy": strategy}}

    async def _end_trial(self) -> Object | None:
        """Replicas that scaling or a drain creates later count as soon as they are ready. Returns the workload."""
        live = await self._live()
        if live is None or live["kind"] != "Deployment" or not live["spec"].get("minReadySeconds"):
            return live
        await self._patch(live, {"minReadySeconds": None, "strategy": {"rollingUpdate": None}})
        return await self._live()

    async def stop(self, report: Report) -> None:
        """End all replicas, and wait until they are gone."""
        if (live := await self._live()) is None:
            return
        if live["kind"] == "Pod":
            await self._remove(live)
        else:
            await stop_replicas(await self._context.cluster(), live["kind"], self._context.tenant, self._pod.name)
        report(f"{self.title} stopped")

    async def bring_back(self, report: Report) -> None:
        await self._previous.restore_companions(report)
        if not (kept := await self._previous.read()):
            return
        former, live = following_its_data(kept[0], self._pod, self._context.tenant), await self._live()
        self._brought_back = self._pod.model_copy(update={"name": former["metadata"]["name"]})
        if (
            former == kept[0]
            and live is not None
            and (live["kind"], _digest(live)) == (former["kind"], _digest(former))
        ):
            if former["kind"] != "Pod" and not live["spec"].get("replicas"):
                await self._scale(former["kind"], former["spec"]["replicas"])
        else:
            await self._install_former(former, live, report)

    async def _install_former(self, former: Manifest, live: Object | None, report: Report) -> None:
        is_renamed = self._brought_back.name != self._pod.name
        if live is not None and (is_renamed or live["kind"] != former["kind"] or live["kind"] == "Pod"):
            await self._remove(live)
        elif live is not None and (self._pod.exclusive_volumes or is_single_writer(pod_spec(former))):
            await self.stop(report)
            if live["kind"] == "Deployment":
                await self._patch(live, {"strategy": {"rollingUpdate": None} | former["spec"]["strategy"]})
        elif live is not None and live["kind"] == _CONTROLLER:
            # With fewer replicas, the controller might end a good one.
            await self._apply(former | {"spec": former["spec"] | {"replicas": live["spec"]["replicas"]}})
            await self._shed(lambda row: is_outdated(row, _digest(former)), None, former["spec"]["replicas"])
            return
        await self._apply(former)

    async def wait_for_previous(self) -> str:
        former = Workload(self._context, self._brought_back)
        if (live := self._chosen(await former.live())) is None:
            return "it has no replicas"
        cluster, tenant, wanted = await self._context.cluster(), self._context.tenant, live["spec"].get("replicas", 1)
        path, labels = self._context.path("v1", "pods"), tenant.selector(self._brought_back.name)
        try:
            async with Deadline(self._timeout), watching_pods(cluster, tenant.namespace, labels):
                rows = await wait_until(
                    cluster,
                    path,
                    PodRow,
                    lambda rows: _is_decided(wanted, _digest(live), [*rows.values()]),
                    labels=labels,
                )
            if pods_rollout(wanted, _digest(live), rows.values()).complete:
                return ""
        except TimeoutError:
            rows = {row.metadata.uid: row for row in await former.replicas()}
        variables = self._context.variables(self._pod, generate=False)
        lines = await diagnose(cluster, tenant.namespace, self._pod.name, active_pods(rows.values()), variables)
        return "\n".join(["it is not ready:", *lines])

    async def forget_previous(self) -> None:
        await self._previous.delete()

    def _runs_beside(self, live: Object) -> bool:
        return live["kind"] == self._pod.effective_workload != "Pod" and not self._pod.exclusive_volumes

    async def _shed(self, is_unwanted: Callable[[PodRow], bool], count: int | None, replicas: int) -> None:
        """Scale a ReplicationController down by these pods. It ends the unready ones that it creates in between."""
        cluster = await self._context.cluster()
        for row in list(filter(is_unwanted, await self._pods()))[:count]:
            await cluster.delete(self._context.path("v1", "pods", row.metadata.name), uid=row.metadata.uid)
        await self._scale(_CONTROLLER, replicas)

    async def _scale(self, kind: str, replicas: int) -> None:
        await scale(await self._context.cluster(), kind, self._context.tenant.namespace, self._pod.name, replicas)

    async def _apply(self, manifest: Manifest) -> None:
        await apply_owned(
            await self._context.cluster(), manifest, self._context.tenant.owned_by(manifest["metadata"]["name"])
        )

    async def _patch(self, live: Object, spec: Object) -> None:
        await (await self._context.cluster()).patch(
            self._path(live["kind"]), {"spec": spec}, uid=live["metadata"]["uid"]
        )

    async def _remove(self, live: Object) -> None:
        cluster, metadata = await self._context.cluster(), live["metadata"]
        await remove_workload(cluster, live["kind"], metadata["namespace"], metadata["name"], metadata["uid"])

    def _path(self, kind: str) -> str:
        return workload_path(kind, self._context.tenant.namespace, self._pod.name)

    async def _live(self) -> Object | None:
        return self._chosen(await self._workload.live())

    def _chosen(self, live: Mapping[str, Object]) -> Object | None:
        return live.get(self._pod.effective_workload) or next(iter(live.values()), None)

    async def _live_and_desired(self) -> tuple[Object | None, Manifest]:
        desired = self._workload.desired(live := await self._workload.live(), generate=True)
        assert desired is not None, "a pod without applications has no version"
        return self._chosen(live), desired

    async def _pods(self) -> Sequence[PodRow]:
        return await self._workload.replicas()


def version_of(workload: Object | None) -> Installed | None:
    """The version of a workload; one that a manifest has left behind has none."""
    if workload is None or not _digest(workload):
        return None
    images = {each["name"]: declared_image(workload, each["image"]) for each in pod_spec(workload)["containers"]}
    return Installed(_digest(workload), images)


def _digest(workload: Object) -> str:
    return str((workload["metadata"].get("annotations") or {}).get(DIGEST, ""))


def _images(workload: Object) -> set[str]:
    return {declared_image(workload, container["image"]) for container in pod_spec(workload)["containers"]}


def _is_decided(wanted: int, digest: str, rows: Sequence[PodRow]) -> bool:
    """Whether the previous version is ready, or keeps ending."""
    own = (row for row in active_pods(rows) if not is_outdated(row, digest))
    statuses = (status for row in own for status in row.status.container_statuses)
    keeps_ending = any(status.restart_count >= MAX_RESTARTS and status.state.waiting for status in statuses)
    return keeps_ending or pods_rollout(wanted, digest, rows).complete
