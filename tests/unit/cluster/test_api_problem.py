"""A plan takes all objects for missing if the API is not ready, so one slow answer of etcd must not decide that."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

from core.cluster.waiting import api_problem
from core.support.errors import Trouble, Unreachable

SLOW = Trouble("read /readyz: [+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n[+]etcd-readiness ok")


@pytest.mark.parametrize(
    ("answers", "problem"),
    [([b"ok"], ""), ([SLOW, b"ok"], ""), ([SLOW] * 3, str(SLOW)), ([Unreachable("refused")], "refused")],
    ids=["ready", "etcd is slow", "etcd is down", "the API server is down"],
)
async def test_only_a_failed_check_of_etcd_is_repeated(answers: list[bytes | Trouble], problem: str) -> None:
    context = AsyncMock(api_exists=True)
    context.api.return_value.fetch = fetch = AsyncMock(side_effect=answers)
    assert await api_problem(context) == problem
    assert fetch.await_count == len(answers)
