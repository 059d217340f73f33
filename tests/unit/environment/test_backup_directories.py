"""Directories of backups: what is listed, what `--verify` finds, and what is kept."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import tarfile
from dataclasses import asdict, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from core.agent.volumes.freezing import group_by_ties
from core.cluster.encryption.snapshot_label import SnapshotLabel
from core.environment.backups.exporting import export_archive, new_label
from core.environment.backups.retention import expired_backups, scheduled_backups
from core.environment.backups.volume_index import VOLUMES, Volume
from core.environment.backups.volumes.consumers import stop_pods
from core.store import sealed
from core.store.export_file import Label, new_archive
from core.store.keys import keys_directory, write_private
from core.store.store import Store
from core.support.programs import Completed
from tests.unit.environment.deployed_home import SNAPSHOT, deployed, run

DAY = 86400
LEDGER = Volume("claim", "alpha", "default/ledger", "kube-2", "/var/lib/gondolier-data/ledger")
ETCD = gzip.compress(b"etcd" + hashlib.sha256(b"etcd").digest())


@pytest.fixture(autouse=True)
def shelf(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty directory for backups, beside a home with the environment."""
    monkeypatch.setattr(sealed, "_WORK", 2)
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    deployed(tmp_path / "ada")
    write_private(keys_directory(tmp_path / "ada", "lab") / "clusters/alpha/ca.crt", b"the authority")
    (tmp_path / "shelf").mkdir()
    return tmp_path / "shelf"


def tar() -> bytes:
    packed, entry = io.BytesIO(), tarfile.TarInfo("./rows")
    entry.size = 2000
    with tarfile.open(fileobj=packed, mode="w") as archive:
        archive.addfile(entry, io.BytesIO(bytes(2000)))
    return packed.getvalue()


def write(file: Path, snapshot: bytes = ETCD, volume: bytes = tar()) -> Path:
    home = file.parent.parent / "ada"
    write_private(home / SNAPSHOT, snapshot)
    with Store(home) as store:
        label = replace(new_label(store, "lab", [home / SNAPSHOT]), volumes=1)
        with export_archive(store, "lab", file, "open sesame", [home / SNAPSHOT], label=label) as archive:
            archive.writestr(VOLUMES, json.dumps([asdict(LEDGER)]))
            archive.writestr(LEDGER.member, volume)
    return file


def test_backups_are_listed_without_a_passphrase(shelf: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    older, newer = write(shelf / "a"), write(shelf / "b.backup")
    former = Path(__file__).parents[1] / "store/exports/format-1.backup"
    (shelf / "notes.txt").write_text("no backup")
    monkeypatch.delenv("GONDOLIER_PASSPHRASE")
    invocation = run("backups", str(shelf), str(former), "--json")
    assert invocation.exit_code == 0, invocation.output
    assert [(row["file"], row["format"], row["clusters"], row["volumes"]) for row in json.loads(invocation.stdout)] == [
        (str(newer), 3, ["alpha"], 1),
        (str(older), 3, ["alpha"], 1),
        (str(former), 1, None, None),
    ]
    assert run("backups", str(newer)).stdout.split()[-4:] == ["alpha", "1", "unverified", "?"]


def test_a_backup_that_was_cut_off_is_listed_with_its_problem(shelf: Path) -> None:
    file = write(shelf / "lab.backup")
    file.write_bytes(file.read_bytes()[:-1])
    invocation = run("backups", str(shelf))
    assert (invocation.exit_code, f"{file}: the file is incomplete" in invocation.stderr) == (1, True)


def test_a_good_backup_is_verified_with_its_passphrase_only(shelf: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert run("backups", str(shelf), "--verify").exit_code == 1, "nothing proves nothing"
    write(shelf / "lab.backup")
    invocation = run("backups", str(shelf), "--verify", "--json")
    assert (invocation.exit_code, [row["verified"] for row in json.loads(invocation.stdout)]) == (0, [True])
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open barley")
    invocation = run("backups", str(shelf), "--verify")
    assert (invocation.exit_code, "the passphrase is wrong" in invocation.stderr) == (1, True)


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        ({"snapshot": gzip.compress(b"etcd" + bytes(32))}, f"snapshot {SNAPSHOT} is not what etcd saved"),
        (
            {"snapshot": SnapshotLabel("lab", SNAPSHOT, {"0123": "key-7"}).encoded() + ETCD},
            f"the file lacks keys of snapshot {SNAPSHOT}: key-7",
        ),
        ({"volume": tar()[:1024]}, "the archive of claim alpha/default/ledger cannot be read"),
    ],
    ids=["snapshot", "key", "volume"],
)
def test_verifying_finds_what_would_stop_a_restore(shelf: Path, content: dict[str, Any], problem: str) -> None:
    invocation = run("backups", str(write(shelf / "lab.backup", **content)), "--verify")
    assert invocation.exit_code == 1
    assert problem in invocation.stderr


def nightly(*nights: tuple[int, tuple[str, ...], int]) -> list[Label]:
    """Backups by age in days, clusters and number of volumes."""
    return [Label("lab", "1", (1000 - age) * DAY, clusters, volumes) for age, clusters, volumes in nights]


def test_backups_are_kept_by_count_and_age() -> None:
    labels = nightly(*((age, ("alpha",), 0) for age in (0, 1, 2, 9)))
    assert expired_backups(labels, ["alpha"], count=2, days=60) == labels[2:]
    assert expired_backups(labels, ["alpha"], count=14, days=5) == labels[3:]
    assert expired_backups(labels[3:], ["alpha"], count=1, days=1) == []


def test_the_last_backup_with_volumes_or_with_a_cluster_stays() -> None:
    labels = nightly((0, (), 0), (1, ("alpha",), 0), (2, ("alpha",), 1), (3, ("alpha", "removed"), 1))
    assert expired_backups(labels, ["alpha"], count=1, days=1) == labels[3:]


def test_only_a_backup_with_as_much_counts_against_an_older_one() -> None:
    keys, state, whole = ((), 0), (("alpha",), 0), (("alpha",), 1)
    kinds = (state, keys, keys, keys, state, whole, state, whole, whole)
    labels = nightly(*((age, *kind) for age, kind in enumerate(kinds)))
    expired = expired_backups(labels, ["alpha"], count=2, days=60)
    assert [labels.index(label) for label in expired] == [2, 3, 6, 8]


def test_a_label_has_room_for_any_number_of_omitted_volumes(shelf: Path) -> None:
    names = tuple(f"alpha/default/claim-{number}" for number in range(9000))
    with new_archive(shelf / "lab.backup", Label("lab", "1", 0, ("alpha",), 0, names, ()), "open sesame"):
        pass
    *listed, rest = json.loads(run("backups", str(shelf), "--json").stdout)[0]["omitted"]
    assert (tuple(listed), rest) == (names[: len(listed)], f"{9000 - len(listed)} more")


def test_a_scheduled_file_of_the_last_release_with_only_keys_is_not_verified(shelf: Path) -> None:
    assert run("export", "lab", str(shelf / "lab.export")).exit_code == 0
    assert run("backups", str(shelf), "--verify").exit_code == 0
    (shelf / "lab.export").rename(shelf / "lab-20260101T000000Z.backup")
    invocation = run("backups", str(shelf), "--verify")
    assert (invocation.exit_code, "cannot be restored" in invocation.stderr) == (1, True)


def test_only_this_environments_scheduled_backups_are_pruned(shelf: Path) -> None:
    files = {
        "lab-20260101T000000Z.backup": "1",
        "lab-20260102T000000Z.backup": "of another home",
        "lab-before-the-upgrade.backup": "1",
    }
    for name, identity in files.items():
        with new_archive(shelf / name, Label("lab", identity, 0), "open sesame"):
            pass
    (shelf / "lab-20260103T000000Z.backup").write_text("something else")
    assert [path.name for path in scheduled_backups(shelf, "lab", "1")] == ["lab-20260101T000000Z.backup"]


@pytest.mark.parametrize("options", [("--passphrase-file", __file__), ("--to", "shelf")])
def test_maintain_does_nothing_without_a_directory_and_a_passphrase(
    options: tuple[str, ...], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("GONDOLIER_PASSPHRASE")
    assert run("maintain", "lab", *options).exit_code == 2
    with Store(tmp_path / "ada") as store:
        assert not store.operations.find()


def test_volumes_with_a_common_user_are_read_together() -> None:
    tables, log, shared, separate, unused = (Volume("volume", "box", name, "box", f"/v/{name}") for name in "abcde")
    users = {tables: "1", log: "2", shared: "12", separate: "3", unused: ""}
    groups = group_by_ties({volume: frozenset(ids) for volume, ids in users.items()})
    assert groups == [[tables, log, shared], [separate], [unused]]


async def test_only_the_containers_with_the_volume_are_stopped_and_their_kubelet_first() -> None:
    mounts = {
        "whole": LEDGER.directory,
        "part": "/var/lib/kubelet/pods/1/volume-subpaths/gondolier-ledger/main/0",
        "other": f"{LEDGER.directory}-2",
    }
    answers = {f"crictl inspect {name}": {"status": {"mounts": [{"hostPath": path}]}} for name, path in mounts.items()}
    listed = {"containers": [{"id": name, "labels": {"io.kubernetes.pod.name": name}} for name in mounts]}
    stopped: list[str] = []

    async def answer(command: str, check: bool = True) -> Completed:
        stopped.extend(command.split()[-1:] if " stop " in command else ())
        return Completed(0, "active" if "is-active" in command else json.dumps(answers.get(command, listed)), "")

    async def read(path: str) -> bytes:
        return b"runtime-endpoint: unix:///run/containerd/containerd.sock"

    volume = replace(LEDGER, persistent_volume="gondolier-ledger")
    assert await stop_pods(SimpleNamespace(run=answer, read=read), [volume], lambda text, level="info": None)
    assert stopped == ["kubelet.service", "whole", "part"]
