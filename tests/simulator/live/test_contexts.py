"""Contexts whose kubeconfig is overwritten, that point to a home's own cluster, or that lack TLS."""

from __future__ import annotations

import base64
import json
from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web

from core.api.live.clusters import Listing
from core.api.objects import ClusterRef, Target
from core.api.operations import Finished
from core.api.tables import TableQuery
from core.backend import Backend
from core.cluster.spec.pki import Leaf, Pki
from core.kube.tables.kinds import POD
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.kubernetes.running import cluster
from tests.simulator.kubernetes.serving import Served, serving
from tests.simulator.live.world import ALPHA, World
from tests.tui.driving import until
from tui.app import GondolierApp
from tui.dialogs.ask import AskScreen
from tui.state.start_options import StartOptions
from tui.widgets.notice_line import NoticeLine

SIM = ClusterRef.of_context("sim")


@pytest.fixture
def kubeconfig(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    return tmp_path / "kubeconfig"


@pytest.fixture
async def backend(kubeconfig: Path) -> AsyncIterator[Backend]:
    async with Backend.open() as backend:
        yield backend


@pytest.fixture
async def twin(tmp_path: Path) -> AsyncIterator[Served]:
    """A second cluster, whose context and nodes have the names of the first."""
    async with cluster() as running, serving(tmp_path / "twin", running.objects) as served:
        yield served


async def node_rows(listing: Listing, url: str) -> list[Target]:
    """The rows, once all three are those of this server."""
    async with aclosing(listing.changes()) as changes:
        async for _ in changes:
            if [row.origin.split()[0] for row in listing.rows.values()] == [url] * 3:
                break
    return [row.target for row in listing.rows.values()]


async def test_a_row_of_the_former_cluster_hits_nothing(
    alpha: World, twin: Served, kubeconfig: Path, backend: Backend
) -> None:
    alpha.served.write_kubeconfig(kubeconfig)
    await backend.guards.set_read_only("@sim", True)
    async with backend.tables.listing(TableQuery((SIM,), "nodes")) as listing:
        shown = await node_rows(listing, alpha.served.url)
        twin.write_kubeconfig(kubeconfig)
        assert not await backend.guards.read_only(), "what the user decided was about the former cluster"
        *_, finished = [update async for update in backend.live.perform("drain", shown[:1])]
        assert isinstance(finished, Finished)
        assert (finished.failed, "points to another server or authority" in finished.text) == (1, True)
        now = await node_rows(listing, twin.url)
    assert {target.uid for target in shown}.isdisjoint(target.uid for target in now)
    assert not any(target.row.spec.unschedulable for target in now)


async def test_a_new_authority_alone_is_another_cluster(
    alpha: World, twin: Served, kubeconfig: Path, backend: Backend
) -> None:
    config, authority = alpha.served.kubeconfig(), kubeconfig.with_name("ca.crt")
    config["clusters"][0]["cluster"] = {"server": alpha.served.url, "certificate-authority": str(authority)}
    authority.write_bytes(alpha.served.pki.authority("ca"))
    kubeconfig.write_text(json.dumps(config))
    former = (await backend.connections.client(SIM)).cluster
    kubeconfig.write_text(json.dumps(config | {"users": alpha.served.kubeconfig("other")["users"]}))
    assert (await backend.connections.client(SIM)).cluster is not former
    assert await former.get("/version"), "new credentials do not end what is running"
    authority.write_bytes(twin.pki.authority("ca"))
    await backend.contexts.list()
    with pytest.raises(Refusal, match="points to another server or authority now"):
        await former.get("/version")


async def test_the_console_closes_its_question_and_says_why(alpha: World, twin: Served, kubeconfig: Path) -> None:
    alpha.served.write_kubeconfig(kubeconfig)

    async def connect() -> Backend:
        # A home without environments, whose status would start a simulator.
        return Backend(Store(kubeconfig.with_name("empty-home")))

    app = GondolierApp(connect, environ={}, start_options=StartOptions(words=("nodes",)))
    async with app.run_test(size=(160, 30)) as pilot:
        await until(pilot, lambda: bool(app.main.chosen) and app.main.contexts.settled)
        await pilot.press("X")
        await until(pilot, lambda: isinstance(app.screen, AskScreen))
        twin.write_kubeconfig(kubeconfig)
        app.main.feeds.retry()
        await until(pilot, lambda: f"@sim ({twin.url}) now has another" in app.main.query_one(NoticeLine).text)
        assert app.screen is app.main
        await until(pilot, lambda: any(target.origin.startswith(f"{twin.url} ") for target in app.main.chosen or ()))
        assert not app.main.operations.all


def own_contexts(store: Store) -> dict[str, Any]:
    """A kubeconfig with several logins to the cluster lab/alpha of a home."""
    pki = Pki(store.home / "keys" / "lab" / "clusters" / "alpha")
    pki.make_authority("ca", "alpha")

    def login(file: str, user: str) -> dict[str, str]:
        pki.issue(Leaf(file, "ca", user, "administrators"))
        return {"client-certificate-data": base64.b64encode(pki.pair(file).certificate).decode()}

    before = login("admin", "gondolier-admin")
    admin = login("admin", "gondolier-admin")
    users = {
        "admin": admin,
        "renewed": before,
        "kim": login("kim", "kim"),
        "as": admin | {"as": "kim"},
        "token": {"token": "a"},
    }
    contexts = {name: {"user": name} for name in users} | {"shop": {"user": "admin", "namespace": "shop"}}
    server = {
        "server": "https://127.0.0.1:1",
        "certificate-authority-data": base64.b64encode(pki.authority("ca")).decode(),
    }
    return {
        "clusters": [{"name": "alpha", "cluster": server}],
        "users": [{"name": name, "user": user} for name, user in users.items()],
        "contexts": [{"name": name, "context": fields | {"cluster": "alpha"}} for name, fields in contexts.items()],
    }


async def test_only_the_homes_own_login_maps_to_its_environment(kubeconfig: Path, backend: Backend) -> None:
    kubeconfig.write_text(json.dumps(own_contexts(backend.store)))
    clusters = [str(status.cluster) for status in await backend.contexts.list()]
    assert clusters == [str(ALPHA), str(ALPHA), "@kim", "@as", "@token", "@shop"]


async def test_an_environments_guards_hold_for_other_logins_to_it(kubeconfig: Path, backend: Backend) -> None:
    kubeconfig.write_text(json.dumps(own_contexts(backend.store)))
    backend.store.environments.create("lab")
    pod = Target(ClusterRef.of_context("kim"), POD, "web", "shop")
    kubeconfig.with_name("config.toml").write_text('[[guardrails]]\nclusters = ["lab/alpha"]\ndeny = true')
    with pytest.raises(Refusal, match=r"guardrails\[1\]"):
        await backend.live.check_allowed("delete", [pod])
    await backend.guards.set_read_only("lab", True)
    with pytest.raises(Refusal, match="context @kim is read-only"):
        await backend.live.check_allowed("delete", [pod])


@pytest.mark.parametrize(
    "user",
    [{"token": "a"}, {"username": "a", "password": "b"}, {"tokenFile": __file__}, {"exec": {"command": "false"}}],
)
async def test_no_credentials_go_over_plain_http(user: dict[str, Any], kubeconfig: Path, backend: Backend) -> None:
    seen = []

    async def answer(request: web.BaseRequest) -> web.Response:
        seen.append((request.headers.get("Authorization"), request.headers.get("Impersonate-User")))
        return web.json_response({})

    runner = web.ServerRunner(web.Server(answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    config = {
        "clusters": [{"name": "a", "cluster": {"server": f"http://127.0.0.1:{runner.addresses[0][1]}"}}],
        "users": [{"name": "a", "user": user | {"as": "kim"}}],
        "contexts": [{"name": "sim", "context": {"cluster": "a", "user": "a"}}],
    }
    kubeconfig.write_text(json.dumps(config))
    try:
        await (await backend.connections.client(SIM)).cluster.get("/version")
    finally:
        await runner.cleanup()
    assert seen == [(None, "kim")]
