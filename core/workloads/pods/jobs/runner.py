"""Starts, awaits and reads the runs of a pod's jobs."""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress

from core.api.terminal import Terminal
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Absent, Conflict, Forbidden
from core.kube.rows import DIGEST, PodRow
from core.model.schema.container import MAX_GRACE_PERIOD, Application
from core.model.schema.pod import KubernetesPod
from core.store.vault import mask_secrets
from core.support.errors import NotFound, Refusal, Transient, Trouble
from core.workloads.jobs.runs import KEPT, AlreadyRunning, Launch, Run, Versions
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.image_volumes import with_mounts_of
from core.workloads.pods.jobs import history
from core.workloads.pods.jobs.manifests import BATCH, JOB, JOB_OF, TIME_TO_START, base_name, job_manifest, pod_spec_of
from core.workloads.pods.jobs.terminal import attached
from core.workloads.pods.missing_images import GRACE
from core.workloads.pods.ownership import labels_of
from core.workloads.pods.pinning import with_pins_of
from core.workloads.pods.rendering import API_VERSIONS, Manifest, digest_of, workload_manifest
from core.workloads.pods.rollout import unavailable_images
from core.workloads.pods.workload import Workload, workload_path
from core.workloads.tenant import APPLICATION

_FIRST_PAUSE, _LONGEST_PAUSE = 0.1, 1.0
_REVISION = "deployment.kubernetes.io/revision"


class PodJobs:
    """Implements `Runner` for a pod."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context, self._pod, self._tenant = context, pod, context.tenant

    async def runs(self) -> Sequence[Run]:
        if not self._context.exists():
            return []
        return await history.pod_runs(await self._context.cluster(), self._tenant, self._pod.name)

    async def versions(self, application: Application, *, generate: bool) -> Versions:
        declared = digest_of(self.declared(generate=generate))
        attempt = rollouts.attempt((self._pod.name, "")) if (rollouts := self._context.rollouts) else ""
        if (live := await self._live()) is None:
            return Versions(declared, instance=attempt)
        annotations = live["metadata"].get("annotations") or {}
        instance = attempt or f"{live['metadata']['uid']}/{annotations.get(_REVISION)}"
        return Versions(declared, annotations.get(DIGEST, "?"), instance)

    def declared(self, *, generate: bool) -> Manifest:
        """The pod's workload, which it has as it has an application with a job."""
        variables = self._context.variables(self._pod, generate=generate)
        return workload_manifest(self._pod, variables, self._tenant) or {}

    async def start_declared(self, application: Application, launch: Launch) -> str:
        workload = await Workload(self._context, self._pod).completed(self.declared(generate=True), lambda *_: None)
        return await self._start(launch, workload)

    async def as_installed(self, *, generate: bool) -> Manifest:
        """The declared workload, with the digests of its images and the mounts that it has got for their volumes."""
        live = await self._live()
        return with_pins_of(with_mounts_of(self.declared(generate=generate), live), live)

    @asynccontextmanager
    async def attach(self, application: Application, launch: Launch) -> AsyncIterator[Terminal]:
        live = await self._live()
        if live is None or all(each["name"] != application.name for each in pod_spec_of(live)["containers"]):
            fix = "deploy the environment first"
            raise Refusal(f"{application.name} has no container", where=self._pod.name, fix=fix)
        name = await self._start(launch, live)
        try:
            _, pod = await self._follow(name, until_started=True)
            async with attached(await self._context.cluster(), pod, launch, lambda: self.wait(name)) as terminal:
                yield terminal
        finally:
            if launch.is_command:
                await self._stop(name)

    async def wait(self, name: str) -> Run:
        return history.run_of(*await self._follow(name))

    async def log(self, name: str, tail: int | None = None) -> str:
        job, pod = await self._read(name)
        if job is None:
            raise NotFound(f"there is no run {name}", where=self._pod.name)
        status = pod and pod.status.of_container(labels_of(job)[APPLICATION])
        if not (pod and status and status.container_id):
            return ""
        query = [("container", status.name), *([("tailLines", str(tail))] if tail else [])]
        path = paths.pod(self._tenant.namespace, pod.metadata.name, "log")
        return (await (await self._context.cluster()).fetch(path, query) or b"").decode(errors="replace")

    def masked(self, application: Application, text: str) -> str:
        return mask_secrets(text, self._context.variables(self._pod, generate=True)[application.name].values())

    async def _live(self) -> Object | None:
        if not self._context.exists():
            return None
        cluster, own = await self._context.cluster(), self._tenant.owned_by(self._pod.name)
        for kind in sorted(API_VERSIONS, key=lambda kind: kind != self._pod.effective_workload):
            live = await cluster.get(workload_path(kind, self._tenant.namespace, self._pod.name))
            if live is not None and own(labels_of(live)):
                return live
        return None

    async def _start(self, launch: Launch, workload: Manifest) -> str:
        cluster = await self._context.cluster()
        jobs = [job for job in await history.pod_jobs(cluster, self._tenant, self._pod.name) if _is_of(job, launch)]
        if not launch.is_command and not all(map(history.ending_of, jobs)):
            raise AlreadyRunning(launch, self._pod.name)
        number = max(map(history.number_of, jobs), default=0) + 1
        try:
            job = await self._create(
                cluster, launch, job_manifest(self._tenant, self._pod.name, launch, workload, number)
            )
        except Conflict:
            raise AlreadyRunning(launch, self._pod.name) from None
        for old in _oldest(jobs):
            await cluster.delete(self._path(old["metadata"]["name"]), uid=old["metadata"]["uid"])
        return str(job["metadata"]["name"])

    async def _create(self, cluster: Cluster, launch: Launch, manifest: Manifest) -> Object:
        """Raises `Conflict` if somebody else, or the job's schedule, has just started a run."""
        path = self._context.path(BATCH, "cronjobs", base_name(self._pod.name, launch.application, launch.job))
        schedule = None if launch.is_command else await cluster.get(path)
        if schedule is None or not self._tenant.owned_by(self._pod.name)(labels_of(schedule)):
            return await cluster.create(self._path(), manifest)
        await _require_status(cluster, path)
        manifest["metadata"]["ownerReferences"] = [_reference(schedule, "CronJob") | {"controller": True}]
        job = await cluster.create(self._path(), manifest)
        try:
            await _count_as_active(cluster, path, job)
        except Trouble:
            await cluster.delete(self._path(job["metadata"]["name"]), uid=job["metadata"]["uid"])
            raise
        return job

    async def _follow(self, name: str, *, until_started: bool = False) -> tuple[Object, PodRow | None]:
        """The Job and its pod once it has ended, or started; a run that cannot start is given up."""
        pause, began, missing_since = _FIRST_PAUSE, time.monotonic(), None
        while True:
            job, pod = await self._read(name)
            if job is None:
                raise Transient(f"Job {name} was deleted before its end", where=self._pod.name)
            obstacle, now = history.obstacle(pod), time.monotonic()
            if history.ending_of(job) or (until_started and not obstacle):
                return job, pod
            missing_since = (missing_since or now) if pod and unavailable_images([pod]) else None
            if obstacle and (now - began > TIME_TO_START or now - (missing_since or now) > GRACE):
                await self._give_up(job, obstacle)
            if now - began > job["spec"]["activeDeadlineSeconds"] + TIME_TO_START + MAX_GRACE_PERIOD:
                raise Trouble(f"Job {name} does not end", where=self._pod.name, fix="check whether its node is running")
            await asyncio.sleep(pause := min(pause * 1.3, _LONGEST_PAUSE))

    async def _give_up(self, job: Object, reason: str) -> None:
        if history.NEVER_STARTED not in job["metadata"]["annotations"]:
            patch = {"metadata": {"annotations": {history.NEVER_STARTED: reason}}, "spec": {"activeDeadlineSeconds": 1}}
            await (await self._context.cluster()).patch(self._path(job["metadata"]["name"]), patch)

    async def _stop(self, name: str) -> None:
        """A pod that is ended by its deadline keeps its log."""
        job, pod = await self._read(name)
        if job is None or history.ending_of(job):
            return
        if pod is None or history.obstacle(pod):
            return await self._give_up(job, "it was cancelled")
        with suppress(Absent):
            path = paths.pod(self._tenant.namespace, pod.metadata.name)
            await (await self._context.cluster()).patch(path, {"spec": {"activeDeadlineSeconds": 1}})
        return None

    async def _read(self, name: str) -> tuple[Object | None, PodRow | None]:
        """The Job is read first, so that its pod is no older than it."""
        cluster = await self._context.cluster()
        job = await cluster.get(self._path(name))
        if job is None or JOB_OF not in labels_of(job) or not self._tenant.owned_by(self._pod.name)(labels_of(job)):
            return None, None
        pods = await cluster.list(paths.pods(self._tenant.namespace), PodRow, labels=f"{JOB_OF}={self._pod.name}")
        return job, history.pod_of(job, pods)

    def _path(self, name: str = "") -> str:
        return self._context.path(BATCH, "jobs", name)


async def _require_status(cluster: Cluster, path: str) -> None:
    """The role `edit` lacks this permission; the patch changes nothing."""
    try:
        await cluster.patch(f"{path}/status", {})
    except Forbidden as error:
        what = f"a run by hand could overlap with a scheduled one: {error.what}"
        raise Refusal(what, where=error.where, fix="ask for the permission to patch cronjobs/status") from None


async def _count_as_active(cluster: Cluster, path: str, job: Object) -> None:
    """A CronJob waits only for the Jobs in its status (kubernetes, pkg/controller/cronjob, `syncCronJob`)."""
    schedule = await cluster.get(path) or {"metadata": {}}
    active = schedule.get("status", {}).get("active") or ()
    for entry in (entry for entry in active if entry["uid"] != job["metadata"]["uid"]):
        other = await cluster.get(paths.item(BATCH, "jobs", entry["namespace"], entry["name"]))
        if other is not None and not history.ending_of(other):
            raise Conflict(f"Job {entry['name']} is running")
    reference = _reference(job, "Job") | {"namespace": job["metadata"]["namespace"]}
    version = {"resourceVersion": schedule["metadata"].get("resourceVersion")}
    try:
        await cluster.patch(f"{path}/status", {"metadata": version, "status": {"active": [reference]}})
    except Conflict:
        await _count_as_active(cluster, path, job)


def _reference(target: Object, kind: str) -> Object:
    return {"apiVersion": BATCH, "kind": kind, "name": target["metadata"]["name"], "uid": target["metadata"]["uid"]}


def _is_of(job: Object, launch: Launch) -> bool:
    return (labels_of(job)[APPLICATION], labels_of(job)[JOB]) == (launch.application, launch.job)


def _oldest(jobs: Sequence[Object]) -> list[Object]:
    """The Jobs that have ended, and are not among the newest with the same result."""
    alike = defaultdict(list)
    for job in jobs:
        if ending := history.ending_of(job):
            alike[ending["type"]].append(job)
    return [job for ended in alike.values() for job in ended[:-KEPT]]
