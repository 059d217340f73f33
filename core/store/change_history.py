"""The changes that consoles have observed in clusters, in a separate bounded database that may be deleted."""

from __future__ import annotations

import sqlite3
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import astuple, dataclass
from pathlib import Path

from core.store.database import translate_errors

FILE = "changes.db"
_FORMAT = 1
"""A file with another format is emptied: nothing depends on it."""

_BUSY_SECONDS = 5.0
_DAY = 86400.0
_MAX_ROWS = 20_000
_MAX_GENERATIONS = 10
"""The number of versions that are kept of an object."""

_RETENTION_DAYS = {"changes": 7, "specs": 30}

_TABLES = (
    "DROP TABLE IF EXISTS changes",
    "DROP TABLE IF EXISTS specs",
    "CREATE TABLE changes (key TEXT PRIMARY KEY, cluster TEXT, time REAL, body BLOB) WITHOUT ROWID",
    "CREATE INDEX changes_by_time ON changes (cluster, time)",
    """CREATE TABLE specs (cluster TEXT, uid TEXT, subject TEXT, generation INTEGER, time REAL, body BLOB,
    PRIMARY KEY (cluster, uid, generation)) WITHOUT ROWID""",
    f"PRAGMA user_version = {_FORMAT}",
)
_EXCESS = "SELECT time FROM {table} ORDER BY time DESC LIMIT 1 OFFSET {most}"
_NEWEST = """
SELECT uid, subject, MAX(generation) AS generation, time, body FROM specs WHERE cluster = ? GROUP BY uid
"""
_OF_OBJECT = """
SELECT uid, subject, generation, time, body FROM specs WHERE cluster = ? AND uid = ? ORDER BY generation DESC
"""


@dataclass(frozen=True, slots=True)
class StoredSpec:
    """The specification of an object ("Deployment default/web") when it was seen with this generation."""

    uid: str
    subject: str
    generation: int
    time: float
    body: bytes


class ChangeHistory:
    """The file in a home directory; several processes and threads may use it at once."""

    def __init__(self, home: Path, clock: Callable[[], float] = time.time) -> None:
        self._path = home / FILE
        self._clock = clock
        self._guard = threading.Lock()
        self._connection: sqlite3.Connection | None = None

    def changes(self, cluster: str, since: float) -> list[bytes]:
        """The changes of a cluster since then, oldest first."""
        with self._open() as connection:
            query = "SELECT body FROM changes WHERE cluster = ? AND time >= ? ORDER BY time"
            return [row[0] for row in connection.execute(query, (cluster, since))]

    def newest_specs(self, cluster: str) -> list[StoredSpec]:
        """The last seen specification of each object."""
        with self._open() as connection:
            return [StoredSpec(*row) for row in connection.execute(_NEWEST, (cluster,))]

    def specs(self, cluster: str, uid: str) -> list[StoredSpec]:
        """The specifications of an object, newest first."""
        with self._open() as connection:
            return [StoredSpec(*row) for row in connection.execute(_OF_OBJECT, (cluster, uid))]

    def add(
        self,
        cluster: str,
        changes: Iterable[tuple[str, float, bytes]],
        specs: Iterable[StoredSpec] = (),
        deleted: Iterable[str] = (),
    ) -> None:
        """Store changes, given as key, time and content, and specifications; old entries are evicted.

        `deleted` are the uids of objects whose specifications are no longer needed.
        """
        with self._open() as connection, connection:
            rows = [(key, cluster, time, body) for key, time, body in changes]
            connection.executemany("INSERT OR REPLACE INTO changes VALUES (?, ?, ?, ?)", rows)
            spec_rows = [(cluster, *astuple(spec)) for spec in specs]
            connection.executemany("INSERT OR IGNORE INTO specs VALUES (?, ?, ?, ?, ?, ?)", spec_rows)
            deleted_rows = [(cluster, uid) for uid in deleted]
            connection.executemany("DELETE FROM specs WHERE cluster = ? AND uid = ?", deleted_rows)
            self._trim(connection, cluster, {uid: generation for _, uid, _, generation, *_ in spec_rows})

    def close(self) -> None:
        """Close the file."""
        with self._guard:
            if self._connection is not None:
                self._connection.close()
                self._connection = None

    @contextmanager
    def _open(self) -> Iterator[sqlite3.Connection]:
        """The connection, opened on first use.

        Raises:
            Trouble: the file cannot be used.
        """
        with self._guard, translate_errors(self._path):
            if self._connection is None:
                self._connection = _connect(self._path)
            yield self._connection

    def _trim(self, connection: sqlite3.Connection, cluster: str, newest: Mapping[str, int]) -> None:
        """Delete expired and excess rows."""
        old = [(cluster, uid, generation - _MAX_GENERATIONS) for uid, generation in newest.items()]
        connection.executemany("DELETE FROM specs WHERE cluster = ? AND uid = ? AND generation <= ?", old)
        for table, days in _RETENTION_DAYS.items():
            excess = connection.execute(_EXCESS.format(table=table, most=_MAX_ROWS)).fetchone()
            oldest = max(self._clock() - days * _DAY, excess[0] if excess else 0.0)
            connection.execute(f"DELETE FROM {table} WHERE time <= ?", (oldest,))


def _connect(path: Path) -> sqlite3.Connection:
    """Open the file, or begin a new one if this one is damaged."""
    try:
        return _initialize(path)
    except sqlite3.OperationalError:
        raise
    except sqlite3.DatabaseError:
        path.unlink()
        return _initialize(path)


def _initialize(path: Path) -> sqlite3.Connection:
    path.touch(mode=0o600)
    connection = sqlite3.connect(path, timeout=_BUSY_SECONDS, check_same_thread=False)
    try:
        connection.execute("PRAGMA journal_mode = WAL")
        # After a power failure the last seconds may be missing, which the clusters mostly still know.
        connection.execute("PRAGMA synchronous = NORMAL")
        with connection:
            connection.execute("BEGIN IMMEDIATE")
            if connection.execute("PRAGMA user_version").fetchone()[0] != _FORMAT:
                for statement in _TABLES:
                    connection.execute(statement)
    except BaseException:
        connection.close()
        raise
    return connection
