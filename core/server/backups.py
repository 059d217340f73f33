"""The backup of a whole server in one encrypted file: databases, reports, keys, certificate, settings and catalogue.

Snapshots and volumes are in the backups of its environments. `python -m core.server.backups` writes today's file;
with the name of a file, it verifies that.
"""

from __future__ import annotations

import os
import shutil
import sqlite3
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from pathlib import Path, PurePosixPath
from zipfile import ZipFile

from core.environment.backups.listing import describe_backup
from core.server.service import SECRETS_KEY, Service
from core.server.settings import ServerSettings, read_own_secret
from core.server.settings_file import applied_settings, read_server_settings
from core.server.state import state
from core.server.tasks.endings import finish
from core.server.tasks.reports import REPORT
from core.store.buckets.path import Location, expand_location, files_in
from core.store.export_file import Label, new_archive, unlock, verify_checksum
from core.store.home import DATABASE, IDENTITY, home_directory, home_identity, prepare
from core.store.keys import open_private_file
from core.store.settings import settings_file
from core.store.store import Store
from core.store.trash import Trash
from core.support.errors import Refusal, Trouble
from core.support.programs import run
from core.support.scratch import is_scratch, scratch_directory
from core.support.startup import module_command
from core.support.times import local_minute

LABEL = "(server)"
"""In place of an environment's name, which it cannot be."""

_DATABASES = (f"{state.DIRECTORY}/{state.DATABASE}", DATABASE)
"""A home counts as restored once it has the last of them."""

_FILES = (IDENTITY, "keys", "images", "inventory", "trash", "versions.yaml", "server/server.crt", "server/server.key")
_SECONDS = 600
_HOME, _SETTINGS = "home/", "settings/"
_CATALOGUE = f"{_SETTINGS}catalogue/"


def write_backup(home: Path, file: Location, passphrase: str) -> None:
    """The databases are copied first: keys that are newer than their records are what a killed run leaves, too."""
    label = Label(LABEL, home_identity(home), time.time())
    with new_archive(file, label, passphrase) as archive, scratch_directory(home) as scratch:
        for name in _DATABASES:
            archive.write(_copy_of(home / name, scratch / Path(name).name), f"{_HOME}{name}")
        for name, path in _files(home):
            # A run may have replaced it meanwhile; the next backup follows that run.
            with suppress(FileNotFoundError):
                archive.write(path, name)


def _copy_of(database: Path, copy: Path) -> Path:
    with closing(sqlite3.connect(database)) as source, closing(sqlite3.connect(copy)) as target:
        source.backup(target)
    return copy


def _files(home: Path) -> Iterator[tuple[str, Path]]:
    for path in (path for name in _FILES for path in (home / name, *sorted((home / name).rglob("*")))):
        if path.is_file() and not is_scratch(path.relative_to(home)):
            yield f"{_HOME}{path.relative_to(home).as_posix()}", path
    for path in sorted((home / state.DIRECTORY).glob(f"tasks/*/{REPORT}")):
        yield f"{_HOME}{path.relative_to(home).as_posix()}", path
    entries = (path.name for path in settings_file().with_name("catalogue").glob("*") if path.is_file())
    yield from (_settings_files(entries) | {f"{_SETTINGS}config.toml": applied_settings()}).items()


def _settings_files(entries: Iterable[str] = ()) -> dict[str, Path]:
    """The settings files by their names in the archive; `entries` names the files of the server's own catalogue."""
    return {
        **{f"{_CATALOGUE}{name}": settings_file().with_name("catalogue") / name for name in entries},
        f"{_SETTINGS}config.toml": settings_file(),
        f"{_SETTINGS}{SECRETS_KEY}": settings_file().with_name(SECRETS_KEY),
    }


def write_scheduled_backup() -> Location:
    """Replace today's file and verify it, then delete all but the newest complete ones."""
    settings, home = read_server_settings(applied_settings()), home_directory()
    if settings.backup is None or not (directory := expand_location(settings.backup.directory)).is_dir():
        # It is not created: it may be where a disk should be mounted.
        raise Trouble("no backup: `server.backup.directory` does not exist", fix="mount or create it")
    file = directory / "server" / f"{_prefix(home)}{time.strftime('%Y-%m-%d', time.gmtime())}.backup"
    write_backup(home, file, read_own_secret(settings.backup.passphrase_file))
    _verify(file.name)
    kept = 1
    for older in (other for other in own_backups(settings, home) if other != file):
        if kept >= settings.keep:
            older.unlink()
        elif not describe_backup(older).problem:
            kept += 1
    return file


def _prefix(home: Path) -> str:
    return f"server-{home_identity(home)}-"


def own_backups(settings: ServerSettings, home: Path) -> list[Location]:
    """This server's files, newest first."""
    folder = expand_location(settings.backup.directory) / "server" if settings.backup else None
    files = files_in(folder) if folder and folder.is_dir() else []
    return [file for file in reversed(files) if file.name.startswith(_prefix(home)) and file.suffix == ".backup"]


async def verify_own_backup(service: Service, name: str) -> str:
    """Verify one of the server's backups; returns the problem, or "".

    This runs in a separate process, because deriving the key takes 128 MB.
    """
    try:
        await run(
            *module_command("core.server.backups", name),
            environment={"GONDOLIER_HOME": str(service.home)},
            timeout=_SECONDS,
        )
    except Trouble as trouble:
        return trouble.what.rpartition("status 1: ")[2]
    return ""


def _verify(name: str) -> str:
    settings = read_server_settings(applied_settings())
    file = next((file for file in own_backups(settings, home_directory()) if file.name == name), None)
    if file is None or settings.backup is None:
        raise Trouble("the file is gone")
    with unlock(verify_checksum(file), read_own_secret(settings.backup.passphrase_file))() as archive:
        missing = [database for database in _DATABASES if f"{_HOME}{database}" not in archive.namelist()]
        if damaged := archive.testzip() or ", ".join(missing):
            raise Trouble(f"the file lacks an intact {damaged}")
    return name


def restore_server(file: Location, passphrase: str) -> str:
    """Fill an empty home from a backup; returns a message.

    Raises:
        Refusal: the file is no such backup, or the home is in use.
    """
    export, home = verify_checksum(file), home_directory()
    if export.label is None or export.label.environment != LABEL:
        raise Refusal("this is not the backup of a server", where=str(file), fix="use `gondolier restore`")
    if _is_in_use(home):
        raise Refusal(
            "the home is in use", where=str(home), fix="move it away, or set GONDOLIER_HOME to a new directory"
        )
    with unlock(export, passphrase)() as archive:
        _refuse_another_key(archive)
        prepare(home)
        for empty in home.glob(f"{DATABASE}*"):
            empty.unlink()
        _extract(archive, home)
    _end_tasks()
    written = local_minute(export.label.time)
    return f"the server is back as of {written}; tokens that were revoked since then are valid again"


def _is_in_use(home: Path) -> bool:
    """Whether the home has a server's state, environments or entries in the trash.

    A database alone does not count: any command creates one, even the one that lists the backups to choose from.
    """
    if not (home / DATABASE).exists():
        return False
    with Store(home) as store:
        return bool((home / _DATABASES[0]).exists() or store.environments.list() or Trash(home).entries())


def _refuse_another_key(archive: ZipFile) -> None:
    name = f"{_SETTINGS}{SECRETS_KEY}"
    key = _settings_files()[name]
    if key.exists() and name in archive.namelist() and key.read_bytes() != archive.read(name):
        raise Refusal("this is the key of another server's secrets", where=str(key), fix="move it away")


def _extract(archive: ZipFile, home: Path) -> None:
    """Settings that exist already are kept: they may be newer."""
    entries = (PurePosixPath(name).name for name in archive.namelist() if name.startswith(_CATALOGUE))
    targets = {name: path for name, path in _settings_files(entries).items() if not path.exists()}
    names = (name for name in archive.namelist() if name.startswith(_HOME))
    targets |= {name: home.joinpath(*PurePosixPath(name).parts[1:]) for name in names if ".." not in name.split("/")}
    for name in sorted(targets.keys() & {*archive.namelist()}, key=f"{_HOME}{DATABASE}".__eq__):
        with archive.open(name) as content, open_private_file(targets[name]) as target:
            shutil.copyfileobj(content, target)


def _end_tasks() -> None:
    """Mark the restored active tasks as interrupted, since the lost server may have run them after the backup.

    A mistake in the settings is left for `server run` to report.
    """
    try:
        service = Service()
    except Refusal:
        service = Service(settings=Path(os.devnull))
    with closing(service):
        for record in service.state.tasks.active():
            finish(service, record.task.id, "interrupted", "the server was restored from a backup")


if __name__ == "__main__":
    try:
        print(_verify(sys.argv[1]) if sys.argv[1:] else write_scheduled_backup())
    except (Trouble, OSError) as trouble:
        sys.exit(str(trouble))
