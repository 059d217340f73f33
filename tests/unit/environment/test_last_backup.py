"""What the journal and the home's files say about backups."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from core.api.home.backups import LastBackup
from core.backend import Backend
from core.store.store import Store
from core.support.errors import Trouble


@pytest.fixture
def backend(tmp_path: Path) -> Iterator[Backend]:
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        yield Backend(store)


def back_up(backend: Backend, file: str, *, fails: bool = False) -> None:
    with suppress(Trouble), backend.journal.entry("backup", environment="lab", command=f"gondolier backup lab {file}"):
        if fails:
            raise Trouble("the disk is full")


async def test_only_written_backups_of_this_environment_count(backend: Backend) -> None:
    back_up(backend, "/full/a", fails=True)
    assert await backend.backups.last_backup("lab") == LastBackup()
    for file in ("/old/a", "relative/a", "'/my disk/a' --volumes", "'/my disk/b'"):
        back_up(backend, file)
    assert (await backend.backups.last_backup("lab")).backup == backend.store.operations.find()[0].ended
    assert await backend.backups.directories("lab") == [Path("/my disk"), Path("/old")]
    backend.store.environments.delete("lab")
    backend.store.environments.create("lab")
    assert await backend.backups.last_backup("lab") == LastBackup()


async def test_a_backup_of_one_component_is_none_of_another(backend: Backend) -> None:
    with backend.journal.entry("backup", environment="lab", subject="lab/box"):
        pass
    last = await backend.backups.last_backup("lab")
    assert last.backup_of(["box"]) == backend.store.operations.find()[0].ended
    assert last.backup_of(["alpha"]) is last.backup_of(["alpha", "box"]) is None
    assert LastBackup(5, {"alpha": 3, "box": 9}).backup_of(["alpha", "box"]) == 5


async def test_each_cluster_has_its_own_last_snapshot(backend: Backend) -> None:
    (directory := backend.store.home / "snapshots" / "lab").mkdir(parents=True)
    for name in ("beta-19700101T000001Z-9.db.gz", "notes.txt", newest := "alpha-19700101T000100Z-1.db.gz"):
        (directory / name).write_text("damaged")
    assert await backend.backups.last_backup("lab") == LastBackup(snapshots={"alpha": 60, "beta": 1})
    assert await backend.backups.verify_snapshot("lab", newest) == "the snapshot is not what etcd saved"


async def test_listing_the_home_does_not_open_its_database(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> None:
    opened: list[str] = []
    monkeypatch.setattr("core.environment.backups.listing.is_export", lambda path: opened.append(path.name))
    (backend.store.home / "saved").touch()
    await backend.transfer.backups([backend.store.home])
    assert {*opened} & {"saved", "gondolier.db", "gondolier.db-shm"} == {"saved"}
