"""A SQLite connection shared by threads; other processes may write to the same database."""

from __future__ import annotations

import fcntl
import os
import sqlite3
import threading
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

from core.store.migrations import MIGRATIONS, migrate
from core.support.errors import Transient, Trouble

BUSY_SECONDS = 15.0
"""How long a write waits for another process."""

Parameters = Iterable[object]

# FULL writes each commit to disk: an intent in the journal must survive a power failure.
_SETTINGS = ("PRAGMA journal_mode = WAL", "PRAGMA synchronous = FULL", "PRAGMA foreign_keys = ON")


class Database:
    """The connection and its transactions; all writes of a `transaction` are on disk when it ends."""

    def __init__(self, path: Path, migrations: Sequence[str] = MIGRATIONS) -> None:
        self.path = path
        self._guard = threading.RLock()
        with translate_errors(path):
            self._connection = _open(path, migrations)

    @contextmanager
    def transaction(self) -> Iterator[sqlite3.Connection]:
        """Start a write transaction; only one runs at a time across all processes. An inner one joins the outer one.

        Raises:
            Transient: another process blocked the database for too long.
            Trouble: the database is not writable (disk full, damaged, read-only).
        """
        with self._guard, translate_errors(self.path):
            if self._connection.in_transaction:
                yield self._connection
            else:
                yield from self._new_transaction()

    def _new_transaction(self) -> Iterator[sqlite3.Connection]:
        self._connection.execute("BEGIN IMMEDIATE")
        try:
            yield self._connection
            self._connection.execute("COMMIT")
        except BaseException:
            if self._connection.in_transaction:
                self._connection.execute("ROLLBACK")
            raise

    def rows(self, query: str, parameters: Parameters = ()) -> list[sqlite3.Row]:
        """All rows of a query."""
        with self._guard, translate_errors(self.path):
            return self._connection.execute(query, tuple(parameters)).fetchall()

    def row(self, query: str, parameters: Parameters = ()) -> sqlite3.Row | None:
        """The first row of a query, or None."""
        rows = self.rows(query, parameters)
        return rows[0] if rows else None

    @property
    def version(self) -> tuple[int, int]:
        """A value that changes with every write, by this or another process; cheap to read."""
        with self._guard, translate_errors(self.path):
            return self._connection.execute("PRAGMA data_version").fetchone()[0], self._connection.total_changes

    def close(self) -> None:
        """Close the connection."""
        with self._guard:
            self._connection.close()


@contextmanager
def translate_errors(path: Path) -> Iterator[None]:
    """Translate SQLite's errors about the database file to `Trouble`; errors in statements pass unchanged."""
    try:
        yield
    except (sqlite3.IntegrityError, sqlite3.ProgrammingError):
        raise
    except sqlite3.DatabaseError as error:
        if "locked" in str(error):
            raise Transient(
                f"another process blocked the database for {BUSY_SECONDS:.0f} s", where=str(path)
            ) from error
        advice = "check that the disk is not full, and that the file belongs to you and is not damaged"
        raise Trouble(f"the database cannot be used: {error}", where=str(path), fix=advice) from error


def _open(path: Path, migrations: Sequence[str]) -> sqlite3.Connection:
    _create_private(path)
    # SQLite does not serialise switching to WAL and migrations, so processes open the database one after another.
    with _exclusive_open(path.with_suffix(".opening")):
        connection = sqlite3.connect(path, timeout=BUSY_SECONDS, isolation_level=None, check_same_thread=False)
        try:
            connection.row_factory = sqlite3.Row
            for setting in _SETTINGS:
                connection.execute(setting)
            migrate(connection, str(path), migrations)
        except BaseException:
            connection.close()
            raise
    return connection


def _create_private(path: Path) -> None:
    # Closing the file would release the locks of this process's other connections (sqlite.org/howtocorrupt.html, 2.2).
    if path.is_file() and os.access(path, os.R_OK | os.W_OK):
        return
    try:
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, 0o600))
    except OSError as error:
        fix = "make it writable, or set GONDOLIER_HOME to another directory"
        raise Trouble(f"the database cannot be opened: {error.strerror}", where=str(path), fix=fix) from error


@contextmanager
def _exclusive_open(path: Path) -> Iterator[None]:
    with closing(os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o600), "rb")) as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
