"""A home that is logged in answers a call itself only where its backend says so."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.remote.backend import TeamBackend
from core.remote.login.stored import Server, ServerLogin, write_login
from core.remote.parts.runs import ServerRuns
from core.store.store import Store


@pytest.fixture
async def backend(tmp_path: Path) -> AsyncIterator[TeamBackend]:
    """Its home has the environment lab; no test sends a request to its server."""
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        write_login(store.home, ServerLogin(Server("https://127.0.0.1:1"), "token"))
        team = TeamBackend(store)
        yield team
        await team.close()


async def test_a_call_goes_to_where_its_environment_is(backend: TeamBackend, monkeypatch: pytest.MonkeyPatch) -> None:
    async def list_runs(runs: ServerRuns, environment: str) -> list[str]:
        return [f"a run of {environment}"]

    monkeypatch.setattr(ServerRuns, "list", list_runs, raising=False)
    assert await backend.runs.list("lab") == []
    assert list(map(str, await backend.runs.list("shop"))) == ["a run of shop"]


async def test_a_method_that_neither_the_server_s_part_nor_the_table_has_is_an_error(
    backend: TeamBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(ServerRuns, "abandon")
    with pytest.raises(KeyError, match=r"runs\.abandon"):
        await backend.runs.abandon("shop")


async def test_a_method_that_is_listed_as_local_needs_no_server(backend: TeamBackend) -> None:
    assert await backend.foreground.lock_holder("shop") is None
    assert "environment: shop" in await backend.documents.sample("shop")
