"""The record, kept on a machine, of its state before its settings. Each entry is written before the change."""

from __future__ import annotations

import hashlib

import msgspec

from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import encode_directory, encode_file, encode_removal
from core.machines.state import Directory, File
from core.support.decodable import decodable
from core.support.errors import Refusal

FOLDER = "/var/lib/gondolier-settings"
RECORD = f"{FOLDER}/record.json"


class FileRecord(msgspec.Struct, frozen=True):
    """The record of one declared file.

    `source` identifies the written content, and is "" while that is uncertain; `readers` are the units to restart when
    the file is removed.
    """

    existed: bool
    source: str = ""
    readers: tuple[str, ...] = ()


class UnitRecord(msgspec.Struct, frozen=True):
    """A unit's state before it was declared."""

    enabled: bool
    running: bool


class Record(msgspec.Struct, omit_defaults=True):
    """The record of a machine's state before its settings.

    It has the former values of `sysctls`, whether `modules` were loaded, and the `folders` that were created for files.
    `restarts` and systemd's `reload` are still pending for files that have changed.
    """

    files: dict[str, FileRecord] = {}
    folders: set[str] = set()
    sysctls: dict[str, str] = {}
    modules: dict[str, bool] = {}
    units: dict[str, UnitRecord] = {}
    restarts: set[str] = set()
    reload: bool = False

    def __bool__(self) -> bool:
        return self != Record()

    @property
    def text(self) -> bytes:
        return msgspec.json.encode(self, order="sorted")


def original_of(path: str) -> str:
    """The path at which the original of a file is kept while a declared file replaces it."""
    return f"{FOLDER}/{hashlib.sha256(path.encode()).hexdigest()[:16]}-{path.rpartition('/')[2]}"


def parse_record(machine: str, text: bytes | None) -> Record:
    """Parse a machine's record; None gives an empty one. Raises `Refusal` if the record is damaged."""
    try:
        return Record() if text is None else msgspec.json.decode(text, type=decodable(Record))
    except msgspec.DecodeError as error:
        fix = f"repair it, or take your former files from {FOLDER} and delete that"
        raise Refusal(f"{RECORD} is damaged: {error}", where=machine, fix=fix) from error


async def write_record(connection: Connection, record: Record) -> None:
    folder, file = Directory(FOLDER, 0o700), File(RECORD, record.text, 0o600)
    await connection.run_file_operations([*encode_directory(folder), *encode_file(file)])


async def remove_record(connection: Connection) -> None:
    await connection.run_file_operations(encode_removal(FOLDER))
