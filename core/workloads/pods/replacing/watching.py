"""Watches the replicas of a pod's new version until they pass or fail."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Coroutine, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from core.engine.step import Report
from core.kube.client.waiting import wait_until
from core.kube.client.watch import Added, Deleted, Lost, Modified, watch
from core.kube.logs.lines import LogLine, source_name
from core.kube.logs.reading import history, last_lines, sources
from core.kube.objects.events import event_text, recent_warnings
from core.kube.objects.pod_progress import watching_pods
from core.kube.rows import DeploymentRow, PodRow
from core.kube.rows.status_text import pod_ready
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import Deadline
from core.workloads.images import IMAGE_FIX
from core.workloads.pods.actions import container_ids
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.missing_images import MissingImages
from core.workloads.pods.readiness import hide_secrets
from core.workloads.pods.rendering import port_to_await
from core.workloads.pods.rollout import active_pods, deployment_rollout, is_outdated, replica_failure, unready_reasons
from core.workloads.versions.watch import LOG_LINES, BadVersion, Sighting, Watch, patience

MAX_RESTARTS = 3
"""A kubelet restarts a container at once, and then after 10 and 20 s (kubernetes.io, "Pod Lifecycle")."""

_SETTLING_SECONDS = 3.0
_TICK = 0.1
_LAST_EVENTS = 5


def new_watch(pod: KubernetesPod, seconds: int) -> Watch:
    is_probed = any(application.probe or port_to_await(application) for application in pod.applications)
    return Watch(seconds, MAX_RESTARTS, 0.0 if is_probed else _SETTLING_SECONDS)


@dataclass(slots=True)
class NewReplicas:
    """The replicas with this `digest`."""

    context: WorkloadContext
    pod: KubernetesPod
    digest: str
    watch: Watch
    report: Report
    _rows: dict[str, PodRow] = field(default_factory=dict)
    _images: MissingImages = field(default_factory=MissingImages)
    _reported: set[str] = field(default_factory=set)

    async def judge(self, timeout: float) -> None:
        """Return when they have passed. Raises `BadVersion`."""
        cluster, tenant = await self.context.cluster(), self.context.tenant
        seconds = patience(self.pod.applications, timeout, self.watch.seconds)
        try:
            async with Deadline(seconds), watching_pods(cluster, tenant.namespace, tenant.selector(self.pod.name)):
                missing = await self._images.wait_for(_first_of(self._until_failure(), self._until_passed()))
        except TimeoutError:
            raise BadVersion(f"the new version is not ready after {seconds:.0f} s", await self._details()) from None
        if missing:
            raise BadVersion("image not available", self._hidden(missing), fix=IMAGE_FIX)
        if self.watch.failure:
            raise BadVersion(f"the new version has failed: {self.watch.failure}", await self._details())

    async def _until_failure(self) -> None:
        path, labels = self.context.path("v1", "pods"), self.context.tenant.selector(self.pod.name)
        async for delta in watch(await self.context.cluster(), path, PodRow, labels=labels):
            if isinstance(delta, Lost):
                self.watch.miss()
                self.report(f"waiting for the cluster's API: {delta.reason}", "warning")
            elif isinstance(delta, Added | Modified | Deleted):
                self._see(delta.row, exists=not isinstance(delta, Deleted))
            if self.watch.failure:
                return

    def _see(self, row: PodRow, *, exists: bool) -> None:
        self._rows.pop(row.metadata.uid, None)
        if exists and active_pods([row]) and not is_outdated(row, self.digest):
            self._rows[row.metadata.uid] = row
            self._say(next(iter(unready_reasons([row])), f"{row.metadata.name} is ready{self._watch_note()}"))
        self._images.replace_pods(self._rows.values())
        self.watch.see(map(_sighting, self._rows.values()), time.monotonic())

    def _watch_note(self) -> str:
        return f", and is watched for {self.watch.seconds:.0f} s" if self.watch.seconds else ""

    def _say(self, text: str) -> None:
        if text not in self._reported:
            self._reported.add(text)
            self.report(self._hidden([text])[0])

    async def _until_passed(self) -> None:
        """A Deployment keeps the time itself, with `minReadySeconds`."""
        if self.pod.effective_workload == "Deployment":
            path, fields = self.context.path("apps/v1", "deployments"), f"metadata.name={self.pod.name}"
            await wait_until(await self.context.cluster(), path, DeploymentRow, _is_complete, fields=fields)
            return
        while not self.watch.has_passed(time.monotonic()):
            await asyncio.sleep(_TICK)

    async def _details(self) -> list[str]:
        """Status and warnings of the replicas, and the log of the one that has ended most often."""
        cluster, rows = await self.context.cluster(), list(self._rows.values())
        owners = {owner.name for row in rows for owner in row.metadata.owner_references}
        names = {self.pod.name, *owners, *(row.metadata.name for row in rows)}
        events = await recent_warnings(cluster, self.context.tenant.namespace, names, _LAST_EVENTS)
        worst = max(rows, key=lambda row: (not pod_ready(row), _sighting(row).restarts), default=None)
        log = await self._log(worst) if worst else await self._why_no_replicas()
        return self._hidden([*unready_reasons(rows), *map(event_text, events), *log])

    async def _log(self, row: PodRow) -> list[str]:
        """A container that has started again has its reason in the log of the run before."""
        cluster = await self.context.cluster()
        row = await cluster.read(self.context.path("v1", "pods", row.metadata.name), PodRow) or row
        restarted = {status.name for status in row.status.container_statuses if status.state.running}
        logs = [log for log in sources(row, tail=LOG_LINES) if log.container in restarted]
        items = [item async for item in history(cluster, logs, previous=True) if isinstance(item, LogLine)]
        lines = [f"{source_name(item)}: {item.text}" for item in items]
        return lines[-LOG_LINES:] or await last_lines(cluster, row, LOG_LINES)

    async def _why_no_replicas(self) -> list[str]:
        path = self.context.path("apps/v1", "deployments", self.pod.name)
        row = await (await self.context.cluster()).read(path, DeploymentRow)
        return [(row and replica_failure(row)) or "it has no replicas"]

    def _hidden(self, lines: Sequence[str]) -> list[str]:
        return hide_secrets(lines, self.context.variables(self.pod, generate=False))


def _is_complete(rows: Mapping[str, DeploymentRow]) -> bool:
    return any(deployment_rollout(row).complete for row in rows.values())


def _sighting(row: PodRow) -> Sighting:
    statuses = row.status.container_statuses
    restarts = max((status.restart_count for status in (*statuses, *row.status.init_container_statuses)), default=0)
    is_running = bool(statuses) and all(status.state.running for status in statuses)
    return Sighting(row.metadata.name, " ".join(sorted(container_ids(row))), is_running, pod_ready(row), restarts)


async def _first_of(*works: Coroutine[Any, Any, None]) -> None:
    """Wait until one of them has ended, and raise what it raises."""
    tasks = [asyncio.create_task(work) for work in works]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in done:
        task.result()
