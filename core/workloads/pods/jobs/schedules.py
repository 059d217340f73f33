"""Compares the CronJobs of a pod with the declaration, and finds what is left of jobs that are no longer declared."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Change, Report
from core.kube.client.errors import Forbidden
from core.kube.rows import DIGEST, AnyRow, Metadata
from core.model.schema.container import COMMANDS
from core.model.schema.pod import KubernetesPod
from core.support.errors import Unknown
from core.workloads.jobs.runs import Launch
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.jobs.manifests import BATCH, JOB, JOB_OF, cron_manifest
from core.workloads.pods.jobs.runner import PodJobs
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.rendering import Manifest, digest_of
from core.workloads.tenant import APPLICATION, ID

RESOURCES = {"CronJob": (BATCH, "cronjobs"), "Job": (BATCH, "jobs")}


class Schedules:
    """Probe and apply of a pod's CronJobs. A run that is going on keeps its version."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context, self._pod = context, pod

    async def probe(self) -> Sequence[Change]:
        try:
            desired = await self._desired(generate=False)
        except Unknown as unknown:
            return [Change("create", f"schedules of {self._pod.name}", after=unknown.details)]
        live = await self._live()
        return [_change(manifest, live) for manifest in desired if _differs(manifest, live)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, live = await self._context.cluster(), await self._live()
        for manifest in (manifest for manifest in await self._desired(generate=True) if _differs(manifest, live)):
            await apply_owned(cluster, manifest, self._context.tenant.owned_by(self._pod.name))
            report(f"CronJob {manifest['metadata']['name']} runs at `{manifest['spec']['schedule']}`, in UTC")

    async def _desired(self, *, generate: bool) -> list[Manifest]:
        pod, workload = self._pod, await PodJobs(self._context, self._pod).as_installed(generate=generate)
        return [
            cron_manifest(self._context.tenant, pod.name, Launch.of_schedule(application, job), workload, job.schedule)
            for application in pod.applications
            for job in application.jobs
            if job.schedule
        ]

    async def _live(self) -> dict[str, Manifest]:
        context, selector = self._context, f"{self._context.tenant.pod_selector},{JOB_OF}"
        rows = await context.lists.rows(context.path(*RESOURCES["CronJob"]), dict, selector) if context.exists() else ()
        return {row["metadata"]["name"]: row for row in rows}


def _differs(manifest: Manifest, live: dict[str, Manifest]) -> bool:
    metadata = live.get(manifest["metadata"]["name"], {}).get("metadata", {})
    return bool((metadata.get("annotations") or {}).get(DIGEST) != digest_of(manifest))


def _change(manifest: Manifest, live: dict[str, Manifest]) -> Change:
    name, after = manifest["metadata"]["name"], _summary(manifest)
    if name not in live:
        return Change("create", f"CronJob {name}", after=after)
    before = _summary(live[name])
    rest = "\nthe new settings of its job or application" * (before == after)
    return Change("update", f"CronJob {name}", before=before, after=after + rest)


def _summary(cron_job: Manifest) -> str:
    image = cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["image"]
    return f"schedule {cron_job['spec']['schedule']}\nimage {image}"


async def undeclared_jobs(context: WorkloadContext) -> list[tuple[str, Metadata]]:
    """The CronJobs and Jobs, by kind, whose job has left the document or has lost its schedule."""
    applications = [(pod.name, application) for pod in context.pods for application in pod.applications]
    jobs = {(pod, application.name, job.name): job for pod, application in applications for job in application.jobs}
    declared = {
        "CronJob": {key for key, job in jobs.items() if job.schedule},
        "Job": {*jobs, *((pod, application.name, COMMANDS) for pod, application in applications)},
    }
    try:
        rows = [(kind, row.metadata) for kind in RESOURCES for row in await _listed(context, kind)]
    except Forbidden:
        # Whoever may not list them in a shared cluster has created none, and needs no such right without jobs.
        if jobs:
            raise
        return []
    return [(kind, metadata) for kind, metadata in rows if _job_of(metadata) not in declared[kind]]


def _job_of(metadata: Metadata) -> tuple[str, ...]:
    return tuple(metadata.labels.get(label, "") for label in (ID, APPLICATION, JOB))


async def _listed(context: WorkloadContext, kind: str) -> Sequence[AnyRow]:
    return await context.lists.rows(context.path(*RESOURCES[kind]), AnyRow, f"{context.tenant.pod_selector},{JOB_OF}")
