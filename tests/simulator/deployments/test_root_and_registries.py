"""What existing machines get for root's kubectl and for private images, and what their plan says about scopes."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.simulator.world import World
from tests.simulator.applications.documents import application, pod
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys

ROOTS, ADMIN = "/root/.kube/config", "/etc/kubernetes/admin.conf"
LOGINS, BY_HAND = "/etc/kubernetes/registries/config.json", "/var/lib/kubelet/config.json"
NODES = ("kube-1", "kube-2", "gateway-1")


@pytest.fixture
async def inventory(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    yield (inventory_lab := InventoryLab(world, keys, tmp_path))
    inventory_lab.close()
    await world.close()


async def test_a_kubeconfig_of_roots_own_is_neither_replaced_nor_removed(inventory: InventoryLab) -> None:
    machines, ada = await inventory.machines(*NODES), inventory.home("ada")
    files = machines[0].files
    files.mkdir("/root/.kube")
    files.write(ROOTS, b"mine")
    assert (await ada.deploy(inventory.document(machines))).good
    assert [machine.files.exists(ADMIN) for machine in machines] == [True, False, False]
    assert (await ada.backend.foreground.destroy("site", ada.report)).good
    assert (files.text(ROOTS), files.exists(ADMIN)) == ("mine", False)


async def test_logins_come_change_and_go_with_a_restart_of_the_kubelets_alone(
    inventory: InventoryLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    machines, ada = await inventory.machines(*NODES), inventory.home("ada")
    document, files = json.loads(inventory.document(machines)), machines[1].files
    document["components"].append(pod("web", application("site")))
    assert (await ada.deploy(json.dumps(document))).good
    files.write(BY_HAND, b"mine")
    logins = [
        {"server": server, "username": "me", "password": {"env": "WORD"}} for server in ("a.invalid", "b.invalid")
    ]
    for password, declared in (("hunter2", logins), ("hunter3", logins), ("hunter3", [])):
        monkeypatch.setenv("WORD", password)
        document["components"][0]["registry"] = {"logins": declared}
        await ada.backend.documents.apply(json.dumps(document), "site.yaml")
        changes = [change for step in await ada.plan() for change in step["changes"]]
        assert [change["subject"] for change in changes if change["action"] == "restart"] == [
            "unit kubelet.service"
        ] * 3
        assert (await ada.deploy()).good
        assert files.text(LOGINS).count(password) == len(declared)
        assert "hunter" not in f"{changes} {ada.report.texts}"
    assert files.text(BY_HAND) == "mine"
