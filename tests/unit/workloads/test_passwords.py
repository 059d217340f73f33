"""Which applications are databases, which values hold a password, and what the step does with a difficult server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from core.engine.step import Change, Loss, Report, Step, component_step
from core.kube.streams.exec import ExecResult
from core.model.databases import Login, database_of
from core.model.document import parse
from core.model.phases import Phase
from core.model.schema.container import Application
from core.store.vault import Vault
from core.support.errors import Transient, Trouble
from core.workloads.passwords import in_database
from core.workloads.passwords.declared import declared_servers, holds
from core.workloads.passwords.dialects import Answer, Setter, Shell
from core.workloads.passwords.in_database import InDatabase
from core.workloads.variables import ValueSources

EVERYTHING = {"POSTGRES_PASSWORD": "a", "MYSQL_PASSWORD": "b", "MONGO_INITDB_ROOT_PASSWORD": "c"}
DOCUMENT = """
environment: lab
provider: {kind: simulated}
components:
  - {kind: DockerStandaloneHost, name: box, applications: [{name: db, image: "postgres:17",
     env: {POSTGRES_PASSWORD: %s}, probe: {kind: command, command: [sh, -c, "PGPASSWORD=$POSTGRES_PASSWORD psql"]},
     volumes: {/var/lib/postgresql/data: {kind: claim, claim: rows}}}]}
"""


@pytest.mark.parametrize(
    ("image", "path", "command", "title"),
    [
        ("postgres:17", "/var/lib/postgresql/data", ["postgres", "-c", "fsync=on"], "PostgreSQL"),
        ("example.org/own:1", "/var/lib/postgresql", [], "PostgreSQL"),
        ("mariadb:11", "/srv", ["--datadir=/srv"], "MariaDB or MySQL"),
        ("mongo:8", "/data", [], "MongoDB"),
        ("bitnami/postgresql:17", "/bitnami/postgresql", [], "PostgreSQL"),
        ("postgres:17", "/dumps", ["sh", "-c", "pg_dump"], None),
        ("nextcloud:31", "/data", [], None),
    ],
)
def test_a_database_is_known_by_its_data(image: str, path: str, command: list[str], title: str | None) -> None:
    volumes = {path: {"kind": "claim", "claim": "rows"}}
    fields = {"name": "db", "image": image, "command": command, "env": EVERYTHING, "volumes": volumes}
    database = database_of(Application.model_validate(fields))
    assert (database and database.engine.title) == title


@pytest.mark.parametrize(
    ("text", "password", "is_held"),
    [
        ("sql://shop:p%40ss%2Fword@db/shop", "p@ss/word", True),
        ("host=db password=sesame user=shop", "sesame", True),
        ('{"password": "sesame"}\n', "sesame", True),
        ("Server=db;Password=a+b;", "a+b", True),
        ("postgres://postgres:sesame@postgres:5432/postgres", "postgres", False),
        ("sql://shop:sesame2@db/shop", "sesame", False),
    ],
)
def test_a_password_is_found_among_other_settings(text: str, password: str, is_held: bool) -> None:
    assert holds(text, password) == is_held


@dataclass
class Database:
    """A runtime with one server, and its client: the server has a `password`, its container another `variable`."""

    password: str = "old"
    variable: str = "old"
    trouble: Answer | None = None
    has_changed: asyncio.Event = field(default_factory=asyncio.Event)

    def exists(self) -> bool:
        return True

    def loss(self, data: str, aspect: str, text: str) -> Loss:
        return Loss("volume", f"{data}:{aspect}", text)

    async def shell(self, _: object) -> Shell:
        async def printenv(command: Sequence[str], stdin: bytes) -> ExecResult:
            return ExecResult(0, self.variable.encode(), b"")

        return Shell("", printenv)

    async def check(self, login: Login) -> Answer:
        return self.trouble or (Answer.ACCEPTED if login.password == self.password else Answer.DENIED)

    async def setter(self, login: Login, known: Sequence[str]) -> Setter | Answer:
        async def set_password() -> None:
            self.password = login.password
            self.has_changed.set()

        return self.trouble or set_password


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> Database:
    database = Database()
    monkeypatch.setattr(in_database, "client_of", lambda *_: database)
    monkeypatch.setattr(in_database, "ANSWER_SECONDS", 0.0)
    monkeypatch.setattr(in_database, "_POLL_INTERVAL", 0.001)
    return database


def work_for(server: Database, keys: Path, password: str) -> InDatabase:
    [declared] = declared_servers(ValueSources(parse(DOCUMENT % password), lambda _: (), Vault(keys)))
    return InDatabase(server, declared, ships=True)


def ignore(text: str, level: str = "info") -> None:
    """A report."""


def container_step(apply: Any) -> Step:
    return component_step("box", Phase.CONTAINER, "container", apply, apply)


async def test_a_probe_that_logs_in_gets_its_password_and_a_bad_version_gives_it_back(
    server: Database, tmp_path: Path
) -> None:
    async def start_and_fail(changes: Sequence[Change], report: Report) -> None:
        server.variable = "new"
        await server.has_changed.wait()
        assert server.password == "new"
        server.variable = "old"
        raise Trouble("it has ended after it had become ready")

    with pytest.raises(Trouble, match="has ended"):
        await work_for(server, tmp_path, "new").around(container_step(start_and_fail)).apply((), ignore)
    assert server.password == "old"


@pytest.mark.parametrize("trouble", [Answer.SILENT, Answer.NO_CLIENT, Answer.DENIED])
async def test_a_server_without_a_way_in_holds_back_only_a_new_password(
    server: Database, tmp_path: Path, trouble: Answer
) -> None:
    server.trouble, installed = trouble, work_for(server, tmp_path, "old")
    assert await installed.probe() and not await installed.losses()
    await installed.apply((), ignore)
    assert not await installed.probe()
    changing = work_for(server, tmp_path, "new")
    with pytest.raises(Transient):
        await changing.apply((), ignore)
    assert [loss.name for loss in await changing.losses()] == ["rows:POSTGRES_PASSWORD"]
    await changing.apply((), ignore)
    assert not await changing.probe()
