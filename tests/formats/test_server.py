"""The database, reports and secrets that a server has stored in each format open whole, as does a client's login."""

from __future__ import annotations

import json
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from core.api.access import Permission
from core.api.home.orders import Order
from core.api.team.tasks import Task
from core.remote.login.stored import require_login
from core.server.state.state import MIGRATIONS, State
from core.server.state.tasks import TaskRecord
from core.server.tasks.reports import ReportReader
from core.store.store import Store
from core.support.tar import tarfile


@pytest.mark.parametrize("number", range(1, len(MIGRATIONS) + 1))
def test_a_servers_state_opens(number: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # The sample's event is older than a day.
    monkeypatch.setattr("core.server.state.events.KEPT_SECONDS", float("inf"))
    with tarfile.open(Path(__file__).with_name(f"server-{number}") / "server.tar.xz") as archive:
        archive.extractall(tmp_path, filter="tar")
    home = tmp_path / "home"
    with Store(home) as store, closing(State(home, home / "server-secrets.key")) as state:
        shop, token = store.environments.require("shop").id, state.tokens.find(require_login(tmp_path / "ada").token)
        assert token and token.rights.permissions == (Permission(("shop/web",), "operate", ("scale-pod-up",)),)
        assert state.secrets.read(shop, "env:GREETING") == "Grüße, 你好".encode()
        (plan,), task = state.plans.list(shop), state.tasks.with_key("api:root", "sample")
        assert task and (task.task.state, task.order.plan, plan.task) == ("succeeded", plan.plan.id, task.task.id)
        assert "environment: shop" in (plan.basis.order.document or "") and len(state.events.waiting()) == 1
        assert b"deploy started by api:root" in ReportReader(state.directory / "tasks/1").read()[0][1]


def test_an_order_is_stored_in_the_form_that_earlier_releases_read(tmp_path: Path) -> None:
    order = Order("restore", "alpha", file="a", accepted=("db",), passphrase=b"\xff", retention=(3, 1.5), by_alert=True)
    with closing(State(tmp_path, tmp_path / "key")) as state:
        record = state.tasks.add(TaskRecord(Task(0, "lab", "restore", "alpha", "ada", "queued", 1.0), order))
        assert state.tasks.get(record.task.id) == record
    with closing(sqlite3.connect(state.directory / "server.db")) as database:
        stored = json.loads(database.execute("SELECT record FROM tasks").fetchone()[0])["order"]
    assert stored.keys() == {"work", "accepted", "plan", "passphrase", "author", "retention", "by_alert"}
    assert (stored["work"]["file"], stored["passphrase"], stored["retention"]) == ("a", "/w==", [3, 1.5])
    assert order.without_terms() == Order("restore", "alpha", file="a")
