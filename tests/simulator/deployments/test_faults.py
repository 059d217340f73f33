"""The effects of faults on a deployed environment. After each test, every condition is true again."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.api.status import ComponentStatus
from core.cli.tools.simulator import simulator
from core.environment.status import watcher
from core.store.store import Store
from core.support.errors import Trouble
from tests.simulator.home import document
from tests.simulator.lab import Lab, Lines, is_ready, opened

# A control plane, a worker and a gateway; all three vote in etcd.
DOCUMENT = document(workers=1, gateways=1, replicas=1)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[Lab]:
    """The environment. After each test, every condition must be true again."""
    with Store(home) as store:
        lab = Lab(home, store)
        yield lab
        await lab.clear()
        await lab.until(is_ready)
        await lab.until(is_ready, "web")


async def test_a_refused_connection_is_reported_by_a_condition(lab: Lab) -> None:
    await lab.inject("connection-refused", "kube-2")
    status, message = await lab.condition("NetworkReady")
    assert status != "True"
    assert "kube-2" in message
    assert (await lab.condition("NodesReady"))[0] == "True"


async def test_a_wrong_host_key_stops_the_run(lab: Lab) -> None:
    await lab.inject("wrong-host-key", "kube-2")
    outcome = await lab.deploy()
    assert not outcome.good
    assert "host key" in outcome.message
    assert "kube-2" in outcome.message


async def test_a_connection_that_drops_during_a_command_is_reopened(lab: Lab) -> None:
    await lab.inject("ssh-drop", count=3)
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert await lab.client.request("faults", list) == []


async def test_the_plan_reports_a_full_disk(lab: Lab) -> None:
    await lab.inject("disk-full", "kube-2")
    plan = await lab.plan()
    assert any("kube-2" in step["trouble"] and "free on /" in step["trouble"] for step in plan)


class FillingUp(Lines):
    """A report that fills the disk of kube-3 as soon as the run has prepared that machine."""

    def __init__(self, lab: Lab) -> None:
        super().__init__()
        self._lab = lab

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        super().line(component, machine, level, text)
        if text.startswith("kube-3: prepare kube-3: finished"):
            asyncio.run(self._lab.inject("disk-full", "kube-3"))


async def test_a_disk_that_fills_up_is_reported_by_the_failed_step(lab: Lab) -> None:
    report = FillingUp(lab)
    outcome = await lab.backend.foreground.act("lab", "alpha", "scale-workers-up", report)
    assert not outcome.good
    assert "kube-3: /etc/containerd/" in outcome.message
    assert "cannot be written: no space left on the device (100% of 40G used on /, 0 free)" in outcome.message
    await lab.clear()
    assert (await lab.deploy()).good
    assert (await lab.act("alpha", "scale-workers-down")).good


async def test_the_plan_reports_clock_skew(lab: Lab) -> None:
    await lab.inject("clock-skew", "kube-2", parameters={"seconds": 300})
    plan = await lab.plan()
    assert any("the clock differs from ours by 300 s" in step["trouble"] for step in plan)


async def test_an_etcd_member_that_is_down_is_not_healthy(lab: Lab) -> None:
    await lab.inject("etcd-member-down", "kube-2")
    status, message = await lab.condition("EtcdHealthy")
    assert (status, message) == ("False", "not healthy: kube-2; 2 of 3 voters healthy, 2 needed")
    # A quorum is left, so the API keeps working.
    assert (await lab.condition("NodesReady"))[0] == "True"


async def test_gateways_keep_working_without_the_api(lab: Lab) -> None:
    endpoint = next(
        endpoint for endpoint in await lab.backend.environments.endpoints("lab") if endpoint.scope == "public"
    )
    await lab.inject("api-away", "kube-1")
    await lab.until(
        lambda alpha: (
            ("NodesReady", "Unknown") in {(condition.type, condition.status) for condition in alpha.conditions}
        )
    )
    alpha = await lab.component("alpha")
    assert (alpha.seen, {node.note for node in alpha.nodes}) == (0, {"status unknown"})
    assert (await lab.component("web")).seen == 0
    assert (await asyncio.to_thread(opened, endpoint))[0] == 200


async def test_a_refresh_notifies_listeners_at_once(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watcher, "MAX_INTERVAL", 1000.0)
    monkeypatch.setattr(watcher.StatusWatcher, "_watch", lambda _: None)
    async with asyncio.timeout(30), aclosing(lab.backend.environments.changes("lab")) as statuses:
        assert all(map(_holds, (await anext(statuses)).components))
        await lab.inject("etcd-member-down", "kube-2")
        lab.backend.environments.refresh()
        async for status in statuses:
            if not all(map(_holds, status.components)):
                break


def _holds(component: ComponentStatus) -> bool:
    return all(condition.status == "True" for condition in component.conditions)


async def test_a_slow_machine_causes_no_changes_in_the_plan(lab: Lab) -> None:
    await lab.inject("slow-machine", "kube-2", parameters={"latency_ms": 200})
    assert await lab.plan() == []


async def test_a_pod_in_a_crash_loop_is_not_ready(lab: Lab) -> None:
    def crashing(web: ComponentStatus) -> bool:
        return any(instance.restarts > 0 and instance.status == "CrashLoopBackOff" for instance in web.instances)

    await lab.inject("pod-crash-loop", pod="web")
    assert not is_ready(await lab.until(crashing, "web"))


async def test_a_vanished_machine_is_recreated(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    before = await lab.component("alpha")
    monkeypatch.setenv("GONDOLIER_HOME", str(lab.home))
    injection = await asyncio.to_thread(CliRunner().invoke, simulator, ["inject", "machine-vanished", "lab/kube-2"])
    assert "the machine and its disk disappear without notice" in injection.output
    assert "yet" not in injection.output
    plan = await lab.plan()
    assert "alpha/kube-2/create" in {step["id"] for step in plan}

    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert is_ready(await lab.component("web"))
    assert await lab.plan() == []
    after = await lab.component("alpha")
    assert [node.name for node in after.nodes] == [node.name for node in before.nodes]
    assert len(after.etcd.members) == len(before.etcd.members)


async def test_a_machine_in_error_is_recreated_in_the_same_run(lab: Lab) -> None:
    await lab.inject("create-error", parameters={"fault": "No valid host was found."})
    outcome = await lab.act("alpha", "scale-workers-up")
    assert outcome.good, outcome.message
    assert any("No valid host was found." in text for text in lab.report.texts)
    assert (await lab.act("alpha", "scale-workers-down")).good


async def test_an_exceeded_quota_refuses_a_scale_up(lab: Lab) -> None:
    await lab.inject("quota-exceeded", parameters={"machines": 3})
    with pytest.raises(Trouble, match="the quota allows 3 machines"):
        await lab.act("alpha", "scale-workers-up")
