"""A home that takes a Docker host over keeps the credentials of its volumes."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.cluster.volumes.local import ROOTS
from core.engine.consent import Consent
from core.providers.marks import Mark
from core.simulator.kubernetes.kubelet.databases import ACCOUNTS, accepts
from core.simulator.world import World
from tests.simulator.applications.documents import Part, application, port
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import in_container
from tests.simulator.volumes.one_volume import with_claim

MARK = "/etc/gondolier/owner.json"


@pytest.fixture
async def inventory(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    yield (lab := InventoryLab(world, keys, tmp_path))
    lab.close()
    await world.close()


def mariadb(secret: Path) -> Part:
    env = {"MARIADB_ROOT_PASSWORD": {"kind": "secret", "file": str(secret)}}
    volumes = {"/var/lib/mysql": {"kind": "claim", "claim": "rows", "size": "1Gi"}}
    return application("db", port(3306, "internal"), image="mariadb:11.4", env=env, volumes=volumes)


async def generated(lab: Lab) -> str:
    return await in_container(lab, "shop", "printenv PASSWORD")


async def test_generated_and_own_passwords_follow_the_volumes(inventory: InventoryLab, tmp_path: Path) -> None:
    [machine], secret = await inventory.machines("box"), tmp_path / "password"
    ada, bob = inventory.home("ada", "dock"), inventory.home("bob", "dock")
    applications = with_claim("shop", "stock", port(80, "internal")), mariadb(secret)
    declared = json.loads(inventory.docker_host(machine))
    declared["components"][0]["applications"] = [each | {"watch": 0} for each in applications]
    secret.write_text("ada's")
    assert (await ada.deploy(json.dumps(declared))).good
    before = await generated(ada)
    secret.write_text("bob's")
    await bob.backend.documents.apply(json.dumps(declared), "dock.yaml")
    outcome = await bob.backend.foreground.deploy("dock", bob.report, ["five"])
    assert outcome.good, outcome.message
    assert await generated(bob) == before != ""
    assert accepts(await in_container(bob, "db", f"cat /var/lib/mysql/{ACCOUNTS}"), "root", "bob's")
    assert await bob.plan() == []


async def test_the_volumes_of_another_cluster_are_left_behind_only_by_name(inventory: InventoryLab) -> None:
    machines = await inventory.machines("kube-1", "kube-2", "gateway-1")
    bob, rows = inventory.home("bob"), f"{ROOTS[0]}/pvc-1/rows"
    machines[0].files.write(MARK, Mark("0123456789ab", "ada@desk:/home/ada", "site", "alpha", "kube-1", "f" * 64).text)
    for path in (rows, "/var/lib/kubelet/state"):
        machines[0].files.write(path, "theirs")
    await bob.backend.documents.apply(inventory.document(machines), "site.yaml")
    refused = await bob.backend.foreground.deploy("site", bob.report, ["one"])
    assert not refused.good and "--accept-loss alpha`" in refused.message
    assert machines[0].files.exists("/var/lib/kubelet/state")
    outcome = await bob.backend.foreground.deploy("site", bob.report, ["one"], consent=Consent(frozenset({"alpha"})))
    assert outcome.good, outcome.message
    assert machines[0].files.exists(rows)
