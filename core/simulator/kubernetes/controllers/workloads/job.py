"""Jobs: pods that run to completion until enough of them have succeeded.

Rules: kubernetes/pkg/controller/job.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, RequeueAfter, SetStatus
from core.simulator.kubernetes.controllers.workloads.template import new_pod
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import (
    Object,
    format_time,
    has_condition,
    is_terminating,
    key_of,
    parse_time,
    reference,
    safe_hash,
    uid_of,
)

RESOURCE = "jobs.batch"


def reconcile(job: Object, pods: Sequence[PodRow], now: float) -> Iterator[Change]:
    """`pods` are the pods that the Job controls."""
    if is_finished(job):
        yield from _delete_expired(job, now)
        return
    if is_terminating(job):
        return
    active = [pod for pod in pods if pod.active]
    failure = _find_failure(job, pods, now)
    enough = _count_succeeded(pods) >= _count_required(job, pods)
    if failure or enough or job["spec"].get("suspend"):
        for pod in active:
            yield Delete("pods", pod.key, pod.uid)
    else:
        yield from _create_pods(job, pods, active, now)
        yield from _check_deadline(job, now)
    ended = ("Failed", *failure) if failure else ("Complete", "CompletionsReached", "") if enough else None
    yield from _update_status(job, pods, ended, now)


def is_finished(job: Object) -> bool:
    """Whether the Job is complete or failed."""
    return has_condition(job, "Complete") or has_condition(job, "Failed")


def _count_succeeded(pods: Sequence[PodRow]) -> int:
    return sum(pod.phase == "Succeeded" for pod in pods)


def _count_required(job: Object, pods: Sequence[PodRow]) -> int:
    """How many pods must succeed; without `completions` one is enough once all others have ended."""
    completions = job["spec"].get("completions")
    if completions is not None:
        return int(completions)
    succeeded = _count_succeeded(pods)
    return succeeded if succeeded and not any(pod.active for pod in pods) else succeeded + 1


def _find_failure(job: Object, pods: Sequence[PodRow], now: float) -> tuple[str, str] | None:
    failures = sum(pod.phase == "Failed" for pod in pods)
    if failures > job["spec"].get("backoffLimit", 6):
        return "BackoffLimitExceeded", "Job has reached the specified backoff limit"
    limit, since = job["spec"].get("activeDeadlineSeconds"), _start_time(job, now)
    if limit is not None and now >= since + limit:
        return "DeadlineExceeded", "Job was active longer than specified deadline"
    return None


def _start_time(job: Object, now: float) -> float:
    start = (job.get("status") or {}).get("startTime")
    return parse_time(start) if start else now


def _check_deadline(job: Object, now: float) -> Iterator[Change]:
    if (limit := job["spec"].get("activeDeadlineSeconds")) is not None:
        yield RequeueAfter(max(0.1, _start_time(job, now) + limit - now))


def _create_pods(job: Object, pods: Sequence[PodRow], active: Sequence[PodRow], now: float) -> Iterator[Change]:
    parallel, completions = job["spec"].get("parallelism", 1), job["spec"].get("completions")
    if completions is not None:
        parallel = min(parallel, completions - _count_succeeded(pods))
    elif _count_succeeded(pods):
        return
    for number in range(parallel - len(active)):
        name = f"{job['metadata']['name']}-{safe_hash(f'{uid_of(job)}/{now}/{number}', 5)}"
        yield Create("pods", new_pod(RESOURCE, job, job["spec"]["template"], name))
        yield Emit(reference(RESOURCE, job), "SuccessfulCreate", f"Created pod: {name}")


def _update_status(
    job: Object, pods: Sequence[PodRow], ended: tuple[str, str, str] | None, now: float
) -> Iterator[Change]:
    old: Object = job.get("status") or {}
    counts = {
        "active": sum(pod.active for pod in pods) if ended is None else 0,
        "failed": sum(pod.phase == "Failed" for pod in pods),
        "ready": sum(pod.ready for pod in pods if pod.active) if ended is None else 0,
        "succeeded": _count_succeeded(pods),
    }
    status: Object = {name: count for name, count in counts.items() if count or name == "ready"}
    status["startTime"] = old.get("startTime") or format_time(now)
    if ended is not None:
        status |= {"conditions": _conditions(ended, now)}
        if ended[0] == "Complete":
            status["completionTime"] = format_time(now)
        yield Emit(reference(RESOURCE, job), *_final_event(ended))
    if status != old:
        yield SetStatus(RESOURCE, key_of(job), status)


def _conditions(ended: tuple[str, str, str], now: float) -> list[Object]:
    kind, reason, message = ended
    fields = {"status": "True", "reason": reason, "message": message, "lastProbeTime": format_time(now)}
    before = "SuccessCriteriaMet" if kind == "Complete" else "FailureTarget"
    return [
        {"type": condition_type, **fields, "lastTransitionTime": format_time(now)} for condition_type in (before, kind)
    ]


def _final_event(ended: tuple[str, str, str]) -> tuple[str, str, str]:
    kind, reason, message = ended
    return ("Completed", "Job completed", "Normal") if kind == "Complete" else (reason, message, "Warning")


def _delete_expired(job: Object, now: float) -> Iterator[Change]:
    """Delete a finished Job after `ttlSecondsAfterFinished`."""
    ttl = job["spec"].get("ttlSecondsAfterFinished")
    if ttl is None or is_terminating(job):
        return
    ends = [parse_time(condition["lastTransitionTime"]) for condition in job["status"]["conditions"]]
    if now >= max(ends) + ttl:
        yield Delete(RESOURCE, key_of(job), uid_of(job))
    else:
        yield RequeueAfter(max(ends) + ttl - now)
