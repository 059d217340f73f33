"""Which small part a scheduled backup gets, and the label of its snapshot."""

from __future__ import annotations

import gzip
import hashlib
import io
from pathlib import Path

import pytest

from core.agent.backups.parts import Part, SavedEtcd
from core.cluster.encryption.snapshot_keys import missing_keys
from core.cluster.encryption.snapshot_label import read_label
from core.cluster.etcd.snapshots import is_intact
from core.cluster.spec.keyring import Key, configuration, keys_in, new_key
from core.environment.backups.scheduled.backup import later_keys
from core.environment.backups.scheduled.etcd_snapshot import bare_label, labelled_snapshot
from core.environment.backups.scheduled.folder import Series, parse_name, series_of
from core.environment.backups.scheduled.keeping import unneeded_small_parts
from core.simulator.etcd.keys import KeyValue
from core.simulator.etcd.secrets import stored_form

DAY = 86400
OLD, NEW = new_key(1), new_key(2)


def written(folder: Path, identity: str, *times: float) -> Series:
    (folder / "lab.keys").mkdir(exist_ok=True)
    for time in times:
        own = next((each for each in series_of(folder, "lab") if each.identity == identity), None)
        Path(str((own or Series(folder, "lab", identity, ())).next_small_part(time).file)).touch()
    return next(each for each in series_of(folder, "lab") if each.identity == identity)


def test_a_small_part_follows_the_last_one_although_the_clock_went_back(tmp_path: Path) -> None:
    assert [part.time for part in written(tmp_path, "a", 500, 100).small_parts] == [500, 500.001]


def test_environments_of_one_name_have_their_own_small_parts(tmp_path: Path) -> None:
    written(tmp_path, "a", 100, 200)
    written(tmp_path, "b", 300)
    (tmp_path / "lab.keys/notes.txt").touch()
    assert [(each.identity, len(each.small_parts)) for each in series_of(tmp_path, "lab")] == [("b", 1), ("a", 2)]


def test_a_backup_keeps_the_small_part_of_the_time_it_was_read_and_the_next(tmp_path: Path) -> None:
    series = written(tmp_path, "a", *(day * DAY for day in range(1, 9)))
    late = Part("1", "a", "alpha", "kube-1", time=DAY + 1, read=3 * DAY + 1)
    unneeded = unneeded_small_parts(series, [late], now=8.5 * DAY)
    assert [part.time / DAY for part in unneeded] == [1, 2, 5, 6]


@pytest.mark.parametrize("name", ["lab-20270104T030000Z.backup", "lab-20271304T030000Z", "lab", "-20270104T030000Z"])
def test_other_names_are_no_scheduled_backups(name: str) -> None:
    assert parse_name(name) is None


@pytest.mark.parametrize(("others", "missing"), [([NEW], []), ([], ["key-2"])])
def test_a_snapshot_names_a_key_that_came_after_its_small_part(
    others: list[Key], missing: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
    pages = stored_form(KeyValue("/registry/secrets/shop/token", "k8s:enc:secretbox:v1:key-2:", 7, 7, 1))
    database = pages + hashlib.sha256(pages).digest()
    stored = {"options": {"network": "calico"}, "versions": {"kubernetes": "1.36.4"}}
    label = bare_label("lab", "name", SavedEtcd("/etcd.db", 7, len(database), ("uid",), ("shop/stock",)), stored)
    with labelled_snapshot(io.BytesIO(database), label, [OLD], others) as snapshot:
        snapshot.seek(0)
        read = read_label(snapshot)
        assert read and (read.options, read.versions, read.claims) == (*stored.values(), ["uid"])
        assert missing_keys(snapshot, [OLD, *others]) == missing
        assert is_intact(snapshot) and snapshot.seek(0) == 0 and gzip.decompress(snapshot.read()) == database
        assert not any(tmp_path.iterdir())


def test_the_next_small_part_only_adds_keys() -> None:
    own = {"clusters/alpha/encryption.yaml": configuration([OLD]), "secrets/a": b"then", "clusters/alpha/ca.key": b"1"}
    following = dict.fromkeys((*own, "secrets/b", "hosts/kube-2"), b"later")
    added = later_keys(own, following | {"clusters/alpha/encryption.yaml": configuration([NEW])}, ["alpha"])
    assert added.keys() == {"secrets/b", "clusters/alpha/encryption-retired.yaml"}
    assert keys_in(own | added, "alpha") == [OLD, NEW]
