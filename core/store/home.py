"""The home directory, which contains all persistent files of gondolier and is private to its owner."""

from __future__ import annotations

import errno
import os
import secrets
import tempfile
from contextlib import suppress
from pathlib import Path

import platformdirs

from core.support.errors import Refusal, Trouble

DATABASE = "gondolier.db"
IDENTITY = "identity"
LOGIN = "login.json"


def home_directory() -> Path:
    """`$GONDOLIER_HOME`, or gondolier's XDG data directory; it may not exist yet.

    Raises:
        Refusal: the path is relative, and the working directory no longer exists.
    """
    chosen = os.environ.get("GONDOLIER_HOME")
    return expand_path(chosen) if chosen else platformdirs.user_data_path("gondolier")


def expand_path(path: str) -> Path:
    """Make a path from the user absolute: `~` is the user's home directory, other paths start in the working directory.

    Raises:
        Refusal: the home directory is unknown, or the working directory no longer exists.
    """
    try:
        return Path(path).expanduser().absolute()
    except RuntimeError:
        what, fix = "HOME is not set, and this user has no home directory", "set HOME, or use an absolute path"
    except FileNotFoundError:
        what, fix = "the working directory no longer exists", "change to another one, or use an absolute path"
    raise Refusal(what, where=path, fix=fix)


def prepare(home: Path) -> None:
    """Create the home directory with mode 0700.

    An existing directory also gets this mode if it is empty or contains our database. One with other files keeps its
    mode, because our files in it are private themselves.

    Raises:
        Trouble: it cannot be created or is not writable.
    """
    try:
        _create_home(home)
        _ensure_temporary_directory(home)
    except OSError as error:
        raise Trouble(
            f"the home directory cannot be used: {error.strerror}",
            where=str(home),
            fix="make it writable, or set GONDOLIER_HOME to another directory",
        ) from error


def _create_home(home: Path) -> None:
    _make_directory(home.parent, mode=0o777, parents=True)
    _make_directory(home)
    is_dedicated = (home / DATABASE).exists() or not any(home.iterdir())
    if is_dedicated and home.stat().st_mode & 0o077:
        home.chmod(0o700)


def _ensure_temporary_directory(home: Path) -> None:
    """Set TMPDIR, also for child processes, if `/tmp` is not writable, as in a container with a read-only root."""
    try:
        tempfile.gettempdir()
    except FileNotFoundError:
        os.environ["TMPDIR"] = str(private_directory(home / "tmp"))


def home_identity(home: Path) -> str:
    """A unique id of the home directory: twelve hexadecimal digits, created on first use.

    Raises:
        Trouble: it cannot be read or written.
    """
    file = home / IDENTITY
    try:
        if not file.exists():
            fresh = file.with_name(f".{IDENTITY}.{secrets.token_hex(6)}")
            fresh.touch(mode=0o600)
            fresh.write_text(f"{secrets.token_hex(6)}\n", encoding="utf-8")
            # If several processes do this, the first link wins and all of them use it.
            with suppress(FileExistsError):
                file.hardlink_to(fresh)
            fresh.unlink()
        return file.read_text(encoding="utf-8").strip()
    except OSError as error:
        raise Trouble(f"cannot store the id of the home directory: {error.strerror}", where=str(file)) from error


def private_directory(path: Path) -> Path:
    """Create a directory below the home, and its missing parents, all with mode 0700; returns the path."""
    if not path.is_dir():
        private_directory(path.parent)
        _make_directory(path)
    return path


def _make_directory(path: Path, *, mode: int = 0o700, parents: bool = False) -> None:
    """Create a directory; if a file has this name, report that it is not a directory rather than that it exists."""
    try:
        path.mkdir(mode=mode, parents=parents, exist_ok=True)
    except FileExistsError:
        raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), str(path)) from None
