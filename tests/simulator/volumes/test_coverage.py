"""No data is unprotected unnoticed: one protected machine with a database. The tests build on each other."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from core.environment.backups.freshness import last_verified
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.store.store import Store
from tests.consent import accepting
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port
from tests.simulator.terminal import on_terminal
from tests.simulator.volumes.backed_up_data import DATA
from tests.simulator.volumes.operated import Operated, operated

pytestmark = pytest.mark.timeout(400)

ALONE = CLUSTER | {"network": "flannel", "workers": {"count": 0}, "gateways": {"count": 0}}
DOCUMENT = json.dumps(
    json.loads(document(ALONE, pod("db", application("main", port(80), volumes=DATA)))) | {"protected": True}
)
LEDGER = "alpha/default/ledger"
STARTS_EMPTY = f"{LEDGER}: claim default/ledger starts empty"
CLAIMS = paths.collection("v1", "persistentvolumeclaims", "default")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Operated]:
    with operated(tmp_path_factory.mktemp("site"), DOCUMENT) as home:
        home.in_pod("db", "echo rows > /data/f")
        yield home


@pytest.fixture(scope="module")
def shelf(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("shelf")


def line_with(text: str, output: str) -> str:
    (line,) = [line for line in output.splitlines() if text in line]
    return " ".join(line.split())


async def add_claim(api: Cluster, name: str, source: dict[str, object]) -> None:
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    volume = {"metadata": {"name": name}, "spec": common | {"capacity": {"storage": "1Gi"}} | source}
    request = {"resources": {"requests": {"storage": "1Gi"}}, "volumeName": name}
    await api.create("/api/v1/persistentvolumes", volume)
    await api.create(CLAIMS, {"metadata": {"name": name}, "spec": common | request})
    while (await api.get(f"/api/v1/persistentvolumes/{name}") or {})["status"]["phase"] != "Bound":
        await asyncio.sleep(0.05)


async def delete_claim(api: Cluster, name: str) -> None:
    for path in (f"{CLAIMS}/{name}", f"/api/v1/persistentvolumes/{name}"):
        await api.delete(path)
        while await api.get(path):
            await asyncio.sleep(0.05)


def local(directory: str) -> dict[str, object]:
    on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["kube-1"]}
    return {
        "local": {"path": directory},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
    }


def test_a_backup_names_the_volumes_that_were_declined(site: Operated, shelf: Path) -> None:
    output = site.run("backup", "lab", str(shelf / "state"), "--no-volumes", "--json")
    assert f"not in the backup: claim {LEDGER}: in no backup" in output
    result = json.loads(output[output.index("{") :])
    assert (result["omitted"], result["costs"]) == ([LEDGER], [])
    assert site.run("backups", str(shelf / "state")).split()[-3:] == ["0", "unverified", LEDGER]


def test_maintain_and_status_name_the_claim_that_no_backup_has(site: Operated, tmp_path: Path) -> None:
    output = site.run("maintain", "lab", "--to", str(tmp_path), "--no-volumes")
    assert f"not in the backup: claim {LEDGER}: in no backup" in output
    assert "without 1 volume, verified" in output
    assert line_with("▲", site.run("status", "lab", "--check")) == "▲ claim default/ledger in no backup"


def test_a_backup_has_the_volumes_unless_they_are_declined(site: Operated, shelf: Path) -> None:
    assert "not in the backup" not in site.run("backup", "lab", str(shelf / "whole"))
    assert site.saved() == {LEDGER: True}
    shown = site.run("backup", "lab", str(shelf / "declined"), "--no-volumes")
    assert f"claim {LEDGER}: backed up " in shown
    listed = {
        Path(row["file"]).name: (row["volumes"], row["omitted"], row["format"])
        for row in site.json("backups", str(shelf))
    }
    assert listed == {"state": (0, [LEDGER], 3), "whole": (1, [], 3), "declined": (0, [LEDGER], 3)}
    refusal = site.run("restore", str(shelf), "--yes", status=4)
    assert f"the newest complete backup that can be restored is {shelf / 'whole'}" in refusal


def test_a_local_volume_is_saved_and_others_are_named_with_the_reason(site: Operated, tmp_path: Path) -> None:
    site.on_machine("kube-1", "mkdir -p /var/lib/gondolier-data/notes; echo saved > /var/lib/gondolier-data/notes/f")
    site.with_api(lambda api: add_claim(api, "notes", local("/var/lib/gondolier-data/notes")))
    site.with_api(lambda api: add_claim(api, "disk", local("/mnt/disk")))
    site.with_api(lambda api: add_claim(api, "photos", {"csi": {"driver": "cinder.example", "volumeHandle": "1"}}))
    exemptions = ["alpha/default/disk", "alpha/default/photos"]
    for words in (("backup", "lab", str(tmp_path / "lacking")), ("maintain", "lab", "--to", str(tmp_path))):
        assert f"`backup_exemptions: {json.dumps(exemptions)}`" in site.run(*words, status=1)
    assert "the backups lack claim" in site.run("status", "lab", "--check", status=7)
    site.deploy(json.dumps(json.loads(DOCUMENT) | {"backup_exemptions": exemptions}))
    output = site.run("backup", "lab", str(tmp_path / "file"), "--json")
    result = json.loads(output[output.index("{") :])
    assert result["omitted"] == exemptions
    assert [cost["component"] for cost in result["costs"]] == ["db"]
    shown = site.run("status", "lab", "--check")
    assert "▲ claim default/photos in no backup: its data is with cinder.example" in " ".join(shown.split())
    assert "▲ claim default/disk in no backup: its directory is not in /var/lib/" in " ".join(shown.split())
    site.on_machine("kube-1", "echo later > /var/lib/gondolier-data/notes/f")
    assert "starts empty" not in site.run("restore", str(tmp_path / "file"), "--yes", "--accept-loss", "alpha")
    assert site.on_machine("kube-1", "cat /var/lib/gondolier-data/notes/f") == "saved\n"


def test_a_claim_is_not_covered_by_its_namesakes_backup(site: Operated) -> None:
    assert site.saved()["alpha/default/notes"]
    site.with_api(lambda api: delete_claim(api, "notes"))
    site.with_api(lambda api: add_claim(api, "notes", local("/var/lib/gondolier-data/notes")))
    assert not site.saved()["alpha/default/notes"]
    for name in ("notes", "disk", "photos"):
        site.with_api(partial(delete_claim, name=name))
    assert site.saved() == {LEDGER: True}


def test_a_damaged_file_displaces_nothing(site: Operated, tmp_path: Path) -> None:
    nightly = ("maintain", "lab", "--to", str(tmp_path), "--keep", "2")
    site.run(*nightly)
    site.run(*nightly)
    good, damaged = sorted(tmp_path.iterdir())
    damaged.write_bytes(damaged.read_bytes()[:-9] + bytes(9))
    assert "the file is damaged" in site.run("backups", str(tmp_path), "--verify", status=1)
    site.run(*nightly)
    assert good.exists()
    site.run(*nightly)
    assert (good.exists(), damaged.exists()) == (False, False)


def test_files_with_only_keys_are_not_verified_and_displace_nothing(site: Operated, tmp_path: Path) -> None:
    def times() -> tuple[object, object]:
        last = site.with_lab(lambda lab: lab.backend.backups.last_backup("lab"))
        with Store(site.path) as store:
            return last.backup, last_verified(store, "lab")

    nightly = ("maintain", "lab", "--to", str(tmp_path), "--keep", "2", "--no-volumes")
    site.run(*nightly)
    site.run(*nightly)
    good, before = set(tmp_path.iterdir()), times()
    site.inject("machine-vanished", "kube-1")
    for _ in range(2):
        assert "it cannot be restored" in site.run(*nightly, status=1)
    assert (len(good), len({*tmp_path.iterdir()} - good), good <= {*tmp_path.iterdir()}) == (2, 2, True)
    rows = site.run("backups", str(tmp_path), "--verify", status=1).splitlines()[1:5]
    assert [row.split()[-2] for row in rows] == ["failed", "failed", "verified", "verified"]
    assert times() == before
    assert site.saved() == {LEDGER: True}


def test_a_restore_names_the_claim_that_starts_empty_as_a_loss(site: Operated, shelf: Path) -> None:
    snapshot = min((site.path / "snapshots/lab").iterdir())
    for words in ([shelf / "state"], [snapshot], [shelf / "whole", "--no-volumes"]):
        refusal = site.run("restore", *map(str, words), "--yes", status=4)
        assert (STARTS_EMPTY in refusal, f"--accept-loss {LEDGER}" in refusal) == (True, True)


def test_an_empty_home_names_it_before_the_question(shelf: Path, tmp_path: Path) -> None:
    with operated(tmp_path) as empty:
        assert STARTS_EMPTY in on_terminal(empty, "restore", str(shelf / "state"), answers={"Type ": "\n"}, status=4)
        words = ("restore", str(shelf / "state"), "--accept-loss", LEDGER)
        shown = on_terminal(empty, *words, answers={"Type the environment's name": "no\n"}, status=4)
        assert STARTS_EMPTY in shown.partition("Type the environment's name")[0]
        assert (empty.json("environments"), [*tmp_path.glob("keys/*")]) == ([], [])
        assert "starts empty" not in accepting(empty.run, "restore", str(shelf / "whole"), "--yes")
        assert (empty.in_pod("db", "cat /data/f"), empty.saved()) == ("rows\n", {LEDGER: True})


def test_with_consent_the_claim_starts_empty(site: Operated, shelf: Path) -> None:
    assert f"lost: {STARTS_EMPTY}" in site.run("restore", str(shelf / "state"), "--yes", "--accept-loss", LEDGER)
    assert site.in_pod("db", "ls /data") == ""


def test_a_docker_hosts_backup_without_volumes_brings_its_containers_back(tmp_path: Path) -> None:
    (shelf := tmp_path / "shelf").mkdir()
    with operated(tmp_path / "first", document(host(application("store", volumes=DATA)))) as first:
        report = first.run("maintain", "lab", "--to", str(shelf), "--no-volumes")
        assert "not in the backup: volume box/ledger: in no backup" in report
    with operated(tmp_path / "second") as second:
        assert "lost: box/ledger: volume ledger starts empty" in accepting(
            second.run, "restore", str(*shelf.iterdir()), "--yes"
        )
        assert second.json("status", "lab")["health"] == "well"
