"""Of a CronJob, the last finished Job counts."""

from __future__ import annotations

from typing import Any
from unittest.mock import AsyncMock

import pytest

from core.workloads.object_reference import ObjectRef
from core.workloads.releases.jobs import job_conditions


def job(day: int, end: str, owner: str = "nightly") -> dict[str, Any]:
    metadata = {"name": f"run-{day}", "namespace": "shop", "creationTimestamp": f"2026-01-0{day}T00:00:00Z"}
    conditions = [{"type": end, "status": "True", "reason": "BackoffLimitExceeded"}] if end else None
    return {"metadata": metadata | {"ownerReferences": [{"uid": owner}]}, "status": {"conditions": conditions}}


@pytest.mark.parametrize(
    ("jobs", "succeeded", "named"),
    [
        ([job(2, "Failed"), job(1, "Complete"), job(3, "")], None, ["Job shop/run-2"]),
        ([job(1, "Failed"), job(2, "Complete")], None, []),
        ([job(1, "Failed")], "2026-01-02T00:00:09Z", []),
        ([job(1, "Failed", "another")], None, []),
    ],
)
async def test_a_cron_job(jobs: list[dict[str, Any]], succeeded: str | None, named: list[str]) -> None:
    schedule = {"metadata": {"uid": "nightly"}, "status": {"lastSuccessfulTime": succeeded}}
    live = {ObjectRef("batch/v1", "CronJob", "shop", "nightly"): schedule}
    conditions = await job_conditions(AsyncMock(list=AsyncMock(return_value=jobs)), live)
    assert [condition.message.partition(" has failed")[0] for condition in conditions] == named
