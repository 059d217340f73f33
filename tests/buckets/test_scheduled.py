"""The operator's side of scheduled backups: their small part, their list and their restore."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.environment.backups.scheduled import keeping
from tests.buckets.scheduled import PASSPHRASE, Computer, computer_at, needs_restic, scheduled_document
from tests.consent import accepting_line
from tests.kubernetes.probes import eventually
from tests.object_store import BUCKET, SECRET, ObjectStore, needs_store
from tests.server import commands
from tests.server.serving import until
from tests.simulator.histories import canaries

pytestmark = [needs_store, needs_restic, pytest.mark.timeout(600)]

FOLDER = f"s3://{BUCKET}/site"
DATA = (canaries.SECRET, canaries.LEDGER, canaries.STOCK, canaries.FILES, canaries.UPLOADS)


@pytest.fixture(scope="module")
def site(store: ObjectStore, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Computer]:
    """The tests share it, and leave it healthy."""
    with computer_at(tmp_path_factory.mktemp("site")) as computer:
        computer.deploy(scheduled_document(store, "site", computer.directory / "secrets"))
        yield computer


@pytest.fixture
def elsewhere(tmp_path: Path) -> Iterator[Computer]:
    with computer_at(tmp_path) as computer:
        yield computer


def small_parts(store: ObjectStore, folder: str = "site") -> list[str]:
    return store.keys(f"{folder}/lab.keys")


def copied(store: ObjectStore, folder: str) -> str:
    """A copy of the shared folder, to damage."""
    for key in store.keys("site"):
        store.write(folder + key.removeprefix("site"), store.read(key))
    return f"s3://{BUCKET}/{folder}"


def test_only_a_change_writes_a_small_part(site: Computer, store: ObjectStore) -> None:
    written = small_parts(store)
    assert written and "BackupKeysSaved" not in site.conditions()
    site.run("deploy lab")
    assert small_parts(store) == written
    site.run("action lab/alpha scale-workers-up")
    assert small_parts(store) > written
    site.run("action lab/alpha scale-workers-down")
    assert not any(secret.encode() in store.read(key) for key in small_parts(store) for secret in (PASSPHRASE, SECRET))


def test_the_aws_variables_do_not_reach_a_documents_bucket(site: Computer, store: ObjectStore) -> None:
    written, environ = small_parts(store), site.home.environ
    others = {"AWS_PROFILE": "none", "AWS_ACCESS_KEY_ID": "no", "AWS_SECRET_ACCESS_KEY": "no", "AWS_CA_BUNDLE": "/none"}
    site.home.environ = environ | others | {"AWS_ENDPOINT_URL": f"{store.variables['AWS_ENDPOINT_URL']}/other"}
    try:
        site.run("rotate lab encryption-key")
    finally:
        site.home.environ = environ
    assert small_parts(store) > written


def test_another_environment_is_refused_the_folder(site: Computer, elsewhere: Computer, store: ObjectStore) -> None:
    staging = scheduled_document(store, "site", elsewhere.directory / "secrets") | {"environment": "staging"}
    elsewhere.home.apply(json.dumps(staging))
    assert "it has the backups of lab – give staging a folder" in elsewhere.run("deploy staging", status=4)
    assert not store.keys("site/staging.keys")


def test_one_list_has_files_and_scheduled_backups(site: Computer, elsewhere: Computer, store: ObjectStore) -> None:
    site.write("listed")
    name, file = site.back_up(), f"{FOLDER}/by-hand.backup"
    site.run(f"backup lab {file} --passphrase-file {site.directory / 'secrets/passphrase'}")
    listed = site.home.json("backups", FOLDER)
    assert [(each["file"], each["scheduled"]) for each in listed[:2]] == [(file, False), (name, True)]
    assert (listed[1]["clusters"], listed[1]["volumes"], listed[1]["omitted"]) == (["alpha"], 4, [])
    assert site.home.json("backups", name, "--verify")[0]["verified"]
    elsewhere.give(store, passphrase="")
    shown = elsewhere.run(f"backups {FOLDER}")
    assert file in shown and name not in shown and "hidden without their passphrase" in shown
    elsewhere.give(store, "open barley")
    assert "the passphrase is wrong" in elsewhere.run(f"backups {FOLDER}", 1)
    assert "the passphrase is wrong" in elsewhere.run(f"restore {name} --yes", 4)
    elsewhere.give(store)
    assert elsewhere.home.json("backups", FOLDER) == listed
    assert "no such backup" in elsewhere.run(f"restore {FOLDER}/lab-20200101T000000Z --yes", 5)
    assert elsewhere.home.json("environments") == []
    store.client.delete_object(Bucket=BUCKET, Key="site/by-hand.backup")


def test_the_home_restores_with_what_its_document_names(site: Computer) -> None:
    site.write("saved", *DATA)
    name = site.back_up()
    site.write("later", *DATA)
    accepting_line(site.run, f"restore {name} --yes")
    assert site.write("after", *DATA) == {"saved"}


def test_status_has_the_age_of_each_volume_or_says_that_its_machine_is_silent(site: Computer) -> None:
    def data() -> dict[str, Any]:
        components = site.home.json("status", "lab")["components"]
        return {f"{part['name']}/{each['name']}": each for part in components for each in part["data"]}

    site.write("aged")
    name = site.back_up()
    (written,) = [each["time"] for each in site.home.json("backups", FOLDER) if each["file"] == name]
    assert [each["saved"] for each in data().values()] == [written] * 4
    site.run("simulator inject connection-refused lab/box")
    silent, shown = data(), site.run("status lab")
    site.run("simulator clear --all")
    assert {name for name, each in silent.items() if each["may_be_newer"]} == {"box/files", "box//srv/uploads"}
    assert "in no backup" not in shown


def test_a_volume_that_was_not_saved_comes_from_an_earlier_backup(site: Computer) -> None:
    site.write("first")
    site.back_up()
    site.write("second")
    site.run("simulator inject connection-refused lab/box")
    assert "box" in site.run("backup lab", 1)
    site.run("simulator clear --all")
    report = accepting_line(site.run, f"restore {FOLDER} --yes")
    assert "volume box/files was not saved then: it comes from the earlier backup of 2" in report
    assert (site.write("after", canaries.LEDGER), site.write("after", canaries.FILES)) == ({"second"}, {"first"})


def test_a_damaged_backup_fails_and_is_passed_over(site: Computer, elsewhere: Computer, store: ObjectStore) -> None:
    site.write("intact")
    intact, before = site.back_up(), store.keys("site/lab.restic/box/data")
    site.write("damaged")
    damaged, folder = site.back_up().rpartition("/")[2], copied(store, "damaged")
    for key in {*store.keys("site/lab.restic/box/data")} - {*before}:
        store.write(f"damaged{key.removeprefix('site')}", bytes(len(store.read(key))))
    elsewhere.give(store)
    assert "failed" in elsewhere.run(f"backups {folder}/{damaged} --verify", 1)
    report = elsewhere.run(f"restore {folder}", 4)
    assert f"{damaged} is passed over" in report
    assert f"can be restored is {folder}/{intact.rpartition('/')[2]}" in report


def test_a_small_part_that_cannot_be_written_is_a_warning_and_a_condition(site: Computer, store: ObjectStore) -> None:
    key, written = site.directory / "secrets/secret_access_key", small_parts(store)
    key.write_text("revoked")
    assert "the bucket lacks the present keys" in site.run("rotate lab encryption-key")
    key.write_text(SECRET)
    assert (site.conditions()["BackupKeysSaved"], small_parts(store)) == ("False", written)
    name = site.back_up()
    assert "lacks keys" in site.run(f"backups {name} --verify", 1)
    site.run("maintain lab")
    assert "BackupKeysSaved" not in site.conditions()
    site.run(f"backups {name} --verify")


def test_earlier_backups_open_with_a_new_passphrase(site: Computer, elsewhere: Computer, store: ObjectStore) -> None:
    name = site.back_up()
    (site.directory / "secrets/passphrase").write_text("open barley")
    assert site.conditions()["BackupKeysSaved"] == "False"
    site.run("deploy lab")
    elsewhere.give(store, "open barley")
    assert "have another passphrase" in elsewhere.run(f"restore {name}", 4)
    elsewhere.run(f"backups {name} --verify")
    (site.directory / "secrets/passphrase").write_text(PASSPHRASE)
    site.run("deploy lab")


def test_small_parts_go_when_no_backup_needs_them(
    site: Computer, store: ObjectStore, monkeypatch: pytest.MonkeyPatch
) -> None:
    written = small_parts(store)
    monkeypatch.setattr(keeping, "_IN_PROGRESS_SECONDS", 0)
    commands.gondolier(site.home, "maintain lab")
    assert {*written} - {*small_parts(store)}
    listed = site.home.json("backups", FOLDER, "--verify")
    assert len(listed) > 3 and all(backup["verified"] for backup in listed)


def test_the_bucket_and_the_passphrase_bring_everything_back(tmp_path: Path, store: ObjectStore) -> None:
    """The backup is from the middle of a rotation that was killed, and the home is gone with the document's files."""
    folder = f"s3://{BUCKET}/lost"
    with computer_at(tmp_path / "old") as old:
        old.deploy(scheduled_document(store, "lost", old.directory / "secrets"))
        old.write("saved", *DATA)
        kill_rotation_after_its_new_key_is_used(old)
        name = old.back_up()
    shutil.rmtree(tmp_path / "old")
    with computer_at(tmp_path / "new") as new:
        new.give(store)
        assert f"complete backup that can be restored is {name}" in accepting_line(new.run, f"restore {folder} --yes")
        assert new.write("again", *DATA) == {"saved"}
        new.home.environ = Computer(new.directory, new.home).home.environ
        later = new.back_up()
        assert {name, later} <= {backup["file"] for backup in new.home.json("backups", folder, "--verify")}
        assert "BackupKeysSaved" not in new.conditions()


def kill_rotation_after_its_new_key_is_used(computer: Computer) -> None:
    configuration = computer.home.path / "keys/lab/clusters/alpha/encryption.yaml"
    with computer.home.start("rotate", "lab", "encryption-key") as rotation:
        assert rotation.stdout is not None
        next(line for line in rotation.stdout if "the old ones are no longer accepted" in line)
        rotation.kill()
    assert "key-2" in configuration.read_text()


def test_an_environment_that_is_deployed_again_takes_over_the_repositories(
    elsewhere: Computer, store: ObjectStore
) -> None:
    document = scheduled_document(store, "again", elsewhere.directory / "secrets")
    document["components"] = document["components"][-1:]
    elsewhere.deploy(document)
    elsewhere.write("former", canaries.FILES)
    former = elsewhere.back_up()
    elsewhere.run("destroy lab --yes")
    elsewhere.deploy(document)
    assert elsewhere.back_up() != former
    accepting_line(elsewhere.run, f"restore {former} --yes")
    assert elsewhere.write("after", canaries.FILES) == {"former"}


def test_scheduled_backups_are_rehearsed_on_request_and_on_schedule(tmp_path: Path, store: ObjectStore) -> None:
    def condition() -> str:
        return computer.conditions().get("BackupRehearsed", "")

    with computer_at(tmp_path) as computer:
        computer.deploy(document := scheduled_document(store, "rehearsed", tmp_path / "secrets"))
        empty = computer.back_up()
        computer.write("saved")
        name = computer.back_up()
        assert name in computer.run(f"backups s3://{BUCKET}/rehearsed --rehearse --json")
        assert condition() == "True"
        assert "is empty in the backup" in computer.run(f"backups {empty} --rehearse", 1)
        assert condition() == "False"
        computer.deploy(document | {"backups": document["backups"] | {"rehearse": "* * * * *"}})
        eventually(lambda: condition() == "True", "the machines have rehearsed the newest backup", 180)


def test_an_import_writes_what_has_changed(elsewhere: Computer, store: ObjectStore) -> None:
    document = scheduled_document(store, "imported", secrets := elsewhere.directory / "secrets")
    elsewhere.deploy(document | {"components": document["components"][-1:]})
    written, file = small_parts(store, "imported"), f"{elsewhere.directory / 'lab.export'}"
    elsewhere.run(f"export lab {file} --passphrase-file {secrets / 'passphrase'}")
    elsewhere.run("abandon lab")
    store.client.delete_object(Bucket=BUCKET, Key=written[-1])
    elsewhere.run(f"import {file} --passphrase-file {secrets / 'passphrase'}")
    assert small_parts(store, "imported")[-1] > written[-1]


@pytest.mark.parametrize("by_name", [False, True])
def test_an_import_from_the_bucket_takes_the_newest_keys_and_changes_no_data(
    elsewhere: Computer, store: ObjectStore, by_name: bool
) -> None:
    folder = f"s3://{BUCKET}/running-{by_name:d}"
    document = scheduled_document(store, f"running-{by_name:d}", elsewhere.directory / "secrets")
    elsewhere.deploy(document := document | {"components": document["components"][-1:]})
    name = elsewhere.back_up()
    elsewhere.deploy(document | {"backups": document["backups"] | {"keep": 7}})
    elsewhere.write("later", canaries.FILES)
    elsewhere.run("abandon lab")
    elsewhere.give(store)
    assert "`gondolier import` the backup" in elsewhere.run(f"restore {name} --volume files --yes", 5)
    assert "no scheduled backup" in elsewhere.run(f"import {folder}-mistyped", 5)
    elsewhere.run(f"import {name if by_name else folder}")
    assert "keep: 7" in elsewhere.run("history lab 2") and elsewhere.home.json("plan", "lab") == []
    assert elsewhere.write("again", canaries.FILES) == {"later"}


def test_machines_keep_their_schedule_only_with_restic(elsewhere: Computer, store: ObjectStore, tmp_path: Path) -> None:
    (programs := tmp_path / "bin").mkdir()
    elsewhere.home.environ["PATH"] = str(programs)
    document = scheduled_document(store, "timed", elsewhere.directory / "secrets")
    elsewhere.deploy(document | {"components": document["components"][-1:]})
    assert "the restic of this computer, and it has none" in elsewhere.run("backup lab", 1)
    assert elsewhere.conditions()["BackupsOnSchedule"] == "False" and not store.keys("timed/lab.restic")
    (programs / "restic").symlink_to(str(shutil.which("restic")))
    elsewhere.run(f"simulator inject clock-skew lab/box seconds={220 * 86400}")
    until(lambda: store.keys("timed/lab.restic/box/snapshots"))
    assert elsewhere.home.json("backups", f"s3://{BUCKET}/timed", "--verify")[0]["file"].endswith("01T030000Z")
