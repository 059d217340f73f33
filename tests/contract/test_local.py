"""The local backend keeps the database off its caller's event loop, and records who calls."""

from __future__ import annotations

import asyncio
import sqlite3
import threading
from contextlib import closing, nullcontext
from pathlib import Path
from typing import Any

import pytest

from core.api.operations import JournalQuery
from core.backend import Backend
from core.opening import open_for_console
from core.store.home import DATABASE
from core.store.store import Store
from core.support.errors import Refusal
from tests.contract.calls import ALL_METHODS, ALPHA, CALLS, make_call
from tests.contract.conftest import Local
from tests.simulator.lab import PATIENCE


@pytest.fixture
def threads(home: Path, monkeypatch: pytest.MonkeyPatch) -> list[threading.Thread]:
    """The thread of each SQL statement on every connection that is opened from now on."""
    statement_threads: list[threading.Thread] = []
    connect = sqlite3.connect

    def traced(*arguments: Any, **keywords: Any) -> sqlite3.Connection:
        connection: sqlite3.Connection = connect(*arguments, **keywords)
        connection.set_trace_callback(lambda statement: statement_threads.append(threading.current_thread()))
        return connection

    monkeypatch.setattr(sqlite3, "connect", traced)
    return statement_threads


@pytest.mark.parametrize(("part", "name"), ALL_METHODS)
async def test_no_statement_runs_on_the_callers_thread(
    local: Local, threads: list[threading.Thread], part: str, name: str
) -> None:
    error = Refusal if part == "team" else CALLS[part][name].error
    async with local() as backend:
        with pytest.raises(error) if error else nullcontext():
            await make_call(backend, part, name)
    assert threads and threading.current_thread() not in threads


async def test_a_backend_without_a_worker_would_be_noticed(home: Path, threads: list[threading.Thread]) -> None:
    with Store(home) as store:
        threads.clear()
        await make_call(Backend(store), "environments", "list")
    assert set(threads) == {threading.current_thread()}


async def test_a_cluster_behind_a_tunnel_is_resolved_on_the_worker(
    local: Local, threads: list[threading.Thread], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.backend.access.environment_access.EnvironmentAccess._direct", lambda self, ref: None)
    async with local() as backend:
        assert "kube-system" in await backend.tables.namespaces(ALPHA)
    assert threading.current_thread() not in threads


async def test_the_consoles_loop_goes_on_while_another_process_locks_the_database(local: Local, home: Path) -> None:
    backend = await open_for_console()
    with closing(sqlite3.connect(home / DATABASE, isolation_level=None)) as other:
        other.execute("BEGIN IMMEDIATE")
        writing = asyncio.create_task(backend.guards.set_read_only("lab", False))
        # A write on this loop would keep it from getting here, and fail when SQLite gives up.
        await asyncio.wait([writing], timeout=0.2)
        assert not writing.done()
        other.execute("COMMIT")
    await writing
    await backend.close()


async def test_two_callers_share_a_home(local: Local) -> None:
    async with Backend.open("ada") as ada, Backend.open("brian") as brian, asyncio.timeout(PATIENCE):
        deployed = (await ada.documents.state("lab")).text
        await ada.documents.save(f"{deployed}# ada\n")
        state = await brian.documents.state("lab")
        assert (state.draft, [draft.author for draft in state.others]) == (None, ["ada"])
        await brian.runs.deploy("lab")
        while (holder := ada.store.locks.holder("lab")) is not None:
            assert holder.owner == "brian"
            await asyncio.sleep(0.05)
        run = (await ada.runs.list("lab"))[0]
        assert (run.owner, run.state) == ("brian", "succeeded")
        assert (await ada.documents.state("lab")).author == "ada"
        await ada.documents.discard("lab")
        await ada.guards.set_read_only("lab", False)
        entries = await brian.journal.find(JournalQuery("lab", most=2))
        assert [(entry.action, entry.user) for entry in entries] == [("read-only", "ada"), ("deploy", "brian")]


def test_the_system_is_asked_for_the_user_in_one_place() -> None:
    root = Path(__file__).parents[2]
    sources = [path for package in ("core", "tui") for path in (root / package).rglob("*.py")]
    users = [path.relative_to(root).as_posix() for path in sources if "current_user" in path.read_text("utf-8")]
    assert sorted(users) == ["core/store/store.py", "core/support/user.py"]
