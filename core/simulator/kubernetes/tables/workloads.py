"""Columns for workloads and autoscalers.

Source: k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from datetime import UTC, datetime

from core.simulator.kubernetes.tables.column import (
    AGE,
    CONTAINERS,
    IMAGES,
    NAME,
    NONE,
    SELECTOR,
    UNKNOWN,
    TableColumn,
    age,
    at,
    condition,
    count,
    duration,
    labels,
    parse_timestamp,
    selector,
)
from core.simulator.kubernetes.unstructured import Object


def _number(name: str, path: str) -> TableColumn:
    return TableColumn(name, at(path, 0), "integer")


def _ready_of(obj: Object) -> str:
    return f"{obj.get('status', {}).get('readyReplicas', 0)}/{obj.get('spec', {}).get('replicas', 0)}"


def _job_status(job: Object) -> str:
    for kind, text in (("Complete", "Complete"), ("Failed", "Failed"), ("Suspended", "Suspended")):
        job_condition = condition(job, kind)
        if job_condition is not None and job_condition.get("status") == "True":
            return text
    return "Terminating" if "deletionTimestamp" in job["metadata"] else "Running"


def _completions(job: Object) -> str:
    spec, succeeded = job.get("spec", {}), job.get("status", {}).get("succeeded", 0)
    if "completions" in spec:
        return f"{succeeded}/{spec['completions']}"
    parallel = spec.get("parallelism", 0)
    return f"{succeeded}/1 of {parallel}" if parallel > 1 else f"{succeeded}/1"


def _job_duration(job: Object) -> str:
    status = job.get("status", {})
    start, end = parse_timestamp(status.get("startTime")), parse_timestamp(status.get("completionTime"))
    return "" if start is None else duration(((end or datetime.now(UTC)) - start).total_seconds())


def _last_schedule(job: Object) -> str:
    last = age("status.lastScheduleTime")(job)
    return NONE if last == UNKNOWN else last


def _targets(scaler: Object) -> str:
    metrics, current = scaler.get("spec", {}).get("metrics") or (), scaler.get("status", {}).get("currentMetrics") or ()
    targets = []
    for index, metric in enumerate(metrics):
        resource = metric.get("resource") or {}
        target = (resource.get("target") or {}).get("averageUtilization")
        now = (current[index].get("resource") or {}).get("current", {}) if index < len(current) else {}
        utilization = f"{now['averageUtilization']}%" if "averageUtilization" in now else UNKNOWN
        targets.append(f"{resource.get('name', metric.get('type'))}: {utilization}/{target}%")
    return ", ".join(targets) or NONE


def _reference(scaler: Object) -> str:
    target = scaler.get("spec", {}).get("scaleTargetRef") or {}
    return f"{target.get('kind')}/{target.get('name')}"


def _controller(revision: Object) -> str:
    owner = next(
        (reference for reference in revision["metadata"].get("ownerReferences") or () if reference.get("controller")),
        None,
    )
    if owner is None:
        return NONE
    group = owner["apiVersion"].rpartition("/")[0]
    return f"{owner['kind'].lower()}.{group}/{owner['name']}"


_REPLICAS = (
    _number("Desired", "spec.replicas"),
    _number("Current", "status.replicas"),
    _number("Ready", "status.readyReplicas"),
)
_PLAIN_SELECTOR = TableColumn("Selector", lambda obj: labels(obj.get("spec", {}).get("selector")), priority=1)

REPLICA_SET = (NAME, *_REPLICAS, AGE, CONTAINERS, IMAGES, SELECTOR)
REPLICATION_CONTROLLER = (NAME, *_REPLICAS, AGE, CONTAINERS, IMAGES, _PLAIN_SELECTOR)
DEPLOYMENT = (
    NAME,
    TableColumn("Ready", _ready_of),
    TableColumn("Up-to-date", lambda obj: str(obj.get("status", {}).get("updatedReplicas", 0))),
    TableColumn("Available", lambda obj: str(obj.get("status", {}).get("availableReplicas", 0))),
    AGE,
    CONTAINERS,
    IMAGES,
    SELECTOR,
)
STATEFUL_SET = (NAME, TableColumn("Ready", _ready_of), AGE, CONTAINERS, IMAGES)
DAEMON_SET = (
    NAME,
    _number("Desired", "status.desiredNumberScheduled"),
    _number("Current", "status.currentNumberScheduled"),
    _number("Ready", "status.numberReady"),
    _number("Up-to-date", "status.updatedNumberScheduled"),
    _number("Available", "status.numberAvailable"),
    TableColumn("Node Selector", lambda obj: labels(at("spec.template.spec.nodeSelector", {})(obj))),  # type: ignore[arg-type]
    AGE,
    CONTAINERS,
    IMAGES,
    SELECTOR,
)
JOB = (
    NAME,
    TableColumn("Status", _job_status),
    TableColumn("Completions", _completions),
    TableColumn("Duration", _job_duration),
    AGE,
    CONTAINERS,
    IMAGES,
    SELECTOR,
)
CRON_JOB = (
    NAME,
    TableColumn("Schedule", at("spec.schedule")),
    TableColumn("Timezone", at("spec.timeZone", NONE)),
    TableColumn("Suspend", at("spec.suspend", False), "boolean"),
    TableColumn("Active", count("status.active"), "integer"),
    TableColumn("Last Schedule", _last_schedule),
    AGE,
    CONTAINERS,
    IMAGES,
    TableColumn("Selector", lambda obj: selector(None), priority=1),
)
AUTOSCALER = (
    NAME,
    TableColumn("Reference", _reference),
    TableColumn("Targets", _targets),
    TableColumn("MinPods", lambda obj: str(obj.get("spec", {}).get("minReplicas", UNKNOWN))),
    TableColumn("MaxPods", lambda obj: str(obj.get("spec", {}).get("maxReplicas", UNKNOWN))),
    TableColumn("Replicas", lambda obj: str(obj.get("status", {}).get("currentReplicas", 0))),
    AGE,
)
CONTROLLER_REVISION = (NAME, TableColumn("Controller", _controller), TableColumn("Revision", at("revision", 0)), AGE)
