"""Backups with the data of a claim and of a Docker volume. The tests build on each other."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from core.cli.main import main
from core.environment.backups.contents import choose_contents
from core.environment.backups.volumes import restore_steps
from core.environment.backups.volumes.consumers import consumers_of
from core.kube.client import paths
from core.simulator.client import Client
from core.store import sealed
from core.store.store import Store
from tests.consent import accepting
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod
from tests.simulator.lab import PATIENCE, Lab
from tests.simulator.volumes.backed_up_data import DATA, in_both, interrupted
from tests.simulator.volumes.container_shell import observed

DOCUMENT = document(CLUSTER, pod("db", application("main", volumes=DATA)), host(application("store", volumes=DATA)))


@pytest.fixture(autouse=True)
def _quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sealed, "_WORK", 2)


@pytest.fixture(scope="module")
def shelf(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("shelf")


@pytest.fixture(scope="module")
def elsewhere(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    home = tmp_path_factory.mktemp("elsewhere")
    yield home
    asyncio.run(Client(home).stop())


def run(home: Path, *words: str | Path, answer: str = "", code: int = 0) -> str:
    environ = {"GONDOLIER_HOME": str(home), "GONDOLIER_PASSPHRASE": "open sesame"}
    done = CliRunner().invoke(main, list(map(str, words)), input=f"{answer}\n", env=environ, catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done.output


def assert_settled(home: Path) -> None:
    """A deployment has nothing to do, and no copy is left beside a volume."""

    async def inside(lab: Lab) -> None:
        assert await lab.plan() == []
        async with observed(lab) as context:
            names = ""
            for machine in context.machines:
                command = "ls -A /var/lib/gondolier-volumes; ls -A /var/lib/docker/volumes/ledger"
                names += (await (await context.connections.get(machine)).run(command, check=False)).stdout
        assert "_data" in names.split()
        assert [word for word in (".copy", ".incoming", ".before-") if word in names] == []

    with Store(home) as store:
        asyncio.run(inside(Lab(home, store)))


def status(home: Path) -> Any:
    return json.loads(run(home, "status", "lab", "--json"))["components"]


def test_maintain_keeps_backups_that_open(home: Path, shelf: Path) -> None:
    in_both(home, "echo saved > /data/f")
    assert ", with 2 volumes" in run(home, "maintain", "lab", "--to", shelf, "--volumes")
    run(home, *(small := ("maintain", "lab", "--to", shelf, "--no-volumes")))
    assert "1 old one deleted" in run(home, *small, "--keep", "1").partition("backup:")[2]
    listed = json.loads(run(home, "backups", shelf, "--verify", "--json"))
    assert [(row["clusters"], row["volumes"]) for row in listed] == [(["alpha"], 0), (["alpha"], 2)]
    assert_settled(home)


async def test_writers_are_found_and_a_cinder_claim_is_named(lab: Applications) -> None:
    messages: list[str] = []
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    disk = {"capacity": {"storage": "1Gi"}, "csi": {"driver": "cinder.csi.openstack.org", "volumeHandle": "1"}}
    request = {"resources": {"requests": {"storage": "1Gi"}}, "volumeName": "disk"}
    async with observed(lab) as context, asyncio.timeout(PATIENCE):
        api = await context.api("alpha")()
        await api.create("/api/v1/persistentvolumes", {"metadata": {"name": "disk"}, "spec": common | disk})
        claims = paths.collection("v1", "persistentvolumeclaims", "default")
        await api.create(claims, {"metadata": {"name": "photos"}, "spec": common | request})
        while (await api.get("/api/v1/persistentvolumes/disk") or {})["status"]["phase"] != "Bound":
            await asyncio.sleep(0.05)
        chosen = await choose_contents(context, "", lambda text, level="info": messages.append(text), with_volumes=True)
        users = await consumers_of(context, [data.volume for data in chosen.saved])
        for path in (f"{claims}/photos", "/api/v1/persistentvolumes/disk"):
            await api.delete(path)
    assert {volume.path: ids for volume, ids in users.items()} == {
        "alpha/default/ledger": await lab.uids("db"),
        "box/ledger": {(await lab.container("store"))["Id"]},
    }
    assert messages == ["not in the backup: claim alpha/default/photos: its data is with cinder.csi.openstack.org"]


def test_a_missing_directory_fails_the_backup_alone(home: Path, shelf: Path) -> None:
    output = run(home, "maintain", "lab", "--to", shelf / "unmounted", code=1)
    assert "no backup: there is no directory" in output
    assert "snapshot of etcd: " in output
    assert "conditions: all " in output
    assert not (shelf / "unmounted").exists()


def test_volumes_that_cannot_be_read_leave_a_backup_without_them(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.environment.backups.volumes.saving._save", interrupted)
    run(home, "backup", "lab", tmp_path / "lab.backup", "--volumes", code=1)
    assert "has no volumes: interrupted" in run(home, "maintain", "lab", "--to", tmp_path, "--volumes", code=1)
    assert [row["volumes"] for row in json.loads(run(home, "backups", tmp_path, "--verify", "--json"))] == [0]


@pytest.fixture(scope="module")
def backup(shelf: Path) -> Path:
    return min(shelf.iterdir())


def test_the_data_stays_until_its_loss_is_accepted(home: Path, backup: Path) -> None:
    assert "--accept-loss box/ledger" in run(home, "restore", backup, "--yes", "--accept-loss", "alpha", code=4)


def test_a_restore_puts_the_data_back_under_running_applications(home: Path, backup: Path) -> None:
    in_both(home, "echo later > /data/f; echo later > /data/g")
    question, _, report = accepting(run, home, "restore", backup, answer="lab").partition("Type the environment's name")
    assert "claim alpha/default/ledger gets the data that it has in the backup" in question
    assert "volume box/ledger gets the data" in question
    assert "lost: alpha/default/ledger" in report
    assert in_both(home, "ls /data; cat /data/f") == ["f\nsaved\n"] * 2
    assert_settled(home)


def test_the_volumes_can_be_left_out_of_a_restore(home: Path, backup: Path) -> None:
    in_both(home, "echo kept > /data/f")
    assert "default/ledger" not in accepting(run, home, "restore", backup, "--no-volumes", answer="lab")
    assert in_both(home, "cat /data/f") == ["kept\n"] * 2


def test_a_restore_that_ends_while_unpacking_changes_no_data(
    home: Path, backup: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    in_both(home, "echo later > /data/f")
    monkeypatch.setattr(restore_steps._MachineRestore, "_require_docker_volume", interrupted)
    accepting(run, home, "restore", backup, "--yes", code=1)
    run(home, "deploy", "lab")
    assert in_both(home, "cat /data/f") == ["later\n"] * 2


def test_a_deployment_finishes_a_restore_that_has_stopped_the_users(
    home: Path, backup: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(restore_steps, "place_volume", interrupted)
        accepting(run, home, "restore", backup, "--yes", code=1)
    assert "`gondolier deploy lab` finishes it" in run(home, "rotate", "lab", "encryption-key", code=4)
    assert "`gondolier deploy lab` finishes it" in run(home, "backup", "lab", home / "half", "--volumes", code=4)
    assert "has the state of" in run(home, "deploy", "lab")
    assert in_both(home, "cat /data/f") == ["saved\n"] * 2
    assert_settled(home)


def test_a_docker_host_is_saved_and_restored_by_itself(home: Path, tmp_path: Path) -> None:
    run(home, "backup", "lab/box", tmp_path / "box.backup", "--volumes")
    in_both(home, "echo later > /data/f")
    accepting(run, home, "restore", tmp_path / "box.backup", "--yes")
    assert in_both(home, "cat /data/f") == ["later\n", "saved\n"]


def test_a_host_that_vanishes_with_unpacked_volumes_loses_them_until_the_next_restore(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run(home, "backup", "lab/box", tmp_path / "box.backup", "--volumes")
    with monkeypatch.context() as patch:
        patch.setattr(restore_steps, "place_volume", interrupted)
        accepting(run, home, "restore", tmp_path / "box.backup", "--yes", code=1)
    asyncio.run(Client(home).request("delete", bool, environment="lab", name="box"))
    assert "--accept-loss box/ledger" in run(home, "plan", "lab")
    assert "volume box/ledger starts empty\n" in run(home, "deploy", "lab", "--accept-loss", "box/ledger")
    assert "volume ledger lost its data" in str(status(home))

    asyncio.run(Client(home).request("delete", bool, environment="lab", name="box"))
    assert "box/ledger starts empty, unless the backup has it" in accepting(
        run, home, "restore", tmp_path / "box.backup", "--yes"
    )
    assert in_both(home, "cat /data/f")[1] == "saved\n"
    assert "lost its data" not in str(status(home))


def test_a_claim_comes_back_after_its_node_has_left(home: Path, backup: Path) -> None:
    (instance,) = next(part for part in status(home) if part["name"] == "db")["instances"]
    run(home, "action", "lab/alpha", "scale-workers-up")
    run(home, "action", f"lab/alpha/{instance['node']}", "remove-node")
    assert in_both(home, "cat /data/f")[0] == "later\n"
    accepting(run, home, "restore", backup, "--yes")
    assert in_both(home, "cat /data/f") == ["saved\n"] * 2
    assert_settled(home)


def test_new_machines_start_nothing_before_they_have_the_data(
    home: Path, backup: Path, elsewhere: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run(home, "destroy", "lab", "--yes")
    with monkeypatch.context() as patch:
        patch.setattr(restore_steps, "unpack_volume", interrupted)
        assert "claim alpha/default/ledger gets" in accepting(run, elsewhere, "restore", backup, answer="lab", code=1)
    assert f"run `gondolier restore {backup}` again" in run(elsewhere, "deploy", "lab", code=4)
    assert "lost: alpha/default/ledger" not in accepting(run, elsewhere, "restore", backup, "--yes")
    assert in_both(elsewhere, "cat /data/f") == ["saved\n"] * 2
    assert_settled(elsewhere)


def test_containerd_is_not_started_while_the_users_of_volumes_are_looked_for(backup: Path, elsewhere: Path) -> None:
    run(elsewhere, "destroy", "lab", "--yes")
    lines = accepting(run, elsewhere, "restore", backup, "--yes").splitlines()
    (placed,) = (line for line in lines if "claim alpha/default/ledger has the data of the backup" in line)
    before = [line for line in lines[: lines.index(placed)] if placed.split()[1] in line.split()]
    assert any("unpacking claim" in line for line in before)
    assert [line for line in before if "/usr/local/bin/containerd" in line] == []
