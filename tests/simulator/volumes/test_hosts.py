"""A Docker host's volumes follow it to another machine."""

from __future__ import annotations

import json
import random
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest

from core.simulator.programs.docker import engine_of
from core.simulator.world import World
from core.store.store import Store
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import application, document, host
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import in_container, observed

CLAIMS = {f"/{name}": {"kind": "claim", "claim": name, "size": "1Gi"} for name in ("ledger", "log")}
BOX = host(application("db", volumes=CLAIMS))
DOCUMENT = document(BOX)

WRITE, READ, WRITTEN = "echo rows > /ledger/f; echo lines > /log/f", "cat /ledger/f /log/f", "rows\nlines\n"


def named(hostname: str) -> str:
    return document(BOX | {"hostname": hostname})


async def losses(lab: Lab, text: str) -> list[str]:
    await lab.backend.documents.apply(text, "lab.yaml")
    return sorted(loss["name"] for step in await lab.plan() for loss in step["losses"])


async def test_a_new_name_keeps_the_volumes(lab: Applications) -> None:
    await in_container(lab, "db", WRITE)
    assert await losses(lab, named("second")) == []
    await lab.deployed_as(named("second"))
    assert await in_container(lab, "db", READ) == WRITTEN
    assert [record.name for record in lab.backend.store.machines.list("lab")] == ["second"]


async def test_a_machine_that_is_silent_for_the_moment_keeps_its_volumes(lab: Applications) -> None:
    await lab.inject("connection-refused", "second")
    await lab.backend.documents.apply(named("third"), "lab.yaml")
    (step,) = [step for step in await lab.plan() if step["trouble"]]
    assert "its volumes cannot be moved" in step["trouble"]
    await lab.clear()
    await lab.deployed_as(named("third"))
    assert await in_container(lab, "db", READ) == WRITTEN


async def test_a_stopped_machine_is_not_taken_for_a_missing_one(lab: Applications) -> None:
    async with observed(lab) as context:
        box = context.hosts["box"]
        await (await box.connect(box.node)).run("systemctl poweroff", check=False)
    await lab.until(lambda status: "third is stopped; deploy" in status.conditions[0].message, "box")
    assert await losses(lab, named("third")) == []
    assert "does not exist" not in json.dumps(await lab.plan())
    await lab.deployed_as(named("third"))
    assert await in_container(lab, "db", READ) == WRITTEN


async def _killed(home: Path, share: slice | None, chance: random.Random) -> None:
    """Kill moves at some of their waits; after every other kill the document has the former name again."""
    with Store(home) as store:
        lab = CrashLab(home, store)
        await lab.backend.documents.apply(named("counted"), "lab.yaml")
        waits = range(1, (await lab.counted("deploy"))["box/counted/move-data"] + 1)
        name = "counted"
        for number, wait in enumerate(waits[share] if share else chance.sample(waits[len(waits) // 2 :], 2)):
            await in_container(lab, "db", f"echo {wait} > /ledger/f; echo {number} > /log/f")
            await lab.backend.documents.apply(named(f"m{number}"), "lab.yaml")
            await lab.killed("deploy", Point(f"box/m{number}/move-data", "inside", wait))
            name = name if number % 2 else f"m{number}"
            assert await losses(lab, named(name)) == []
            assert (await lab.deploy()).good, "\n".join(lab.report.texts)
            assert await in_container(lab, "db", READ) == f"{wait}\n{number}\n"


async def test_a_move_that_is_killed(home: Path, chance: random.Random) -> None:
    await _killed(home, None, chance)


@pytest.mark.long
@pytest.mark.timeout(3600)
async def test_a_move_that_is_killed_anywhere(home: Path, chance: random.Random) -> None:
    await _killed(home, slice(None, None, 3), chance)


async def test_the_volumes_of_a_vanished_machine_are_named(lab: Applications) -> None:
    async with observed(lab) as context:
        name = context.hosts["box"].node.name
    await lab.inject("machine-vanished", name)
    assert "does not exist; deploy" in (await lab.condition("Ready", "box"))[1]
    assert await losses(lab, named(name)) == ["box/ledger", "box/log"]
    await lab.deployed_as(named(name), "box/ledger", "box/log")
    assert "volume box/ledger starts empty" in lab.report.texts
    assert "volume ledger lost its data" in (await lab.condition("VolumesIntact", "box"))[1]


@pytest.fixture
async def inventory_lab(keys: Keys, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    bare = InventoryLab(world, keys, tmp_path)
    yield bare
    bare.close()
    await world.close()


async def test_another_machine_of_the_inventory_gets_the_volumes_and_dies(
    inventory_lab: InventoryLab, keys: Keys, tmp_path: Path
) -> None:
    (tmp_path / "other").mkdir()
    other = Keys.make(tmp_path / "other")
    (first,) = await inventory_lab.machines("box")
    second = await inventory_lab.world.create(replace(keys, host=other.host).spec("box", environment="other"))
    declared = json.loads(inventory_lab.document([first])) | {"components": [BOX]}
    lab = inventory_lab.home("ada")
    assert (await lab.deploy(json.dumps(declared))).good
    await in_container(lab, "db", WRITE)
    declared["provider"]["machines"] = [inventory_lab.entry(second, "new") | {"host_key": other.host_public}]
    assert await losses(lab, json.dumps(declared)) == []
    assert (await lab.deploy()).good, "\n".join(lab.report.texts)
    assert await in_container(lab, "db", READ) == WRITTEN
    assert (len(engine_of(first).containers), len(engine_of(second).containers)) == (0, 1)
    assert await lab.plan() == []

    await in_container(lab, "db", "echo later > /ledger/f")
    await inventory_lab.world.power_off(second, orderly=False)
    declared["provider"]["machines"] = json.loads(inventory_lab.document([first]))["provider"]["machines"]
    assert await losses(lab, json.dumps(declared)) == ["box/ledger", "box/log"]
    assert (await lab.deploy(None, "box/ledger", "box/log")).good, "\n".join(lab.report.texts)
    assert "volume box/ledger falls back to the copy on box" in "\n".join(lab.report.texts)
    assert await in_container(lab, "db", READ) == WRITTEN
