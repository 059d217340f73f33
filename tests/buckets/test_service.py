"""Deployments bring the service for scheduled backups to simulated machines, watch it, and take it away again."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from core.agent.backups.settings import SETTINGS
from tests.buckets.scheduled import PASSPHRASE, Computer, computer_at, needs_restic, scheduled_document
from tests.object_store import SECRET, ObjectStore, needs_store
from tests.server.commands import answer, gondolier
from tests.server.serving import serving, until
from tests.simulator.histories.documents import Object
from tests.simulator.histories.sandbox import Sandbox

pytestmark = [needs_store, needs_restic, pytest.mark.timeout(600)]


@pytest.fixture
def computer(tmp_path: Path) -> Iterator[Computer]:
    with computer_at(tmp_path) as opened:
        yield opened


def docker_host(store: ObjectStore, folder: str, directory: Path, **fields: object) -> Object:
    document = scheduled_document(store, folder, directory / "secrets")
    return document | {"components": document["components"][-1:], "backups": document["backups"] | fields}


def lines_of_authorities(home: Path) -> list[str]:
    files = list(home.glob("keys/lab/clusters/*/*ca.key"))
    assert len(files) == 3
    # The first line of a key is much the same in all.
    return [re.findall(r"^[\w+/=]{64}$", file.read_text(), re.MULTILINE)[1] for file in files]


def test_machines_get_no_authority_and_no_passphrase_and_keep_nothing(computer: Computer, store: ObjectStore) -> None:
    document, sandbox = scheduled_document(store, "site", computer.directory / "secrets"), Sandbox(computer.directory)
    document["components"][-1]["http_proxy"] = "http://proxy.invalid:3128"
    computer.home.apply(yaml.safe_dump(document))
    plan = computer.run("plan lab")
    assert f"to s3://vault/site, at `{document['backups']['schedule']}` UTC" in plan and not store.keys("site")
    assert SECRET not in plan + computer.run("deploy lab")
    computer.back_up()
    assert computer.home.json("plan", "lab") == [] and computer.conditions()["BackupsOnSchedule"] == "True"

    disks, keys = sandbox.disks(), sandbox.home / "keys/lab/backups"
    hidden = [PASSPHRASE, *lines_of_authorities(sandbox.home)]
    assert [disk.machine for disk in disks if any(map(disk.holds, hidden))] == []
    assert {disk.role for disk in disks if disk.holds(SECRET)} == {"control-plane", "worker", "docker-host"}
    assert {disk.files[SETTINGS].mode for disk in disks if disk.holds(SECRET)} == {0o600}
    (box,) = (disk for disk in disks if disk.holds((keys / "box.password").read_text()))
    assert not box.holds((keys / "alpha.password").read_text())
    assert b"HTTPS_PROXY=http://proxy.invalid" in (
        box.files["/etc/systemd/system/gondolier-backup.service"].content or b""
    )

    saved = store.keys("site/lab.restic")
    computer.deploy(document | {"backups": None})
    assert [
        path for disk in sandbox.disks() for path in disk.files if "/gondolier-backup" in path and "acme" not in path
    ] == []
    assert not any(disk.holds(SECRET) for disk in sandbox.disks())
    assert computer.home.json("plan", "lab") == [] and "BackupsOnSchedule" not in computer.conditions()
    assert "name a file" in computer.run("backup lab", 4)
    computer.run("destroy lab --yes")
    assert store.keys("site/lab.restic") == saved != []


@pytest.mark.parametrize(
    ("fields", "cause"),
    [
        ({"bucket": "s3://absent/site"}, "there is no such bucket"),
        ({"secret_access_key": {"env": "PATH"}}, "the store denies access"),
        ({"ca": None}, "`backups.ca`"),
        ({"passphrase": {"file": "/absent"}}, "the secret in /absent cannot be read"),
    ],
)
def test_what_cannot_be_used_is_found_before_anything_is_made(
    computer: Computer, store: ObjectStore, fields: Object, cause: str
) -> None:
    computer.home.apply(yaml.safe_dump(docker_host(store, "refused", computer.directory, **fields)))
    assert cause in computer.run("plan lab", 4) and cause in computer.run("deploy lab", 4)
    assert not computer.home.json("status", "lab")["deployed"] and store.keys("refused") == []


def test_the_repositories_of_another_passphrase_are_refused(computer: Computer, store: ObjectStore) -> None:
    computer.deploy(document := docker_host(store, "taken", computer.directory))
    computer.back_up()
    computer.run("destroy lab --yes")
    (computer.directory / "secrets/passphrase").write_text("another one")
    computer.home.apply(yaml.safe_dump(document))
    assert "backups of box from another environment named lab" in computer.run("deploy lab", 4)


def test_a_failure_is_a_condition_and_an_alert_of_the_machine(computer: Computer, store: ObjectStore) -> None:
    document = docker_host(store, "failing", computer.directory)
    document["components"][0]["alerts"] = {"webhook": {"env": "HOOK"}}
    computer.home.environ["HOOK"] = "https://hook.invalid/topic"
    computer.deploy(document)
    computer.back_up()
    config = store.read("failing/lab.restic/box/config")
    store.write("failing/lab.restic/box/config", b"damaged" * 30)
    assert "lacks the present data of box: restic" in computer.run("backup lab", 1)
    status = computer.home.json("status", "lab")
    assert status["health"] == "degraded" and status["cause"].startswith("box: the backup failed at ")
    ledger = "/var/lib/gondolier-alerts/ledger.json"
    disks = Sandbox(computer.directory).disks
    until(lambda: (entry := disks()[0].files.get(ledger)) and b"box: the backup failed" in (entry.content or b""), 180)
    store.write("failing/lab.restic/box/config", config)
    computer.back_up()
    # Old backups are deleted afterwards, which may have failed as well.
    until(lambda: computer.home.json("status", "lab")["health"] == "well")


def test_a_server_needs_a_grant_for_the_store_and_has_the_machines_write_one(
    store: ObjectStore, tmp_path: Path
) -> None:
    (file := tmp_path / "lab.yaml").write_text(json.dumps(docker_host(store, "served", tmp_path)))
    with serving(tmp_path / "server") as server:
        ada = server.user("ada")
        assert "backups.endpoint" in gondolier(ada, f"up {file} --yes", 3)
        server.configure('[[server.grants]]\nenvironments = ["lab"]\nnetworks = ["127.0.0.1"]\n')
        gondolier(ada, f"up {file} --yes")
        assert "needs the role" in gondolier(server.user("brian", "operate"), "backup lab", 4)
        assert re.fullmatch(r"s3://vault/served/lab-\d{8}T\d{6}Z", answer(ada, "backup lab/box")["file"])
        assert store.keys("served/lab.restic/box/snapshots")
        until(lambda: re.search(r'"BackupsOnSchedule".*"True"} 1', server.admin.request("GET", "//metrics").text))
