"""Private keys: files with mode 0600 below `keys/<environment>/`, never stored in the database."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from core.store.home import private_directory
from core.support.errors import Refusal, Trouble
from core.support.scratch import scratch_directory


def keys_directory(home: Path, environment: str) -> Path:
    """The directory of an environment's keys; created by the first `write_private` below it.

    Raises:
        Refusal: the path would be outside the home.
    """
    if "/" in environment or "\0" in environment or environment in ("", ".", ".."):
        raise Refusal(f"{environment!r} is not a valid name for an environment's key directory")
    return home / "keys" / environment


def host_key_file(home: Path, environment: str, machine: str) -> Path:
    """The file with a machine's private host key."""
    return keys_directory(home, environment) / "hosts" / machine


def delete_host_key(home: Path, environment: str, machine: str) -> None:
    """Delete the host key of a removed machine, so that its disk cannot impersonate the next machine with this name.

    Raises:
        Trouble: it cannot be deleted.
    """
    path = host_key_file(home, environment, machine)
    try:
        path.unlink(missing_ok=True)
    except OSError as error:
        raise Trouble(f"the host key cannot be removed: {error.strerror}", where=str(path)) from error


def write_private(path: Path, content: bytes) -> None:
    """Write a private file atomically; after a power failure it has either the old or the new content.

    Raises:
        Trouble: it cannot be written; the message contains the path, never the content.
    """
    with open_private_file(path) as file:
        file.write(content)


@contextmanager
def open_private_file(path: Path) -> Iterator[BinaryIO]:
    """A private file to write to, which is renamed into place when the block ends without an error.

    Raises:
        Trouble: it cannot be written; the message contains the path, never the content.
    """
    try:
        private_directory(path.parent)
        with scratch_directory(path.parent) as folder:
            with _new_file(folder / path.name) as file:
                yield file
                file.flush()
                os.fsync(file.fileno())
            (folder / path.name).rename(path)
        sync_directory(path.parent)
    except OSError as error:
        raise Trouble(f"the file cannot be written: {error.strerror}", where=str(path)) from error


def _new_file(path: Path) -> BinaryIO:
    return os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600), "wb")


def sync_directory(path: Path) -> None:
    """Make the names in a directory survive a power failure."""
    handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def read_private(path: Path) -> bytes | None:
    """The content of a file, or None if it does not exist.

    Raises:
        Trouble: it exists, but cannot be read.
    """
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise Trouble(f"the file cannot be read: {error.strerror}", where=str(path)) from error


def delete_keys(home: Path, environment: str) -> None:
    """Delete all keys of an environment, if any.

    Raises:
        Trouble: not everything could be deleted.
    """
    discard_directory(keys_directory(home, environment))


def discard_directory(directory: Path) -> None:
    """Delete a directory of the home atomically, if it exists.

    Raises:
        Trouble: not everything could be deleted.
    """
    if not os.path.lexists(directory):
        return
    try:
        with scratch_directory(directory.parent) as scratch:
            directory.rename(scratch / directory.name)
            sync_directory(directory.parent)
    except OSError as error:
        raise Trouble(f"the keys cannot be removed: {error.strerror}", where=str(directory)) from error
