"""The last step of a deployment, on a cluster whose conditions come and go."""

from __future__ import annotations

import asyncio

import pytest

from core.api.status import ConditionStatus, EtcdStatus, Truth
from core.cluster.health import conditions
from core.cluster.health import conditions_step as module
from core.cluster.health.conditions import ClusterObservation
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet


async def test_it_ends_once_all_conditions_have_held_together(
    make_context: MakeContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    answers: list[Truth] = ["True", "Unknown"]

    async def observe(*_: object, **__: object) -> ClusterObservation:
        return ClusterObservation((ConditionStatus("DnsReady", answers.pop(0), "", ""),), (), EtcdStatus(()))

    monkeypatch.setattr(module, "observe_cluster", observe)
    step = module.conditions_step(make_context([control_plane()]), new=True)
    await step.apply(await step.probe(), quiet)
    assert await step.probe() == []
    assert [change.subject for change in await step.probe()] == ["DnsReady"], "later probes look again"


async def test_a_deployment_waits_longer_for_an_answer_than_a_status(
    make_context: MakeContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def slow(_: object) -> conditions.CheckResult:
        await asyncio.sleep(0.05)
        return ConditionStatus("Slow", "True", "", ""), None

    for table in ("_CHECKS", "_DEPLOYMENT_CHECKS"):
        monkeypatch.setattr(conditions, table, dict.fromkeys(getattr(conditions, table), slow))
    monkeypatch.setattr(conditions, "CHECK_TIMEOUT", 0)
    context = make_context([control_plane()])
    assert {condition.reason for condition in (await conditions.observe_cluster(context)).conditions[1:]} == {
        "NoAnswer"
    }
    assert await module.conditions_step(context, new=False).probe() == []
