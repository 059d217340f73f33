"""The trash keeps what is gone, whenever a process is killed, and empties itself."""

from __future__ import annotations

import gzip
import hashlib
import json
import time
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from core.backend import Backend
from core.cli.main import main
from core.cluster.context import ETCD_STARTED
from core.environment.trash import discarding
from core.environment.trash.discarding import trash_cluster
from core.store.keys import write_private
from core.store.store import Store
from core.store.trash import RETENTION_DAYS, Trash, files_below
from core.support.errors import Refusal
from core.support.user import current_user
from tests.unit.environment.conftest import DOCUMENT

KEY, SNAPSHOT = "keys/lab/clusters/alpha/ca.key", "snapshots/lab/alpha-20260101T040000Z-7.db.gz"

DATABASE = b"etcd"
FILES = {KEY: b"key", SNAPSHOT: gzip.compress(DATABASE + hashlib.sha256(DATABASE).digest())}

FORMAT_1 = """{"format":1,"id":"lab-alpha-3fa91c","environment":"lab","origin":"5b1c","cluster":"alpha",
"reason":"removed","time":TIME,"values":{"etcd-up":true}}"""


class Killed(BaseException):
    """Stands for the end of the process."""


@pytest.fixture
def backend(store: Store) -> Backend:
    store.environments.ensure("lab")
    store.deployments.end(store.deployments.begin("lab", "deploy", DOCUMENT, "ann").id, "succeeded")
    store.values.set("lab", "alpha", ETCD_STARTED, True)
    for name, content in FILES.items():
        write_private(store.home / name, content)
    return Backend(store)


def command(store: Store, *arguments: str, typed: str | None = None) -> Result:
    return CliRunner().invoke(main, arguments, input=typed, env={"GONDOLIER_HOME": str(store.home)})


def is_back(store: Store) -> bool:
    files = all((store.home / name).read_bytes() == content for name, content in FILES.items())
    return files and bool(store.values.get("lab", "alpha", ETCD_STARTED))


def kill_at(monkeypatch: pytest.MonkeyPatch, deletion: int) -> None:
    discard, calls = discarding.discard_directory, iter(range(9))

    def dying(directory: Path) -> None:
        if next(calls) == deletion:
            raise Killed
        discard(directory)

    monkeypatch.setattr(discarding, "discard_directory", dying)


@pytest.mark.parametrize("deletion", [0, 1])
async def test_a_killed_abandonment_is_finished_and_its_newest_entry_is_whole(
    backend: Backend, monkeypatch: pytest.MonkeyPatch, deletion: int
) -> None:
    kill_at(monkeypatch, deletion)
    with pytest.raises(Killed):
        await backend.runs.abandon("lab")
    await backend.runs.abandon("lab")
    assert files_below(backend.store.home / "keys") == files_below(backend.store.home / "snapshots") == {}
    await backend.trash.restore((await backend.trash.entries())[0].id)
    assert is_back(backend.store)


async def test_a_killed_removal_leaves_one_whole_entry(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> None:
    kill_at(monkeypatch, 0)
    with pytest.raises(Killed):
        trash_cluster(backend.store, "lab", "alpha", DOCUMENT)
    trash_cluster(backend.store, "lab", "alpha", DOCUMENT)
    (entry,) = await backend.trash.entries()
    await backend.trash.restore(entry.id)
    assert is_back(backend.store)


async def test_a_cluster_starts_from_the_newest_snapshot_that_is_whole(backend: Backend) -> None:
    write_private(backend.store.home / SNAPSHOT.replace("20260101", "20260102"), FILES[SNAPSHOT][:-9])
    entry = trash_cluster(backend.store, "lab", "alpha", DOCUMENT)
    assert entry is not None
    assert f"will start from {Path(SNAPSHOT).name}" in await backend.trash.restore(entry.id)


async def test_nothing_in_use_is_overwritten(backend: Backend) -> None:
    store = backend.store
    await backend.runs.abandon("lab")
    (entry,) = await backend.trash.entries()
    write_private(store.home / KEY, b"another")
    with pytest.raises(Refusal, match="other keys are in the way"):
        await backend.trash.restore(entry.id)
    assert store.environments.get("lab") is None
    store.environments.ensure("lab")
    with pytest.raises(Refusal, match="exists already"):
        await backend.trash.restore(entry.id)
    assert ((store.home / KEY).read_bytes(), (await backend.trash.entries())) == (b"another", [entry])


async def test_a_cluster_whose_machines_have_the_names_of_another_is_refused(backend: Backend) -> None:
    store = backend.store
    entry = trash_cluster(store, "lab", "alpha", DOCUMENT)
    draft = store.drafts.save("lab", DOCUMENT.replace("alpha", "beta"), current_user())
    assert entry is not None
    with pytest.raises(Refusal, match="does not fit into the present document"):
        await backend.trash.restore(entry.id)
    assert (store.drafts.list("lab"), (store.home / KEY).exists(), store.locks.holder("lab")) == ([draft], False, None)


def test_the_trash_is_private_and_emptied_only_after_a_question(backend: Backend) -> None:
    store = backend.store
    assert "in the trash for 30 days" in command(store, "abandon", "lab").stdout
    assert {path.stat().st_mode & 0o077 for path in (store.home / "trash").rglob("*")} == {0}
    (listed,) = json.loads(command(store, "trash", "--json").stdout)
    assert (listed["reason"], listed["expires"] - listed["time"]) == ("abandoned", pytest.approx(30 * 86400))
    assert command(store, "trash", "restore", "../keys").exit_code == 5
    assert command(store, "trash", "empty", typed="y\n").exit_code == 4
    assert listed["id"] in command(store, "trash").stdout
    assert command(store, "trash", "empty", listed["id"], typed=f"{listed['id']}\n").exit_code == 0
    assert list((store.home / "trash").iterdir()) == []


@pytest.mark.parametrize(("age", "left"), [(RETENTION_DAYS - 1, 1), (RETENTION_DAYS + 1, 0)])
def test_any_command_deletes_entries_after_their_time(store: Store, age: int, left: int) -> None:
    stored = FORMAT_1.replace("TIME", str(time.time() - age * 86400))
    write_private(store.home / "trash" / "lab-alpha-3fa91c" / "entry.json", stored.encode())
    assert [entry.subject for entry in Trash(store.home).entries()] == ["cluster lab/alpha"]
    assert command(store, "environments").exit_code == 0
    assert len(Trash(store.home).entries()) == left


def test_a_damaged_entry_is_reported_and_holds_up_no_other_command(store: Store) -> None:
    write_private(store.home / "trash" / "lab-3fa91c" / "entry.json", b"{")
    assert command(store, "environments").exit_code == 0
    assert "this entry of the trash is damaged" in command(store, "trash").stderr
