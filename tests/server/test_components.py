"""Counts, passwords and shells in containers: in the server's own home, and through the server."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

import pytest

from core.api.backend import BackendApi
from core.api.operations import JournalQuery
from core.api.team.errors import NotAllowed
from core.progress.plan_summary import plan_summary, removed_machines
from core.support.errors import Trouble
from tests.server.serving import Server, backend_of, serving
from tests.simulator.home import Home

DOCUMENT = """
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 1, max: 3}}
  - {kind: KubernetesPod, name: db, cluster: alpha, applications: [{name: pg, catalogue: postgresql}]}
  - {kind: DockerStandaloneHost, name: box, applications: [{name: pg, catalogue: postgresql}]}
"""


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("server"), DOCUMENT) as running:
        yield running


@pytest.fixture(scope="module", params=["home", "server"])
def home(server: Server, request: pytest.FixtureRequest) -> Home:
    return server.home if request.param == "home" else server.user("ada", "own")


async def test_a_shell_finds_the_password_that_is_shown(home: Home) -> None:
    async with backend_of(home) as backend:
        password = (await backend.applications.passwords("lab", "box"))["pg/POSTGRES_PASSWORD"]
        assert (await backend.applications.passwords("lab", "db/pg"))["pg/POSTGRES_PASSWORD"] not in ("", password)
        async with backend.applications.shell("lab", "box/pg") as shell:
            await shell.resize(100, 30)
            await shell.write(b"env\rexit 3\r")
            output = b"".join([piece async for piece in shell.output()])
        assert (f"POSTGRES_PASSWORD={password}" in output.decode(), shell.status) == (True, 3)
        entries = await backend.journal.find(JournalQuery())
    assert [entry.action for entry in entries[:3]] == ["shell", "reveal", "reveal"]
    assert password not in str(entries)


@pytest.mark.parametrize(("place", "reason"), [("box/nope", "no application nope"), ("db/pg", "no Docker host db")])
async def test_a_shell_that_cannot_start_says_why(home: Home, place: str, reason: str) -> None:
    async with backend_of(home) as backend:
        with pytest.raises(Trouble, match=reason):
            await backend.applications.shell("lab", place).__aenter__()


async def test_an_operator_gets_stats_but_neither_password_nor_shell(server: Server) -> None:
    async with backend_of(server.user("otto", "operate")) as backend:
        assert [usage.application for usage in await backend.applications.usage("lab", "box")] == ["pg"]
        assert "POSTGRES_PASSWORD=[hidden]" in await backend.applications.describe("lab", "box/pg")
        with pytest.raises(NotAllowed, match="role change"):
            await backend.applications.passwords("lab", "box")
        with pytest.raises(NotAllowed, match="role own"):
            await backend.applications.shell("lab", "box/pg").__aenter__()


async def workers_after(backend: BackendApi, count: int) -> list[str]:
    number = (await backend.runs.list("lab"))[0].number + 1
    await backend.runs.set_count("lab", "alpha", "set-workers", count)
    while (run := (await backend.runs.list("lab"))[0]).number < number or run.ended is None:
        await asyncio.sleep(0.2)
    assert (run.number, run.state) == (number, "succeeded")
    return [
        node.name for node in (await backend.environments.status("lab")).components[0].nodes if node.role == "worker"
    ]


async def test_a_count_is_set_in_one_run_that_removes_the_machines_of_its_plan(home: Home) -> None:
    async with backend_of(home) as backend:
        assert await workers_after(backend, 3) == ["kube-2", "kube-3", "kube-4"]
        removed = plan_summary(await backend.runs.action_steps("lab", "alpha", "set-workers", 1))["Removes"]
        assert removed_machines(await backend.runs.action_steps("lab", "alpha", "scale-workers-down", None)) == [
            "kube-4"
        ]
        assert [name in removed for name in ("kube-2", "kube-3", "kube-4")] == [False, True, True]
        assert await workers_after(backend, 1) == ["kube-2"]
        with pytest.raises(Trouble, match="maximum of 3"):
            await backend.runs.set_count("lab", "alpha", "set-workers", 4)
