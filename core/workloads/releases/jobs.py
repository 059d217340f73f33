"""Finds the failed Jobs among the objects of a manifest or a release."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from core.api.health import JOBS_SUCCEED
from core.api.status import ConditionStatus
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.support.cleaning import clean_line
from core.workloads.object_reference import ObjectRef


async def job_conditions(cluster: Cluster, live: Mapping[ObjectRef, Object]) -> tuple[ConditionStatus, ...]:
    """The condition while a Job has failed, or the last finished one of a CronJob; otherwise none."""
    schedules = {name: body for name, body in live.items() if name.built_in == "CronJob"}
    namespaces = {name.namespace for name in schedules}
    listed = await asyncio.gather(*(cluster.list(paths.collection("batch/v1", "jobs", n), dict) for n in namespaces))
    started = [job for jobs in listed for job in jobs]
    jobs = [body for name, body in live.items() if name.built_in == "Job"]
    jobs += [job for schedule in schedules.values() for job in _last_finished(schedule, started)]
    failures = [_describe(job, failure) for job in jobs if (failure := _condition(job, "Failed"))]
    return (ConditionStatus(JOBS_SUCCEED, "False", "JobFailed", "; ".join(failures)),) if failures else ()


def _last_finished(schedule: Object, jobs: Sequence[Object]) -> list[Object]:
    """A later success counts even if its Job is not kept (`successfulJobsHistoryLimit: 0`)."""
    uid, succeeded = schedule["metadata"]["uid"], schedule.get("status", {}).get("lastSuccessfulTime") or ""
    own = (job for job in jobs if any(owner["uid"] == uid for owner in job["metadata"].get("ownerReferences") or ()))
    finished = (job for job in own if _condition(job, "Failed") or _condition(job, "Complete"))
    return [job for job in sorted(finished, key=_created)[-1:] if _created(job) >= succeeded]


def _created(job: Object) -> str:
    return str(job["metadata"]["creationTimestamp"])


def _condition(job: Object, kind: str) -> Object | None:
    conditions = job.get("status", {}).get("conditions") or ()
    return next((entry for entry in conditions if entry["type"] == kind and entry["status"] == "True"), None)


def _describe(job: Object, failure: Object) -> str:
    namespace, name = job["metadata"]["namespace"], job["metadata"]["name"]
    cause = clean_line(failure.get("message") or failure.get("reason") or "no reason is given")
    return f"Job {namespace}/{name} has failed ({cause}); see `kubectl -n {namespace} logs job/{name}`"
