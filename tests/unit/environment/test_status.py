"""The conditions of components, when the status watcher probes, and what it yields meanwhile."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing
from dataclasses import replace
from types import SimpleNamespace

import pytest

from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus, InstanceStatus, Truth
from core.environment.kinds.pod import _pod_condition
from core.environment.status.watcher import MAX_INTERVAL, RETRY_INTERVAL, StatusWatcher, next_wait
from core.kube.client.watch import Lost
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.workloads.tenant import SOLE_TENANT

READY = EnvironmentStatus("lab", "ready", "simulated", True)


async def test_stored_changes_are_yielded_before_a_slow_probe_ends() -> None:
    watcher = StatusWatcher(SimpleNamespace(clusters={}, existing=None, tenant=SOLE_TENANT))
    probed, released = [READY, replace(READY, status="deploying", taken=7)], asyncio.Event()

    async def probe() -> EnvironmentStatus:
        if len(probed) == 1:
            await released.wait()
        return probed.pop(0)

    async with aclosing(watcher.statuses(probe, lambda status: replace(status, status="deploying"))) as statuses:
        assert await anext(statuses) == READY
        watcher.notify()
        assert await anext(statuses) == replace(READY, status="deploying")
        released.set()
        assert (await anext(statuses)).taken == 7


def _status(truth: Truth) -> EnvironmentStatus:
    component = ComponentStatus("alpha", "KubernetesCluster", (ConditionStatus("Ready", truth),))
    return replace(READY, components=(component,))


def test_unknown_conditions_are_probed_soon_and_failing_ones_with_backoff() -> None:
    holds, fails, unknown = _status("True"), _status("False"), _status("Unknown")
    assert next_wait(holds, holds, RETRY_INTERVAL) == MAX_INTERVAL
    assert [next_wait(unknown, unknown, wait) for wait in (0, RETRY_INTERVAL, MAX_INTERVAL)] == [RETRY_INTERVAL] * 3
    assert next_wait(holds, replace(holds, trouble="no route"), MAX_INTERVAL) == RETRY_INTERVAL
    assert next_wait(unknown, fails, MAX_INTERVAL) == RETRY_INTERVAL
    assert [next_wait(fails, fails, wait) for wait in (0, RETRY_INTERVAL, 2 * RETRY_INTERVAL, MAX_INTERVAL)] == [
        RETRY_INTERVAL,
        2 * RETRY_INTERVAL,
        MAX_INTERVAL,
        MAX_INTERVAL,
    ]


async def test_an_api_that_is_lost_is_probed_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    async def lost(api: object, path: str, row: object) -> AsyncIterator[Lost]:
        yield Lost("refused", 1.0)

    async def api() -> object:
        return object()

    monkeypatch.setattr("core.environment.status.watcher.watch", lost)
    context = SimpleNamespace(clusters={"alpha": None}, existing=None, tenant=SOLE_TENANT, api=lambda cluster: api)
    watcher = StatusWatcher(context)
    probed = [READY, replace(READY, trouble="away")]

    async def probe() -> EnvironmentStatus:
        return probed.pop(0)

    async with asyncio.timeout(10), aclosing(watcher.statuses(probe, lambda status: status)) as statuses:
        assert (await anext(statuses)).trouble == ""
        assert (await anext(statuses)).trouble == "away"


def _instances(*ready: bool) -> list[InstanceStatus]:
    return [
        InstanceStatus(f"web-{number}", "Running" if instance else "Pending", instance, "kube-2", 0, 9)
        for number, instance in enumerate(ready)
    ]


@pytest.mark.parametrize(
    ("ready", "truth", "message"),
    [
        ([True, True], "True", "2 of 2 replicas are ready"),
        ([True, False], "False", "1 of 2 replicas are ready; web-1: Pending"),
        ([True, True, False], "False", "2 of 2 replicas are ready; web-2: Pending"),
        ([True, True, True], "False", "replicas: 3 running, 2 declared"),
        ([], "False", "replicas: 0 running, 2 declared"),
    ],
)
def test_a_pod_says_what_differs_from_what_is_declared(ready: list[bool], truth: str, message: str) -> None:
    pod = KubernetesPod(name="web", cluster="alpha", applications=[Application(name="site", image="nginx:1.29")])
    condition = _pod_condition(pod, _instances(*ready))
    assert (condition.status, condition.message) == (truth, message)
