"""The interface to all persistent state."""

from __future__ import annotations

import copy
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from types import TracebackType

from core.store.attachments import Attachments
from core.store.database import Database
from core.store.deployments import Deployments
from core.store.drafts import Drafts
from core.store.endpoints import Endpoints
from core.store.environments import Environments
from core.store.home import DATABASE, home_directory, prepare
from core.store.journal import JournalTable
from core.store.lines import Lines
from core.store.locks import Locks
from core.store.machines import Machines
from core.store.operations import Operations
from core.store.transfer import export_rows, import_rows
from core.store.values import Values
from core.support.errors import Trouble
from core.support.user import current_user


class Store:
    """The database of a home directory, by table; it may be used by several processes and threads.

    `caller` is the name under which drafts, locks, runs and journal entries are recorded. It defaults to `system_user`,
    the account of this process.

    Raises (the constructor and any call):
        Refusal: the database is newer than this program.
        Trouble: the home or the database is not usable.
    """

    def __init__(
        self, home: Path | None = None, clock: Callable[[], float] = time.time, *, caller: str | None = None
    ) -> None:
        self.system_user = current_user()
        self.caller = caller or self.system_user
        self.home = home or home_directory()
        prepare(self.home)
        self._database = database = Database(self.home / DATABASE)
        self.environments = Environments(database, clock)
        self.attachments = Attachments(database, self.environments)
        self.drafts = Drafts(database, self.environments, self.attachments, clock)
        self.deployments = Deployments(database, self.environments, self.drafts, clock)
        self.lines = Lines(database)
        self.journal = JournalTable(database, self.lines)
        self.machines = Machines(database, self.environments)
        self.endpoints = Endpoints(database, self.environments)
        self.values = Values(database, self.environments)
        self.operations = Operations(database, clock)
        self.locks = Locks(database, self.environments, clock)

    def for_caller(self, caller: str) -> Store:
        """The same connection for another caller; only the original is closed."""
        shared = copy.copy(self)
        shared.caller = caller
        return shared

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Combine all writes inside the block into one transaction."""
        with self._database.transaction():
            yield

    def export_environment(self, environment: str) -> bytes:
        """Export all rows of an environment. Raises `NotFound` if it does not exist."""
        return export_rows(self._database, self.environments, environment)

    def import_environment(self, exported: bytes) -> None:
        """Import the rows from `export_environment`. Raises `Refusal` if the environment already exists."""
        import_rows(self._database, self.environments, exported)

    def expire_trash(self) -> None:
        """Every command deletes the expired entries of the trash; if that fails, `gondolier trash` says why."""
        if (self.home / "trash").exists():
            from core.store.trash import Trash

            with suppress(Trouble):
                Trash(self.home).expire()

    @property
    def version(self) -> tuple[int, int]:
        """A value that changes with every write, by this or another process."""
        return self._database.version

    def close(self) -> None:
        """Close the database."""
        self._database.close()

    def __enter__(self) -> Store:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self.close()
