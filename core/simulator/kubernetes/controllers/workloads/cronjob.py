"""CronJobs: a Job for every minute that the schedule matches.

Rules: kubernetes/pkg/controller/cronjob.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, RequeueAfter, SetStatus
from core.simulator.kubernetes.controllers.workloads.job import RESOURCE as JOBS
from core.simulator.kubernetes.controllers.workloads.job import is_finished
from core.simulator.kubernetes.unstructured import (
    Object,
    format_time,
    has_condition,
    is_terminating,
    key_of,
    new_object,
    owner_reference,
    parse_time,
    reference,
    uid_of,
)

RESOURCE = "cronjobs.batch"

_SHORTHANDS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
}
_RANGES = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 6))


def reconcile(cron: Object, jobs: Sequence[Object], now: float) -> Iterator[Change]:
    """`jobs` are the Jobs that the CronJob owns."""
    if is_terminating(cron):
        return
    active = [job for job in jobs if not is_finished(job)]
    last = (cron.get("status") or {}).get("lastScheduleTime")
    minute = now - now % 60
    starts = not cron["spec"].get("suspend") and is_due(cron["spec"]["schedule"], minute)
    if starts and (last is None or parse_time(last) < minute):
        yield from _delete_active(cron, active)
        if not active or cron["spec"].get("concurrencyPolicy") != "Forbid":
            yield from _create_job(cron, minute)
            last = format_time(minute)
    yield from _delete_old_jobs(cron, jobs)
    yield from _update_status(cron, jobs, last)
    yield RequeueAfter(minute + 60 - now)


def is_due(schedule: str, moment: float) -> bool:
    """Whether a schedule (five fields of cron, or "@daily" and the like) matches this minute, in UTC."""
    fields = _SHORTHANDS.get(schedule, schedule).split()
    when = datetime.fromtimestamp(moment, UTC)
    values = (when.minute, when.hour, when.day, when.month, when.isoweekday() % 7)
    matches = [
        value in _expand_field(field, *limits) for field, value, limits in zip(fields, values, _RANGES, strict=True)
    ]
    days = matches[2] or matches[4] if "*" not in (fields[2][0], fields[4][0]) else matches[2] and matches[4]
    return matches[0] and matches[1] and matches[3] and days


def _expand_field(field: str, low: int, high: int) -> set[int]:
    values: set[int] = set()
    for part in field.split(","):
        span, _, step = part.partition("/")
        first, _, last = span.partition("-")
        start = low if first == "*" else int(first) % 7 if (low, high) == (0, 6) else int(first)
        end = int(last) if last else high if first == "*" or step else start
        values |= set(range(start, end + 1, int(step or 1)))
    return values


def _delete_active(cron: Object, active: Sequence[Object]) -> Iterator[Change]:
    if cron["spec"].get("concurrencyPolicy") == "Replace":
        yield from (Delete(JOBS, key_of(job), uid_of(job)) for job in active)


def _create_job(cron: Object, minute: float) -> Iterator[Change]:
    template = cron["spec"]["jobTemplate"]
    name = f"{cron['metadata']['name']}-{int(minute // 60)}"
    metadata = {
        **template.get("metadata", {}),
        "name": name,
        "namespace": cron["metadata"]["namespace"],
        "ownerReferences": [owner_reference(RESOURCE, cron)],
    }
    yield Create(JOBS, new_object(JOBS, metadata, spec=template["spec"]))
    yield Emit(reference(RESOURCE, cron), "SuccessfulCreate", f"Created job {name}")


def _delete_old_jobs(cron: Object, jobs: Sequence[Object]) -> Iterator[Change]:
    limits = (("Complete", "successfulJobsHistoryLimit", 3), ("Failed", "failedJobsHistoryLimit", 1))
    for kind, field, default in limits:
        ended = sorted((job for job in jobs if has_condition(job, kind)), key=lambda job: str(job["metadata"]["name"]))
        keep = cron["spec"].get(field, default)
        for job in ended[: len(ended) - keep] if len(ended) > keep else ():
            yield Delete(JOBS, key_of(job), uid_of(job))


def _update_status(cron: Object, jobs: Sequence[Object], last: str | None) -> Iterator[Change]:
    old: Object = cron.get("status") or {}
    active = [reference(JOBS, job) for job in jobs if not is_finished(job)]
    status: Object = {"active": active} if active else {}
    if last:
        status["lastScheduleTime"] = last
    ends = [job["status"]["completionTime"] for job in jobs if "completionTime" in (job.get("status") or {})]
    if last_success := max([*ends, old.get("lastSuccessfulTime", "")]):
        status["lastSuccessfulTime"] = last_success
    if status != old:
        yield SetStatus(RESOURCE, key_of(cron), status)
