"""Tests of the Job and CronJob controllers."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, SetStatus
from core.simulator.kubernetes.controllers.workloads import cronjob, job
from core.simulator.kubernetes.unstructured import Object, format_time
from tests.simulator.kubernetes.builders import NOW, meta, pod, row, template


def a_job(**spec: Any) -> Object:
    return {"metadata": meta("work"), "spec": {"completions": 1, "parallelism": 1, "template": template(), **spec}}


def changes(work: Object, *pods: Object, now: float = NOW) -> list[Change]:
    return list(job.reconcile(work, [row(manifest) for manifest in pods], now))


def created(planned: list[Change]) -> int:
    return sum(isinstance(change, Create) for change in planned)


def conditions(planned: list[Change]) -> dict[str, str]:
    status = next(entry.status for entry in planned if isinstance(entry, SetStatus))
    return {entry["type"]: entry["reason"] for entry in status.get("conditions", ())}


def test_job_runs_pods_up_to_its_parallelism() -> None:
    assert created(changes(a_job(completions=5, parallelism=2))) == 2
    assert created(changes(a_job(completions=5, parallelism=2), pod("a", ready=False))) == 1
    almost = [pod(name, phase="Succeeded") for name in "abcd"]
    assert created(changes(a_job(completions=5, parallelism=2), *almost)) == 1


def test_job_completes_after_enough_successes() -> None:
    planned = changes(a_job(), pod("a", phase="Succeeded"))
    assert conditions(planned) == {"SuccessCriteriaMet": "CompletionsReached", "Complete": "CompletionsReached"}


def test_job_fails_at_the_backoff_limit_and_deletes_running_pods() -> None:
    failed = [pod(name, phase="Failed") for name in "ab"]
    planned = changes(a_job(backoffLimit=1, completions=3), *failed, pod("c"))
    assert conditions(planned)["Failed"] == "BackoffLimitExceeded"
    assert [change.key[1] for change in planned if isinstance(change, Delete)] == ["c"]


def test_job_retries_failures_below_the_backoff_limit() -> None:
    assert created(changes(a_job(), pod("a", phase="Failed"))) == 1


def test_job_fails_at_its_active_deadline() -> None:
    late = a_job(activeDeadlineSeconds=10) | {"status": {"startTime": format_time(NOW - 11)}}
    assert conditions(changes(late, pod("a")))["Failed"] == "DeadlineExceeded"


def test_without_completions_one_success_is_enough_once_the_others_have_ended() -> None:
    work = a_job(parallelism=2)
    del work["spec"]["completions"]
    running = changes(work, pod("a", phase="Succeeded"), pod("b"))
    assert (created(running), conditions(running)) == (0, {})
    assert "Complete" in conditions(changes(work, pod("a", phase="Succeeded"), pod("b", phase="Failed")))


def test_finished_job_is_deleted_after_its_ttl() -> None:
    ended = a_job(ttlSecondsAfterFinished=60)
    ended["status"] = {"conditions": [{"type": "Complete", "status": "True", "lastTransitionTime": format_time(NOW)}]}
    assert not any(isinstance(change, Delete) for change in changes(ended))
    assert any(isinstance(change, Delete) for change in changes(ended, now=NOW + 61))


MOMENT = datetime(2026, 3, 4, 5, 30, tzinfo=UTC).timestamp()  # a Wednesday


@pytest.mark.parametrize(
    ("schedule", "due"),
    [
        ("* * * * *", True),
        ("30 5 * * *", True),
        ("*/15 * * * *", True),
        ("*/7 * * * *", False),
        ("10-40/10 5 * 3 *", True),
        ("30 5 * * 3", True),
        ("30 5 * * 1,2", False),
        ("30 5 1 * 3", True),
        ("30 5 1 * 4", False),
        ("@hourly", False),
    ],
)
def test_schedules(schedule: str, due: bool) -> None:
    assert cronjob.is_due(schedule, MOMENT) is due


def cron(**more: Any) -> Object:
    spec = {"schedule": "* * * * *", "jobTemplate": {"spec": a_job()["spec"]}, **more}
    return {"metadata": meta("tick"), "spec": spec, "status": {}}


def ticks(cron_job: Object, *jobs: Object, now: float = MOMENT + 1) -> list[Change]:
    return list(cronjob.reconcile(cron_job, jobs, now))


def test_cron_job_creates_one_job_per_minute() -> None:
    cron_job = cron()
    planned = ticks(cron_job)
    assert created(planned) == 1
    cron_job["status"] = next(change.status for change in planned if isinstance(change, SetStatus))
    assert created(ticks(cron_job)) == 0
    assert created(ticks(cron_job, now=MOMENT + 61)) == 1


def test_cron_job_respects_its_concurrency_policy() -> None:
    running = a_job() | {"status": {}}
    assert created(ticks(cron(concurrencyPolicy="Forbid"), running)) == 0
    replacing = ticks(cron(concurrencyPolicy="Replace"), running)
    assert (created(replacing), sum(isinstance(change, Delete) for change in replacing)) == (1, 1)
    assert created(ticks(cron(suspend=True))) == 0


def test_old_jobs_are_cleaned_up() -> None:
    done = []
    for number in range(5):
        ended = {"type": "Complete", "status": "True"}
        done.append({"metadata": meta(f"tick-{number}"), "status": {"conditions": [ended]}})
    planned = ticks(cron(suspend=True), *done)
    assert [change.key[1] for change in planned if isinstance(change, Delete)] == ["tick-0", "tick-1"]
