"""A run ends when its ports answer, and says what it has cost; the tests build on each other."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path

import pytest

from core.agent.common.probe import SILENT, Answer, Request
from core.api.home.foreground import Outcome
from core.api.home.prompts import known_passphrase
from core.environment.downtime import awaiting
from core.environment.downtime import probing as lookout
from core.kube.client import paths
from core.support.http.probing import ask_all
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.lab import PATIENCE, opened


def shop(selects: str = "web", number: int = 8090, name: str = "shop") -> Part:
    """A published Service in front of another component's pods; no step notices if it leads nowhere."""
    spec = {"type": "LoadBalancer", "selector": {"id": selects}, "ports": [{"port": number, "targetPort": 8080}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}
    return {"kind": "KubernetesManifest", "name": name, "cluster": "alpha", "manifests": [service]}


WEB = pod("web", application("web", port(8080), probe={"kind": "http", "port": 8080, "period": 1}))
DB = pod("db", application("db", port(5432), volumes={"/data": {"kind": "claim", "claim": "db", "size": "1Gi"}}))
BOX = host(application("files", port(8081)))
DOCUMENT = document(CLUSTER, WEB, DB, BOX, shop())
BROKEN = document(CLUSTER, WEB, DB, BOX, shop("nothing"))
NAMES = {"web", "db", "box/files", "shop"}


@pytest.fixture
def little_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("RECOVERY_SECONDS", "CHANGED_SECONDS", "OTHER_SECONDS"):
        monkeypatch.setattr(awaiting, name, 2.0)


def lines_with(lab: Applications, text: str) -> list[str]:
    return [line for line in lab.report.texts if text in line]


async def waiting_for_shop(lab: Applications) -> asyncio.Task[Outcome]:
    """Deploy a shop that leads nowhere; returns when the gateway has followed, and the run waits for an answer."""
    lab.report.texts.clear()
    running = asyncio.create_task(lab.deploy(BROKEN))
    async with asyncio.timeout(PATIENCE):
        while not lines_with(lab, "shop has stopped answering, while shop was updated"):
            assert not running.done(), lab.report.texts
            await asyncio.sleep(0.02)
    return running


async def test_a_plan_sends_no_request(lab: Applications, monkeypatch: pytest.MonkeyPatch) -> None:
    sent: list[Request] = []

    async def noting(requests: Sequence[Request]) -> list[Answer]:
        sent.extend(requests)
        return await ask_all(requests)

    monkeypatch.setattr(lookout, "ask_all", noting)
    assert (await lab.plan(), sent) == ([], [])
    outcome = await lab.deploy()
    assert (outcome.downtimes, len(sent)) == ((), len(NAMES)), "a run without changes asks once"


async def test_the_costs_are_in_the_outcome_the_report_and_the_record(lab: Applications) -> None:
    outcome = await lab.act("box", "reboot")
    assert opened(await lab.endpoint("box", "public"))[0] == 200
    downtimes = {cost.name: cost for cost in outcome.downtimes}
    assert (set(downtimes), downtimes["web"].failed, downtimes["db"].failed) == (NAMES, 0, 0)
    latest = (await lab.backend.runs.list("lab"))[0]
    record = await lab.backend.runs.record("lab", latest.number)
    assert record.costs == outcome.downtimes
    assert any(" requests failed" in line.text for line in record.lines)


async def test_a_run_waits_until_the_port_answers_again(lab: Applications) -> None:
    running = await waiting_for_shop(lab)
    async with lab.cluster() as api:
        await api.patch(paths.item("v1", "services", "default", "shop"), {"spec": {"selector": {"id": "web"}}})
    outcome = await running
    cost = next(cost for cost in outcome.downtimes if cost.name == "shop")
    assert (outcome.state, cost.answers, cost.during) == ("succeeded", True, "shop was updated")
    assert cost.away >= 1 and cost.failed >= 2
    await lab.deployed_as(DOCUMENT)


async def test_a_cancellation_ends_the_wait_and_still_reports(lab: Applications) -> None:
    running = await waiting_for_shop(lab)
    await lab.backend.foreground.cancel()
    outcome = await running
    assert (outcome.state, [cost.name for cost in outcome.downtimes if not cost.answers]) == ("cancelled", ["shop"])
    assert lines_with(lab, "shop no longer answers at gateway-1")
    await lab.deployed_as(DOCUMENT)


@pytest.mark.usefixtures("little_patience")
async def test_a_lost_answer_fails_its_run_with_the_cause_and_is_a_warning_in_the_next(lab: Applications) -> None:
    outcome = await lab.deploy(BROKEN)
    assert outcome.state == "failed"
    assert "shop no longer answers at gateway-1: " in outcome.message and "Service" in outcome.message
    assert (await lab.deploy()).good
    assert lines_with(lab, "shop does not answer at gateway-1: ") and not lines_with(lab, "waiting for an answer")


@pytest.mark.usefixtures("little_patience")
async def test_a_new_port_that_never_answers_is_a_warning(lab: Applications) -> None:
    await lab.deployed_as(document(CLUSTER, WEB, DB, BOX, shop(), shop("nothing", 8091, "empty")))
    assert lines_with(lab, "waiting for an answer from") and lines_with(lab, "empty does not answer at gateway-1: ")
    assert not lines_with(lab, "shop does not answer")


async def test_what_is_removed_is_neither_awaited_nor_a_cost(lab: Applications) -> None:
    outcome = await lab.deploy(document(CLUSTER, WEB, DB, BOX))
    assert (outcome.state, {cost.name for cost in outcome.downtimes}) == ("succeeded", NAMES - {"shop"})
    assert not lines_with(lab, "answer")


async def test_a_gateway_that_leaves_is_not_awaited(lab: Applications) -> None:
    for action in ("scale-gateways-up", "scale-gateways-down"):
        assert (await lab.act("alpha", action)).good
        assert not lines_with(lab, "not answer") + lines_with(lab, "no longer answers")


async def test_behind_a_firewall_the_machines_ask(lab: Applications, monkeypatch: pytest.MonkeyPatch) -> None:
    async def dropped(requests: Sequence[Request]) -> list[Answer]:
        return [Answer(SILENT)] * len(requests)

    monkeypatch.setattr(lookout, "ask_all", dropped)
    outcome = await lab.act("box", "reboot")
    assert (outcome.state, {cost.name for cost in outcome.downtimes if cost.answers}) == ("succeeded", NAMES - {"shop"})


async def test_an_error_of_the_measurement_is_a_warning(lab: Applications, monkeypatch: pytest.MonkeyPatch) -> None:
    async def broken(requests: Sequence[Request]) -> list[Answer]:
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(lookout, "ask_all", broken)
    assert (await lab.act("web", "recreate-pod")).good
    assert lines_with(lab, "can't start new thread")


async def test_a_backup_of_volumes_is_measured(lab: Applications, tmp_path: Path) -> None:
    lines: list[str] = []
    file, passphrase = tmp_path / "backup", known_passphrase("open sesame")
    await lab.backend.transfer.backup(
        "lab", file, passphrase, lambda text, level="": lines.append(text), with_volumes=True
    )
    assert any(line.startswith("web: 0 of ") for line in lines), lines
