"""Commands and a server take a bucket wherever they take a directory; the machines are simulated."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from botocore.exceptions import ClientError

from core.store.buckets.client import request, translating
from tests.consent import accepting_line
from tests.object_store import BUCKET, SECRET, ObjectStore, needs_store
from tests.server.commands import PASSPHRASE, answer, gondolier
from tests.server.conftest import DOCUMENT
from tests.server.serving import LAB, Server, metric, serving, until
from tests.simulator.home import Home, home_at

pytestmark = [needs_store, pytest.mark.usefixtures("store")]

URL = f"s3://{BUCKET}"


@pytest.fixture(scope="module")
def server(store: ObjectStore, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("server"), DOCUMENT) as running:
        yield running


def condition(home: Home) -> tuple[str, str]:
    (only,) = answer(home, "status lab")["conditions"]
    return only["type"], only["status"]


def test_a_backup_is_listed_verified_and_restored_elsewhere(server: Server, store: ObjectStore, tmp_path: Path) -> None:
    file = f"{URL}/by-hand/lab.backup"
    gondolier(server.home, f"backup lab {file}")
    assert "exists" in gondolier(server.home, f"backup lab {file}", 4)
    assert answer(server.home, "status lab")["conditions"] == []
    (listed,) = answer(server.home, f"backups {URL}/by-hand --verify")
    assert (listed["file"], listed["verified"], condition(server.home)) == (file, True, ("BackupVerified", "True"))
    with home_at(tmp_path) as elsewhere:
        accepting_line(gondolier, elsewhere, f"restore {file} --yes")
        gondolier(elsewhere, "status lab --check")
        assert condition(elsewhere) == ("BackupVerified", "True")


def test_an_export_is_read_for_an_import(server: Server, tmp_path: Path) -> None:
    """It gets as far as any export of simulated machines."""
    gondolier(server.home, f"export lab {URL}/lab.export")
    assert "part of the home that it comes from" in gondolier(Home(tmp_path), f"import {URL}/lab.export", 4)


def test_a_damaged_backup_fails_its_verification(server: Server, store: ObjectStore) -> None:
    content = store.read("by-hand/lab.backup")
    store.write("damaged/lab.backup", content[:-1] + bytes([content[-1] ^ 1]))
    assert "checksum" in gondolier(server.home, f"backups {URL}/damaged --verify", 1)


def test_retention_deletes_only_its_own_files(server: Server, store: ObjectStore) -> None:
    maintain = f"maintain lab --to {URL}/kept --keep 1"
    gondolier(server.home, maintain)
    (first,) = store.keys("kept")
    others = {"kept/notes.txt": b"ours", "kept/lab.backup": store.read(first), f"kept/old/{first}": store.read(first)}
    for key, content in others.items():
        store.write(key, content)
    gondolier(server.home, maintain)
    (second,) = {*store.keys("kept")} - others.keys()
    assert second != first and {key: store.read(key) for key in others} == others


def test_without_the_right_to_list_unfinished_uploads_there_is_only_a_warning(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The tests' user of SeaweedFS has every right, so AWS's denial is put in place of its answer."""
    right, maintain = "s3:ListBucketMultipartUploads", f"maintain lab --to {URL}/limited"

    def denying(where: object, operation: str, **parameters: Any) -> object:
        if operation == "list_multipart_uploads":
            with translating(where):
                raise ClientError({"Error": {"Code": "AccessDenied"}}, operation)
        return request(where, operation, **parameters)

    assert right not in gondolier(server.home, maintain)
    monkeypatch.setattr("core.store.buckets.path.request", denying)
    report = gondolier(server.home, maintain)
    assert ", verified" in report and right in report


def test_a_missing_bucket_fails_the_maintenance(server: Server) -> None:
    assert "no such bucket" in gondolier(server.home, "maintain lab --to s3://nothing/kept", 1)


def test_owners_list_verify_fetch_and_restore_a_servers_backups(
    server: Server, store: ObjectStore, tmp_path: Path
) -> None:
    (passphrase := server.directory / "passphrase").write_text(PASSPHRASE)
    backup = f'{{directory = "{URL}/nightly", passphrase_file = "{passphrase}", every = "1s"}}'
    server.configure(f"[server]\nbackup = {backup}\n")
    task = server.admin.ended(server.admin("POST", f"{LAB}/maintenance"))
    until(lambda: metric(server.admin, "verified_backup_timestamp_seconds") > task["created"])
    owner, copy = server.user("ada", "own"), tmp_path / "copy.backup"
    (listed,) = answer(owner, "backups server:lab --verify")
    assert listed["verified"] and listed["clusters"] == ["alpha"]
    gondolier(owner, f"backups {listed['file']} --fetch {copy}")
    assert answer(owner, f"backups {copy} --verify")[0]["time"] == listed["time"]
    accepting_line(gondolier, owner, f"restore {listed['file']} --yes")
    assert "role" in gondolier(server.user("bob", "change"), "backups server:lab", 4)
    assert "administrator" in gondolier(owner, "backups server:", 4)
    (key,) = (key for key in store.keys("nightly") if "/server/" not in key)
    store.write(key, store.read(key)[:-1] + b"?")
    assert "checksum" in gondolier(owner, "backups server:lab --verify", 1)


def test_an_administrator_restores_from_a_bucket_of_their_own(server: Server) -> None:
    accepting_line(gondolier, server.user("eve"), f"restore {URL}/by-hand/lab.backup --yes")


def test_a_lost_server_comes_back_from_the_bucket(server: Server, tmp_path: Path) -> None:
    administrator = server.user("dan")
    until(lambda: metric(server.admin, "backup_timestamp_seconds") > server.admin("GET", "/journal")[0]["started"])
    (listed,) = answer(administrator, "backups server: --verify")
    gondolier(administrator, f"backups {listed['file']} --fetch {tmp_path / 'server.backup'}")
    server.stop(kill=True)
    assert SECRET not in server.log.read_text()
    for path in (path for path in server.home.path.iterdir() if path.name != "simulator"):
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    (listed,) = answer(server.home, f"backups {URL}/nightly/server")
    gondolier(server.home, f"server restore {listed['file']}")
    server.start()
    gondolier(administrator, "status lab --check")


def test_a_server_that_has_only_a_draft_restores_onto_a_document(server: Server, tmp_path: Path) -> None:
    """So does one that comes back from a backup of the time before the first deployment."""
    administrator, restore = server.user("fay"), f"restore {URL}/by-hand/lab.backup --yes"
    (file := tmp_path / "lab.yaml").write_text(DOCUMENT)
    gondolier(administrator, "destroy lab --yes")
    gondolier(administrator, f"apply {file}")
    assert "`--document`" in gondolier(administrator, restore, 4)
    for command in (f"{restore} --document {file}", "status lab --check"):
        gondolier(administrator, command)
