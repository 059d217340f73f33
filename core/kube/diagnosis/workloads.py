"""Why a workload has fewer pods than desired: what its controller reports, then the problems of its pods."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.api.objects import Target
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of, event_evidence
from core.kube.diagnosis.objects import FullCondition, Job, Pod, Workload
from core.kube.diagnosis.phrases import count_noun, for_time, one_line
from core.kube.diagnosis.pods import diagnose_pod
from core.kube.rows import CronJobRow, DaemonSetRow
from core.kube.tables.kinds import POD

_LEVELS = ("bad", "warn", "busy")
_FORBIDDEN = re.compile(r"(?:is forbidden|error looking up service account [^:]+): (.*)", re.DOTALL)
_QUOTA = re.compile(r"exceeded quota: ([^,]+), (.*)", re.DOTALL)

_JOB_ENDS = {
    "BackoffLimitExceeded": "gave up: too many of its pods failed",
    "DeadlineExceeded": "was ended because it ran longer than its deadline",
    "PodFailurePolicy": "gave up, as its pod failure policy requires",
    "MaxFailedIndexesExceeded": "gave up: too many of its indexes failed",
    "FailedIndexes": "ended, but some of its indexes failed",
}
"""The reasons of a failed job (k8s.io/api/batch/v1/types.go)."""


@dataclass(frozen=True, slots=True)
class Example:
    """A pod that represents several with the same problem."""

    pod: Pod
    count: int = 1


def examples(pods: Iterable[Pod], facts: Facts, limit: int = 3) -> list[Example]:
    """One pod for each cause, the worst and most frequent first.

    Its events and its node are read only then, so that a thousand broken pods need no more requests than one.
    """
    by_cause: dict[tuple[str, str], tuple[int, Example]] = {}
    for pod in pods:
        findings = diagnose_pod(pod, facts)
        if findings:
            owner = next((owner.uid for owner in pod.metadata.owner_references if owner.controller), pod.metadata.uid)
            level, example = by_cause.get((owner, findings[0].cause), (_level(findings[0]), Example(pod, 0)))
            by_cause[owner, findings[0].cause] = level, replace(example, count=example.count + 1)
    return [example for _, example in sorted(by_cause.values(), key=lambda entry: (entry[0], -entry[1].count))][:limit]


def pod_findings(samples: Sequence[Example], facts: Facts) -> list[Finding]:
    """What is wrong with these pods; each finding links to its pod."""
    findings: list[Finding] = []
    for example in samples:
        metadata = example.pod.metadata
        for finding in diagnose_pod(example.pod, facts):
            suffix = f" (and {count_noun(example.count - 1, 'other pod')})" if example.count > 1 else ""
            link = ActionLink("why", facts.target(POD, metadata.name, metadata.namespace, example.pod))
            findings.append(replace(finding, text=finding.text + suffix, link=link))
    return sorted(findings, key=_level)


def diagnose_workload(target: Target, workload: Workload, facts: Facts) -> Iterator[Finding]:
    """What is wrong with a Deployment, ReplicaSet or StatefulSet itself."""
    name = workload.metadata.name
    yield from cannot_create(target, workload.status.conditions, facts)
    if workload.spec.replicas == 0:
        yield Finding("scaled-to-zero", f"{name} is scaled to 0", "warn", remedies=(ActionLink("scale", target),))
    outdated = workload.status.updated_replicas < workload.spec.replicas
    if workload.spec.paused and outdated:
        text = f"the rollout of {name} is paused, so its last change does not reach all pods"
        yield Finding("paused", text, "warn", remedies=(ActionLink("hold", target),))
    yield from rollout_stuck(target, workload.status.conditions, facts)


def cannot_create(target: Target, conditions: Sequence[FullCondition], facts: Facts) -> Iterator[Finding]:
    """The API server refuses its pods (kubernetes/pkg/controller/controller_utils.go, `FailedCreatePodReason`).

    A ReplicaSet says so in a condition, which its Deployment repeats; the others say so only in events.
    """
    condition = condition_of(conditions, "ReplicaFailure")
    event = facts.event(target.uid, ("FailedCreate",))
    evidence: tuple[Evidence, ...]
    if condition is not None and condition.status == "True":
        message, evidence = condition.message, (condition_evidence(condition, ActionLink("describe", target)),)
    elif event is not None and not conditions:
        message, evidence = event.message, event_evidence(event, facts.cluster)
    else:
        return
    remedies = (ActionLink("edit", target),)
    yield Finding(
        "refused", f"no pod of {target.name} can be created: {_refusal(message)}", "bad", evidence, None, remedies
    )


def rollout_stuck(target: Target, conditions: Sequence[FullCondition], facts: Facts) -> Iterator[Finding]:
    """Its rollout made no progress before the deadline (kubernetes/pkg/controller/deployment/progress.go)."""
    condition = condition_of(conditions, "Progressing")
    if condition is not None and condition.reason == "ProgressDeadlineExceeded":
        text = f"the rollout of {target.name} makes no progress{for_time(condition.last_transition_time, facts.now)}"
        evidence = (condition_evidence(condition, ActionLink("history", target)),)
        yield Finding("stuck", text, "warn", evidence, ActionLink("history", target), (ActionLink("undo", target),))


def diagnose_job(target: Target, job: Job, facts: Facts) -> Iterator[Finding]:
    """What is wrong with a job itself."""
    yield from cannot_create(target, (), facts)
    failed = condition_of(job.status.conditions, "Failed")
    if failed is not None and failed.status == "True":
        outcome = _JOB_ENDS.get(failed.reason, f"failed: {one_line(failed.message)}")
        yield Finding(
            "job-failed",
            f"{target.name} {outcome}",
            "bad",
            (condition_evidence(failed),),
            ActionLink("describe", target),
        )
    elif job.spec.suspend:
        yield Finding(
            "suspended",
            f"{target.name} is suspended, so it starts no pods",
            "warn",
            remedies=(ActionLink("edit", target),),
        )


def diagnose_cron_job(target: Target, cron: CronJobRow, facts: Facts) -> Iterator[Finding]:
    """What is wrong with a CronJob itself (kubernetes/pkg/controller/cronjob/cronjob_controllerv2.go)."""
    if cron.spec.suspend:
        text = f"{target.name} is suspended, so it starts no jobs"
        yield Finding("suspended", text, "warn", remedies=(ActionLink("suspend", target),))
    reasons = (
        "UnparseableSchedule",
        "InvalidSchedule",
        "UnknownTimeZone",
        "FailedCreate",
        "MissSchedule",
        "TooManyMissedTimes",
    )
    event = facts.event(target.uid, reasons)
    if event is not None:
        text = f"{target.name} did not start a job: {one_line(event.message)}"
        yield Finding(
            "schedule", text, "bad", event_evidence(event, facts.cluster), remedies=(ActionLink("edit", target),)
        )


def replica_counts(workload: Workload | DaemonSetRow) -> tuple[int, int]:
    """The ready and the desired pods of a workload."""
    if isinstance(workload, DaemonSetRow):
        return workload.status.number_ready, workload.status.desired_number_scheduled
    return workload.status.ready_replicas, workload.spec.replicas


def _refusal(message: str) -> str:
    match = _FORBIDDEN.search(message)
    text = match[1] if match else message
    if quota := _QUOTA.search(text):
        return f"it would exceed the quota {quota[1]} ({one_line(quota[2])})"
    return one_line(text)


def _level(finding: Finding) -> int:
    return _LEVELS.index(finding.health) if finding.health in _LEVELS else len(_LEVELS)
