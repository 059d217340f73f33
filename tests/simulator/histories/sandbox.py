"""The home and the simulated machines of a history, read directly from their files."""

from __future__ import annotations

import asyncio
import hashlib
import sqlite3
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import msgspec
import yaml

from core.engine.lock import acquire
from core.simulator.client import Client
from core.simulator.filesystem import Entry
from core.simulator.machine.machine import Record
from core.store.own_draft import draft_of
from core.store.store import Store
from tests.simulator.histories.documents import Object

_RECORDS = {
    "environments": "name, document, version",
    "drafts": "document, base",
    "deployments": "number, document",
    "machines": "*",
    "endpoints": "*",
    "values": "*",
}
"""What a refused command must not change in the database. It may note that a killed run was interrupted."""

_BOOKKEEPING = ("gondolier.db", "simulator/", "logs/", "run/")
_INSTALLED = ("/etc/", "/usr/", "/opt/")
_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


@dataclass(frozen=True, slots=True)
class Disk:
    """The files of a machine by their paths."""

    machine: str
    role: str
    files: Mapping[str, Entry]

    def holds(self, text: str) -> bool:
        """Whether a file contains this text."""
        return any(text.encode() in (entry.content or b"") for entry in self.files.values())


class Sandbox:
    """A directory with a home, and with the files that its operator keeps outside of it."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.home = directory / "home"
        self.simulator = Client(self.home)
        Store(self.home).close()

    def document(self, *, draft: bool) -> Object | None:
        """The deployed document, or the one that a deployment would use; None if the home has no environment."""
        with Store(self.home) as store:
            record, own = store.environments.get("lab"), draft_of(store, "lab") if draft else None
        text = own.document if own else record and record.document
        return yaml.load(text, _LOADER) if text else None

    def has_failed_deployment(self) -> bool:
        """Whether the last run was a deployment that did not succeed."""
        with Store(self.home) as store:
            run = store.deployments.latest("lab")
        return run is not None and run.action == "deploy" and run.state != "succeeded"

    def snapshots(self) -> list[Path]:
        """The snapshots that the home keeps, the oldest first."""
        return sorted((self.home / "snapshots" / "lab").glob("*.db.gz"))

    def disks(self) -> list[Disk]:
        """The disks of all machines, in the order of their names."""
        asyncio.run(self.simulator.request("save", type(None)))
        with closing(sqlite3.connect(self.home / "simulator" / "world.db")) as world:
            records = [msgspec.json.decode(value, type=Record) for _, value in _items(world, "machines")]
            return [Disk(record.spec.name, record.spec.role, _files(world, record)) for record in records]

    def state(self) -> dict[str, object]:
        """Everything that a refused command must leave as it is, by name."""
        return {**self._records(), **self._home_files(), **self._machine_files()}

    def _records(self) -> dict[str, object]:
        with closing(sqlite3.connect(self.home / "gondolier.db")) as database:
            return {
                f"table {table}": database.execute(f'SELECT {columns} FROM "{table}"').fetchall()
                for table, columns in _RECORDS.items()
            }

    def _home_files(self) -> dict[str, object]:
        files = {path.relative_to(self.home).as_posix(): path for path in self.home.rglob("*") if path.is_file()}
        kept = {name: path for name, path in files.items() if not name.startswith(_BOOKKEEPING)}
        return {name: hashlib.sha256(path.read_bytes()).hexdigest() for name, path in kept.items()}

    def _machine_files(self) -> dict[str, object]:
        return {
            f"{disk.machine}:{path}": entry.sha256
            for disk in self.disks()
            for path, entry in disk.files.items()
            if path.startswith(_INSTALLED) or path.endswith("/canary")
        }

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Hold the environment's lock, as another operator's run does."""
        with Store(self.home) as store:
            lock = acquire(store, "lab")
            try:
                yield
            finally:
                lock.release()

    def lose(self, machine: str) -> None:
        """Take a machine away with its disk."""
        asyncio.run(self.simulator.request("delete", bool, environment="lab", name=machine))

    def outdate(self, package: str) -> None:
        """Give the sources of all machines a newer version of a package."""
        fault = {"kind": "package-outdated", "environment": "lab", "parameters": {"package": package}}
        asyncio.run(self.simulator.request("inject", dict, **fault))

    def move_tags(self) -> None:
        """Point every tag in the registries at a new image."""
        print("# the tags move")
        asyncio.run(self.simulator.request("inject", dict, kind="tag-moved", environment="lab"))

    def new_password(self) -> str:
        """Change the secret that commands find in their variables."""
        print("# the secret changes")
        file = self.directory / "password"
        file.write_text(password := f"{file.read_text() if file.exists() else 'sesame-'}I")
        return password

    def stop(self) -> None:
        """Stop the simulator."""
        asyncio.run(self.simulator.stop())


def _items(world: sqlite3.Connection, room: str) -> list[tuple[str, bytes]]:
    return world.execute("SELECT key, value FROM items WHERE room = ? ORDER BY key", (room,)).fetchall()


def _files(world: sqlite3.Connection, record: Record) -> dict[str, Entry]:
    return {path: msgspec.msgpack.decode(value, type=Entry) for path, value in _items(world, f"files:{record.id}")}
