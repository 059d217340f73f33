"""Workloads (kubernetes/pkg/printers/internalversion: printDeployment and similar functions)."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from core.agent.common.periods import age_text
from core.api.tables import Column, Health, LiveRow
from core.kube.rows import (
    CronJobRow,
    DaemonSetRow,
    JobRow,
    ReplicationControllerRow,
    WorkloadRow,
)
from core.kube.rows.status_text import is_true
from core.kube.tables.columns import AGE, NAME, NAMESPACE, age_column, joined, label_list, number, ratio, text

Replicated = WorkloadRow | ReplicationControllerRow


def health(row: Replicated) -> Health:
    """Whether all desired replicas are ready, and the latest generation was observed."""
    if is_true(row.status.conditions, "ReplicaFailure"):
        return "bad"
    if getattr(row.spec, "paused", False):
        return "warn"
    if row.status.observed_generation < row.metadata.generation:
        return "busy"
    if row.status.ready_replicas >= row.spec.replicas:
        return "good" if row.status.replicas == row.spec.replicas else "busy"
    stuck = any(condition.type == "Progressing" and condition.status == "False" for condition in row.status.conditions)
    return "bad" if stuck or not row.status.ready_replicas else "warn"


def daemon_health(row: DaemonSetRow) -> Health:
    """Whether the pod is ready on every selected node."""
    if row.status.number_ready >= row.status.desired_number_scheduled:
        return "good"
    return "warn" if row.status.number_ready else "bad"


def job_status(row: JobRow) -> str:
    """The STATUS column of kubectl."""
    for condition, status in (("Complete", "Complete"), ("Failed", "Failed"), ("Suspended", "Suspended")):
        if is_true(row.status.conditions, condition):
            return status
    return "Terminating" if row.metadata.deletion_timestamp else "Running"


def job_health(row: JobRow) -> Health:
    """A failed job is bad; a running job with failed pods needs attention."""
    status = job_status(row)
    if status == "Complete":
        return "done"
    if status == "Failed":
        return "bad"
    return "warn" if row.status.failed or status == "Suspended" else "busy"


def cron_health(row: CronJobRow) -> Health:
    """A suspended CronJob needs attention, because it starts no jobs."""
    return "warn" if row.spec.suspend else "good"


def _desired(row: Any) -> int:
    replicas: int = row.spec.replicas
    return replicas


def _ready(row: Any) -> int:
    replicas: int = row.status.ready_replicas
    return replicas


def _containers(row: Any) -> str:
    return joined(container.name for container in row.spec.template.spec.containers)


def _images(row: Any) -> str:
    return joined(container.image for container in row.spec.template.spec.containers)


def _selector(row: Any) -> str:
    selector = row.spec.selector
    return label_list(selector) if isinstance(selector, dict) else str(selector)


_CONTAINERS = (text("CONTAINERS", _containers, wide=True), text("IMAGES", _images, wide=True))
_SELECTOR = text("SELECTOR", _selector, wide=True)

DEPLOYMENT = (
    NAMESPACE,
    NAME,
    ratio("READY", _ready, _desired),
    number("UP-TO-DATE", lambda row: row.status.updated_replicas),
    number("AVAILABLE", lambda row: row.status.available_replicas),
    AGE,
    *_CONTAINERS,
    _SELECTOR,
)

REPLICA_SET = (
    NAMESPACE,
    NAME,
    number("DESIRED", _desired),
    number("CURRENT", lambda row: row.status.replicas),
    number("READY", _ready),
    AGE,
    *_CONTAINERS,
    _SELECTOR,
)

STATEFUL_SET = (NAMESPACE, NAME, ratio("READY", _ready, _desired), AGE, *_CONTAINERS)

DAEMON_SET = (
    NAMESPACE,
    NAME,
    number("DESIRED", lambda row: row.status.desired_number_scheduled),
    number("CURRENT", lambda row: row.status.current_number_scheduled),
    number("READY", lambda row: row.status.number_ready),
    number("UP-TO-DATE", lambda row: row.status.updated_number_scheduled),
    number("AVAILABLE", lambda row: row.status.number_available),
    text("NODE SELECTOR", lambda row: label_list(row.spec.template.spec.node_selector)),
    AGE,
    *_CONTAINERS,
    _SELECTOR,
)


def _completions(job: JobRow) -> int:
    """Without a number, the completion of any pod is sufficient."""
    return job.spec.completions if job.spec.completions is not None else 1


def _duration_seconds(live: LiveRow, now: float) -> float | None:
    job = live.row
    if job.status.start_time is None:
        return None
    end = job.status.completion_time.timestamp() if job.status.completion_time else now
    return float(end - job.status.start_time.timestamp())


def _duration(live: LiveRow, now: float) -> str:
    seconds = _duration_seconds(live, now)
    return "" if seconds is None else age_text(max(0, int(seconds)))


def _duration_key(live: LiveRow) -> tuple[float, ...]:
    job = live.row
    if job.status.start_time is None:
        return (-1.0,)
    end = job.status.completion_time or datetime.now(UTC)
    return ((end - job.status.start_time).total_seconds(),)


JOB = (
    NAMESPACE,
    NAME,
    text("STATUS", job_status),
    ratio("COMPLETIONS", lambda job: job.status.succeeded, _completions),
    Column("DURATION", _duration, _duration_key, right=True, ages=True, amount=_duration_seconds, seconds=True),
    AGE,
    *_CONTAINERS,
    _SELECTOR,
)

CRON_JOB = (
    NAMESPACE,
    NAME,
    text("SCHEDULE", lambda row: str(row.spec.schedule)),
    text("TIMEZONE", lambda row: str(row.spec.time_zone)),
    text("SUSPEND", lambda row: str(row.spec.suspend)),
    number("ACTIVE", lambda row: len(row.status.active)),
    age_column("LAST SCHEDULE", lambda row: row.status.last_schedule_time),
    AGE,
)
