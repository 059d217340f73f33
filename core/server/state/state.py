"""The server's database, by table."""

from __future__ import annotations

from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from core.server.state.events import Events
from core.server.state.plans import Plans
from core.server.state.secrets import Secrets
from core.server.state.tasks import Tasks
from core.server.state.tokens import Tokens
from core.store.database import Database
from core.store.home import private_directory

DIRECTORY, DATABASE = "server", "server.db"

_FIRST = """
CREATE TABLE tokens (
    id      INTEGER PRIMARY KEY AUTOINCREMENT,
    digest  TEXT NOT NULL UNIQUE,
    name    TEXT NOT NULL,
    kind    TEXT NOT NULL,
    rights  TEXT NOT NULL,
    creator TEXT NOT NULL,
    created REAL NOT NULL,
    expires REAL NOT NULL
);
CREATE TABLE people (
    issuer  TEXT NOT NULL,
    subject TEXT NOT NULL,
    name    TEXT NOT NULL UNIQUE,
    PRIMARY KEY (issuer, subject)
);
CREATE TABLE secrets (
    environment TEXT NOT NULL,
    name        TEXT NOT NULL,
    sealed      BLOB NOT NULL,
    sender      TEXT NOT NULL,
    sent        REAL NOT NULL,
    PRIMARY KEY (environment, name)
);
CREATE TABLE plans (
    id          INTEGER PRIMARY KEY AUTOINCREMENT,
    environment TEXT NOT NULL,
    created     REAL NOT NULL,
    basis       TEXT NOT NULL,
    summary     TEXT NOT NULL,
    steps       TEXT NOT NULL,
    approved_by TEXT NOT NULL DEFAULT '',
    task        INTEGER
);
CREATE INDEX plans_environment ON plans (environment, id);
CREATE TABLE tasks (
    id          INTEGER PRIMARY KEY AUTOINCREMENT,
    environment TEXT NOT NULL,
    state       TEXT NOT NULL,
    created     REAL NOT NULL,
    owner       TEXT NOT NULL,
    key         TEXT,
    record      TEXT NOT NULL,
    UNIQUE (owner, key)
);
CREATE INDEX tasks_environment ON tasks (environment, id);
CREATE INDEX tasks_state ON tasks (state);
CREATE TABLE events (
    id      INTEGER PRIMARY KEY AUTOINCREMENT,
    created REAL NOT NULL,
    body    TEXT NOT NULL
);
"""

MIGRATIONS = (_FIRST,)


class State:
    """The tables of the server in a home; `key_file` has the key of its secrets."""

    def __init__(self, home: Path, key_file: Path) -> None:
        self.directory = private_directory(home / DIRECTORY)
        self._database = database = Database(self.directory / DATABASE, MIGRATIONS)
        self.tokens = Tokens(database)
        self.secrets = Secrets(database, key_file)
        self.plans = Plans(database)
        self.tasks = Tasks(database)
        self.events = Events(database)

    def transaction(self) -> AbstractContextManager[Any]:
        return self._database.transaction()

    @property
    def version(self) -> object:
        """A value that changes with every write, by this or another process."""
        return self._database.version

    def close(self) -> None:
        self._database.close()
