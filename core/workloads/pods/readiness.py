"""Waits until a pod's replicas match its declaration, and explains why they do not."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence

from core.engine.step import Change, Report
from core.kube.client.api import Cluster
from core.kube.client.waiting import wait_until, wait_until_deleted
from core.kube.client.watch import Added, Deleted, Lost, Modified, watch
from core.kube.logs.reading import last_lines
from core.kube.objects.events import event_text, recent_warnings
from core.kube.objects.pod_progress import watching_pods
from core.kube.rows import DeploymentRow, PodRow
from core.kube.rows.status_text import pod_ready
from core.model.schema.pod import KubernetesPod
from core.store.vault import mask_secrets
from core.support.deadlines import Deadline, moved
from core.support.errors import Trouble, Unknown
from core.workloads.pods.claim_writers import replace_replicas
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.missing_images import MissingImages
from core.workloads.pods.rendering import digest_of, workload_manifest
from core.workloads.pods.rollout import (
    RolloutStatus,
    active_pods,
    deployment_rollout,
    is_outdated,
    pods_rollout,
    replica_failure,
    unready_reasons,
)
from core.workloads.pods.scaling import scaled_workload
from core.workloads.variables import Variables

_LAST_EVENTS = 5
_LAST_LINES = 5
_PODS_SHOWN = 3


class Readiness:
    """Probe and apply of a pod's replicas: all are ready, and none is from an older declaration.

    `apply` gives up after `timeout` seconds without progress, with a Trouble that lists the pods' status, events and
    log lines. It gives up earlier if an image stays unavailable.
    """

    def __init__(self, context: WorkloadContext, pod: KubernetesPod, timeout: float) -> None:
        self._context = context
        self._pod = pod
        self._timeout = timeout
        self._images = MissingImages()
        self._digest = ""
        self._replica_failure = ""
        self._kind = pod.effective_workload if pod.applications else ""
        self._desired = max(1, pod.min_replicas)

    async def probe(self) -> Sequence[Change]:
        if not self._kind:
            return []
        rollout = await self._rollout()
        self._desired = max(1, self._pod.clamp_replicas(rollout.desired))
        if rollout.complete:
            return []
        return [Change("wait", f"pod {self._pod.name}", before=str(rollout), after=f"{self._desired} ready")]

    async def _rollout(self) -> RolloutStatus:
        try:
            self._digest = await self._wanted_digest()
        except Unknown:
            return RolloutStatus(0, 0, False)
        return await self._live_rollout() if self._context.exists() else RolloutStatus(0, 0, False)

    async def _wanted_digest(self) -> str:
        if self._context.scales == self._pod.name:
            return digest_of(await scaled_workload(self._context, self._pod))
        manifest = workload_manifest(
            self._pod, self._context.variables(self._pod, generate=False), self._context.tenant
        )
        return digest_of(manifest) if manifest else ""

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        self._digest = await self._wanted_digest()
        try:
            tenant = self._context.tenant
            async with (
                Deadline(self._timeout),
                watching_pods(cluster, tenant.namespace, tenant.selector(self._pod.name)),
            ):
                missing = await self._wait(cluster, report)
        except TimeoutError:
            raise await self._timeout_error(cluster) from None
        if missing:
            raise self._image_unavailable(missing)
        report(f"pod {self._pod.name}: {self._desired} of {self._desired} ready")

    async def _wait(self, cluster: Cluster, report: Report) -> Sequence[str]:
        """Wait until the pod is ready, or return why images are unavailable."""
        self._images = MissingImages()
        reporting = asyncio.create_task(self._report_reasons(cluster, report))
        try:
            return await self._images.wait_for(self._wait_until_ready(cluster, report))
        finally:
            reporting.cancel()
            await asyncio.gather(reporting, return_exceptions=True)

    async def _wait_until_ready(self, cluster: Cluster, report: Report) -> None:
        if self._kind == "Deployment":
            await self._wait_for_rollout(cluster, report)
        else:
            await self._replace_old_pods(cluster, report)

    async def _report_reasons(self, cluster: Cluster, report: Report) -> None:
        """Report each new reason why a replica is not ready, and note the state of its images."""
        reported: dict[str, str] = {}
        path, labels = self._context.path("v1", "pods"), self._context.tenant.selector(self._pod.name)
        async for delta in watch(cluster, path, PodRow, labels=labels):
            if isinstance(delta, Lost):
                report(f"waiting for the cluster's API: {delta.reason}", "warning")
            elif isinstance(delta, Deleted):
                reported.pop(delta.row.metadata.uid, None)
                self._update_images(delta.row, True)
            elif isinstance(delta, Added | Modified):
                text = "; ".join(unready_reasons([delta.row]))
                if text and reported.get(delta.row.metadata.uid) != text:
                    report(text)
                reported[delta.row.metadata.uid] = text
                self._update_images(delta.row, False)

    def _update_images(self, pod: PodRow, is_deleted: bool) -> None:
        """Record the status of a pod's images; outdated pods are ignored, because they are being replaced."""
        self._images.update_pod(
            pod, is_relevant=not is_deleted and bool(active_pods([pod])) and not is_outdated(pod, self._digest)
        )

    def _image_unavailable(self, reasons: Sequence[str]) -> Trouble:
        details = "\n".join(hide_secrets(reasons, self._context.variables(self._pod, generate=False)))
        return Trouble(
            f"pod {self._pod.name}: image not available\n{details}",
            where=self._context.name,
            fix="correct the image's name, push the image, or set the registry's credentials, then deploy again",
        )

    async def _wait_for_rollout(self, cluster: Cluster, report: Report) -> None:
        """Wait for a Deployment, and report why its pods are rejected, as no pod exists to show the reason."""

        def check(rows: Mapping[str, DeploymentRow]) -> bool:
            failure = next((text for row in rows.values() if (text := replica_failure(row))), "")
            if failure and failure != self._replica_failure:
                report(f"pod {self._pod.name}: {failure}", "warning")
            self._replica_failure = failure
            return _is_complete(rows.values())

        path = self._context.path("apps/v1", "deployments")
        await wait_until(cluster, path, DeploymentRow, check, fields=f"metadata.name={self._pod.name}")

    async def _replace_old_pods(self, cluster: Cluster, report: Report) -> None:
        """Replace a ReplicationController's outdated pods one after another, each time waiting for the new pod."""
        outdated = [pod for pod in await self._pods(cluster) if is_outdated(pod, self._digest)]
        if outdated and self._pod.exclusive_volumes and self._kind == "ReplicationController":
            await replace_replicas(cluster, self._kind, self._context.tenant, self._pod.name)
            report(f"pod {self._pod.name}: its replicas have ended, because its declaration has changed")
            outdated = []
        for stale in outdated:
            name = stale.metadata.name
            await cluster.delete(self._context.path("v1", "pods", name), uid=stale.metadata.uid)
            await wait_until_deleted(cluster, self._context.path("v1", "pods"), name, stale.metadata.uid)
            report(f"pod {name} replaced, because its declaration has changed")
            await self._wait_for_pods(cluster, self._new_pods_ready)
            moved()
        await self._wait_for_pods(cluster, self._all_current)

    async def _wait_for_pods(self, cluster: Cluster, is_done: Callable[[Iterable[PodRow]], bool]) -> None:
        path, labels = self._context.path("v1", "pods"), self._context.tenant.selector(self._pod.name)
        await wait_until(cluster, path, PodRow, lambda rows: is_done(rows.values()), labels=labels)

    def _new_pods_ready(self, rows: Iterable[PodRow]) -> bool:
        """Whether there are enough pods and all new ones are ready; outdated ones may be broken."""
        pods = active_pods(rows)
        return len(pods) >= self._desired and all(pod_ready(pod) for pod in pods if not is_outdated(pod, self._digest))

    def _all_current(self, rows: Iterable[PodRow]) -> bool:
        return pods_rollout(self._desired, self._digest, rows).complete

    async def _live_rollout(self) -> RolloutStatus:
        if self._kind == "Deployment":
            rows = await self._context.lists.rows(self._context.path("apps/v1", "deployments"), DeploymentRow)
            return deployment_rollout(next((row for row in rows if row.metadata.name == self._pod.name), None))
        return pods_rollout(self._desired, self._digest, await self._pods(await self._context.cluster()))

    async def _pods(self, cluster: Cluster) -> Sequence[PodRow]:
        labels = self._context.tenant.selector(self._pod.name)
        return await cluster.list(self._context.path("v1", "pods"), PodRow, labels=labels)

    async def _timeout_error(self, cluster: Cluster) -> Trouble:
        rollout = await self._live_rollout()
        variables = self._context.variables(self._pod, generate=False)
        namespace = self._context.tenant.namespace
        lines = await diagnose(cluster, namespace, self._pod.name, await self._pods(cluster), variables)
        details = "\n".join([*([self._replica_failure] if self._replica_failure else []), *lines])
        return Trouble(
            f"pod {self._pod.name}: {rollout} after {self._timeout:.0f} s\n{details}".rstrip(),
            where=self._context.name,
            fix="fix the reported problems, then deploy again",
        )


async def diagnose(
    cluster: Cluster, namespace: str, name: str, pods: Sequence[PodRow], variables: Variables
) -> list[str]:
    """Why a pod's replicas are not ready: their status, latest warning events and last log lines.

    Secrets among the pod's variables are masked.
    """
    lines = unready_reasons(pods) or [f"{name} has no replicas"]
    owners = {owner.name for pod in pods for owner in pod.metadata.owner_references}
    names = {name} | owners | {pod.metadata.name for pod in pods}
    lines += [event_text(event) for event in await recent_warnings(cluster, namespace, names, _LAST_EVENTS)]
    waiting = [pod for pod in pods if unready_reasons([pod])]
    for pod in waiting[:_PODS_SHOWN]:
        lines += await last_lines(cluster, pod, _LAST_LINES)
    return hide_secrets(lines, variables)


def hide_secrets(lines: Iterable[str], variables: Variables) -> list[str]:
    """The lines, with all secrets among the pod's variables masked."""
    secrets = [value for values in variables.values() for value in values.values()]
    return [mask_secrets(line, secrets) for line in lines]


def _is_complete(rows: Iterable[DeploymentRow]) -> bool:
    return any(deployment_rollout(row).complete for row in rows)


def deadline_for(timeout: float) -> float:
    """The deadline of a step that waits for `timeout` seconds, with time to collect the reasons for a failure."""
    return timeout + 30.0
