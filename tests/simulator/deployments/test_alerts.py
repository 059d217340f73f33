"""`alerts` comes to a simulated cluster and a Docker host, whose real agent tells of faults, and leaves them again."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import pytest

from core.agent.alerts.settings import FOLDER, RUN_MARK, TARGETS
from core.environment.alerts import marks
from core.simulator.machine.machine import Machine
from core.simulator.programs import duties
from core.simulator.world import World
from core.support.errors import Refusal
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab

pytestmark = pytest.mark.timeout(400)

TOPIC = "hidden-topic"
ALERTS = {"webhook": {"env": "HOOK"}, "heartbeat": {"env": "BEAT"}}
SITE = {"name": "site", "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public"}]}


@pytest.fixture
async def site(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    for name in ("HOOK", "BEAT"):
        monkeypatch.setenv(name, f"https://{name.lower()}.test/{TOPIC}")
    # The agent's time passes faster.
    monkeypatch.setattr(duties._Watched, "now", lambda _: time.monotonic() * 15)
    monkeypatch.setattr(duties, "_TICK", 0.2)
    monkeypatch.setattr(marks, "_DELAY", 0)
    yield (site := InventoryLab(world, keys, tmp_path))
    site.close()
    await world.close()


def declare(site: InventoryLab, machine: Machine, kind: str) -> Any:
    document = json.loads(site.document([machine], workers=0))
    if kind == "box":
        document["components"] = [{"kind": "DockerStandaloneHost", "name": "box", "applications": [SITE]}]
    else:
        document["components"][0] |= {"gateways": {"count": 0}, "addons": {"metrics": False, "storage": False}}
        document["components"] += [{"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [SITE]}]
    document["components"][0]["alerts"] = ALERTS
    return document


async def deploy(lab: Lab, document: object) -> None:
    await lab.backend.documents.apply(json.dumps(document), "site.yaml")
    plan, outcome = await lab.plan(), await lab.deploy()
    assert outcome.good, lab.report.texts
    assert not any(step["trouble"] for step in plan)
    assert TOPIC not in f"{plan} {lab.report.texts}"
    assert await lab.plan() == []


def calls(machine: Machine, method: str) -> list[str]:
    texts, start = (line.text for line in machine.journal.lines()), f"simulated: {method} "
    return [text.removeprefix(start) for text in texts if text.startswith(start)]


async def until(holds: Callable[[], object]) -> None:
    async with asyncio.timeout(90):
        while not holds():
            await asyncio.sleep(0.05)


async def event(machine: Machine, number: int) -> Any:
    await until(lambda: len(calls(machine, "POST")) >= number)
    return json.loads(calls(machine, "POST")[number - 1])


@pytest.mark.parametrize(("kind", "name"), [("alpha", "kube-1"), ("box", "box")])
async def test_a_machine_tells_until_the_field_is_removed(site: InventoryLab, kind: str, name: str) -> None:
    [machine], lab = await site.machines(name), site.home("ada")
    await deploy(lab, document := declare(site, machine, kind))
    await until(lambda: calls(machine, "GET"))
    assert (await lab.act(kind, "reboot")).good, lab.report.texts
    assert not machine.files.exists(RUN_MARK) and calls(machine, "POST") == []

    site.world.faults.inject("disk-full", machine.key[0], machine=name)
    assert (await event(machine, 1))["cause"].startswith(f"{name}: the disk of / has 0")
    site.world.faults.clear()
    assert (await event(machine, 2))["event"] == "recovery"
    # The gateway's agent would start HAProxy again.
    daemons = {"alpha": ("gondolier-gateway", "haproxy"), "box": ("docker",)}[kind]
    await machine.units.stop(*daemons)
    assert {"alpha": "web/site at port 80", "box": "engine does not answer"}[kind] in (await event(machine, 3))["text"]
    await machine.units.start(daemons[0])

    document["components"][0]["alerts"] = None
    await deploy(lab, document)
    assert not any(map(machine.units.is_active, ("gondolier-acme", "gondolier-alerts")))
    assert [path for path, entry in machine.files.tree("/") if TOPIC.encode() in (entry.content or b"")] == []
    assert not machine.files.exists(FOLDER)


async def test_the_duties_come_and_go_apart_and_outlive_new_keys(site: InventoryLab) -> None:
    [machine], lab = await site.machines("kube-1"), site.home("ada")
    await deploy(lab, document := declare(site, machine, "alpha"))
    document["components"][0]["acme"] = {"email": "ops@example.test"}
    document["components"][1]["applications"] = [SITE | {"ports": [{"port": 8080, "scope": "public"}]}]
    await deploy(lab, document)
    assert "port 8080" in machine.files.text(TARGETS)
    document["components"][0]["acme"] = None
    await deploy(lab, document)
    assert (await lab.backend.maintenance.rotate("site", "alpha", "authorities", lab.report)).good, lab.report.texts
    before = len(calls(machine, "GET"))
    await until(lambda: len(calls(machine, "GET")) > before + 1)
    assert calls(machine, "POST") == []


@pytest.mark.parametrize(("kind", "name"), [("alpha", "kube-1"), ("box", "box")])
async def test_the_status_says_that_a_receiver_refuses_or_nobody_sends(
    site: InventoryLab, monkeypatch: pytest.MonkeyPatch, kind: str, name: str
) -> None:
    monkeypatch.setattr(duties._Watched, "call", lambda *_: 404)
    [machine], lab = await site.machines(name), site.home("ada")
    await deploy(lab, declare(site, machine, kind))
    await lab.until(lambda status: any(each.type == "AlertsDelivered" for each in status.conditions), kind)
    assert (await lab.condition("AlertsDelivered", kind))[1].startswith("`alerts.heartbeat` fails: HTTP 404")
    await machine.units.stop(unit := {"alpha": "gondolier-acme", "box": "gondolier-alerts"}[kind])
    assert f"{unit} is stopped" in (await lab.condition("DaemonsRunning", kind))[1]


async def test_a_released_host_keeps_no_address_and_one_that_is_no_url_is_refused(
    site: InventoryLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    [machine], lab = await site.machines("box"), site.home("ada")
    await deploy(lab, declare(site, machine, "box"))
    monkeypatch.setenv("BEAT", TOPIC)
    with pytest.raises(Refusal, match="the secret in variable BEAT is not a URL") as refusal:
        await lab.deploy()
    assert TOPIC not in str(refusal.value)
    assert (await lab.backend.foreground.destroy("site", lab.report)).good
    assert not machine.units.is_active("gondolier-alerts")
    assert [path for path, entry in machine.files.tree("/") if TOPIC.encode() in (entry.content or b"")] == []
