"""Reads the server's settings, and again whenever their file changes."""

from __future__ import annotations

import logging
from collections.abc import Iterator
from pathlib import Path
from threading import Lock

from pydantic import BaseModel, Field

from core.model.base import suggestion
from core.model.parsing.toml_tree import read_toml
from core.model.parsing.validation import problem_at, validate
from core.model.parsing.validation_messages import describe_value, shorten
from core.model.parsing.yaml_reader import Tree
from core.model.problem import Problem
from core.server.settings import ServerSettings
from core.store.home import expand_path, home_directory
from core.store.keys import write_private
from core.store.settings import KEYS, check_settings, settings_file
from core.support.errors import Refusal

_APPLIED = "server/settings.toml"
"""In the home: a copy of the last valid file, which a server writes at its start and after each change."""

_log = logging.getLogger(__name__)


class _File(BaseModel):
    server: ServerSettings = Field(ServerSettings(), description="a table that begins with `[server]`")


def applied_settings() -> Path:
    """The file for a server's other processes, which must not see a change that the server has refused."""
    copy = home_directory() / _APPLIED
    return copy if copy.exists() else settings_file()


class SettingsFile:
    """The settings of a running server. While the file has a mistake, the last valid ones apply."""

    def __init__(self, path: Path) -> None:
        """Raises `Refusal` if the file has a mistake."""
        self.path = path
        self.problem = ""
        self._copy: Path | None = None
        self._lock = Lock()
        self._stamps = {path: _stamp(path)}
        """The stamps of the watched files: the settings file, and the files it names while those are unreadable."""
        self._tree = _read(path, required=False)
        self._settings = _checked(self._tree, path)

    def serve(self, home: Path) -> None:
        """Start checking the files that the settings name, and keeping the copy for `applied_settings`.

        A missing file does not prevent the start: there are no former settings to keep, and its disk may be mounted
        later.
        """
        self._copy = home / _APPLIED
        write_private(self._copy, self._tree.text.encode())
        try:
            self._require_files(self._tree, self._settings)
        except Refusal as refusal:
            self.problem = str(refusal)
            _log.error("%s", refusal)

    @property
    def current(self) -> ServerSettings:
        with self._lock:
            if any(_stamp(path) != stamp for path, stamp in self._stamps.items()):
                self._stamps = {self.path: _stamp(self.path)}
                self._reload()
            return self._settings

    def _reload(self) -> None:
        try:
            self._apply(_read(self.path, required=True))
        except (Refusal, OSError) as error:
            self.problem = str(error)
            _log.error("the settings have a mistake, so the former ones still apply:\n%s", error)
        else:
            self.problem = ""
            _log.info("the settings have changed")

    def _apply(self, tree: Tree) -> None:
        settings = _checked(tree, self.path)
        if self._copy is not None:
            self._require_files(tree, settings)
            write_private(self._copy, tree.text.encode())
        self._tree, self._settings = tree, settings

    def _require_files(self, tree: Tree, settings: ServerSettings) -> None:
        problems = []
        for field, name in settings.files():
            file, path = expand_path(name), ("server", *field)
            stamp = _stamp(file)
            if reason := _unreadable(file):
                self._stamps.setdefault(file, stamp)
                actual = f"{describe_value(path, tree.positions[path])}: {reason}"
                problems.append(
                    problem_at(tree, str(self.path), path, actual, "a file that the server's user can read")
                )
        if problems:
            raise _refusal(problems)


def read_server_settings(path: Path) -> ServerSettings:
    """Read the server's settings from a file. Raises `Refusal` with the mistakes of the file."""
    return _checked(_read(path, required=False), path)


def _read(path: Path, *, required: bool) -> Tree:
    try:
        return read_toml(path.read_bytes())
    except OSError as error:
        if isinstance(error, FileNotFoundError) and not required:
            return read_toml(b"")
        raise Refusal(f"the settings cannot be read: {error.strerror}", where=str(path)) from None
    except ValueError as error:
        raise Refusal(f"the settings cannot be read: {error}", where=str(path)) from None


def _checked(tree: Tree, path: Path) -> ServerSettings:
    """Validate a settings file, and return its table `server`.

    The rest of the file is checked too, because the server's plans and runs read it.
    """
    file, problems = validate(_File, tree, str(path))
    problems += _unknown_keys(tree, str(path))
    if file is None or problems:
        raise _refusal(problems)
    check_settings(tree.data, path)
    return file.server


def _unknown_keys(tree: Tree, file: str) -> Iterator[Problem]:
    for name in tree.data.keys() - KEYS:
        allowed = f"one of {', '.join(sorted(KEYS))}{suggestion(name, KEYS)}"
        if name in ServerSettings.model_fields:
            allowed = f"this in the table `server`: below the line `[server]`, or as `server.{name}`"
        yield problem_at(tree, file, (name,), f"the unknown field `{shorten(name)}`", allowed)


def _refusal(problems: list[Problem]) -> Refusal:
    return Refusal("\n".join(map(str, sorted(set(problems)))))


def _unreadable(file: Path) -> str:
    """The reason why a file is unreadable or empty, or ""."""
    try:
        return "" if file.read_bytes().strip() else "the file is empty"
    except OSError as error:
        return str(error.strerror)


def _stamp(path: Path) -> object:
    try:
        status = path.stat()
    except OSError as error:
        return error.errno
    return status.st_mtime_ns, status.st_ctime_ns, status.st_size, status.st_ino
