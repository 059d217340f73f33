"""A Docker host on a machine from an inventory, with a login other than root."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.simulator.programs.docker import engine_of
from core.simulator.world import World
from tests.simulator.docker.test_ownership import theirs
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys

SITE = {"name": "site", "image": "nginx:1.29", "probe": {"kind": "tcp", "port": 80}}


@pytest.fixture
async def inventory_lab(
    world: World, keys: Keys, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[InventoryLab]:
    """Bare machines, and home directories from which they are deployed."""
    use_fake_artifacts(monkeypatch, tmp_path)
    inventory = InventoryLab(world, keys, tmp_path)
    yield inventory
    inventory.close()


async def test_a_machine_with_a_nonroot_login_is_planned_deployed_and_released(inventory_lab: InventoryLab) -> None:
    (machine,) = await inventory_lab.machines("box")
    machine.files.mkdir("/home/debian")
    document = json.loads(inventory_lab.document([machine], user="debian"))
    document["components"] = [{"kind": "DockerStandaloneHost", "name": "box", "applications": [SITE]}]
    home = inventory_lab.home("ada")
    await home.backend.documents.apply(json.dumps(document), "site.yaml")
    planned = await home.plan()
    assert not any(step["trouble"] for step in planned)
    outcome = await home.deploy()
    assert outcome.good, "\n".join([*home.report.texts, outcome.message])
    assert await home.plan() == []
    engine = engine_of(machine)
    payroll = await theirs(engine, "payroll")
    assert (await home.backend.foreground.destroy("site", home.report)).good
    assert list(engine.containers) == [payroll]
    assert engine.containers[payroll].running
