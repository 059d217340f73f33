"""What a document can reach on the computer that deploys it: files, variables and the SSH agent.

For a user's own commands, that is all that the user can reach. A server replaces it for each environment.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn
from urllib.parse import quote, unquote

from core.store.home import expand_path
from core.store.keys import keys_directory, read_private
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.model.schema.declaration import Declaration

AGENT_SOCKET = "SSH_AUTH_SOCK"

COPIES = "named/"
"""The folder, among an environment's keys, with a backup's copies of files and variables that this computer lacks."""

_copies: dict[str, Path] = {}
"""The copies of the environments that this process has opened, by "file:PATH" or "env:VARIABLE"."""


class Surroundings:
    """Those of the user who runs this process."""

    is_own = True
    """Whether all environments are one user's, so that they may share stored files, charts and Helm's logins."""

    computer = "this computer"
    """The name that messages use for the computer that deploys."""

    is_blind = False
    """Whether a plan is for somebody who may not read the environment's secrets."""

    def admit(self, document: Declaration) -> None:
        """Raises `Refusal` if the document names anything that it may not reach."""

    def sent_file(self, path: str) -> bytes | None:
        """The content that stands in for a file, None to read the file itself. Raises `Refusal` if it may not."""
        return None

    def variable(self, name: str) -> bytes | None:
        # The original bytes, because Python's decoded value depends on the locale.
        return os.environb.get(name.encode())

    def agent_socket(self) -> str:
        return os.environ.get(AGENT_SOCKET, "")


class Closed(Surroundings):
    """Those of a server outside of an environment: a call that forgets to name one reaches nothing."""

    is_own = False

    def admit(self, document: Declaration) -> None:
        self._refuse(document.name)

    def sent_file(self, path: str) -> bytes | None:
        self._refuse(path)

    def variable(self, name: str) -> bytes | None:
        self._refuse(name)

    def agent_socket(self) -> str:
        return ""

    def _refuse(self, subject: str) -> NoReturn:
        raise Refusal("it cannot be used outside of its environment", where=subject)


_chosen: ContextVar[Surroundings | None] = ContextVar("surroundings", default=None)
_defaults = [Surroundings()]
"""The last one applies where none is chosen; a context variable would not reach new threads."""


def surroundings() -> Surroundings:
    """Those of the current task."""
    return _chosen.get() or _defaults[-1]


def choose_surroundings(chosen: Surroundings | None) -> None:
    """Use these in the current task from now on, and in the tasks and calls that it starts; None for the default."""
    _chosen.set(chosen)


@contextmanager
def default_surroundings(default: Surroundings) -> Iterator[None]:
    """Use these in the whole process, wherever none are chosen."""
    _defaults.append(default)
    try:
        yield
    finally:
        _defaults.remove(default)


def read_named_file(path: str) -> bytes:
    """The content of a file that a document names. Raises `OSError`, or `Refusal` if it may not be read."""
    if (sent := surroundings().sent_file(path)) is not None:
        return sent
    try:
        return expand_path(path).read_bytes()
    except OSError:
        if (copy := _copy(f"file:{path}")) is None:
            raise
        return copy


def read_named_variable(name: str) -> bytes | None:
    """The content of a variable that a document names. Raises `Refusal` if it may not be read."""
    return surroundings().variable(name) or _copy(f"env:{name}")


def _copy(secret: str) -> bytes | None:
    return read_private(_copies[secret]) if secret in _copies and surroundings().is_own else None


def original(secret: str) -> bytes | None:
    """The user's own "file:PATH" or "env:VARIABLE"; None if it is missing, and on a server."""
    kind, _, name = secret.partition(":")
    if surroundings().is_own:
        with suppress(OSError):
            return expand_path(name).read_bytes() if kind == "file" else surroundings().variable(name) or None
    return None


def copy_name(secret: str) -> str:
    """The path of a secret's copy below an environment's keys."""
    return COPIES + quote(secret, safe=":~")


def kept_copy(home: Path, environment: str, secret: str) -> Path:
    return keys_directory(home, environment) / copy_name(secret)


def is_wanted(key: str) -> bool:
    """Whether a home takes this file of a backup's keys: a copy only in place of a missing original."""
    if not key.startswith(COPIES):
        return True
    return surroundings().is_own and original(unquote(key.removeprefix(COPIES))) is None


def use_copies(home: Path, environment: str) -> dict[str, Path]:
    """Let an environment's copies stand in for their originals, and return them.

    One whose original is back is deleted: it would get old unnoticed.
    """
    copies = {unquote(path.name): path for path in sorted((keys_directory(home, environment) / COPIES).glob("*:*"))}
    for secret in [secret for secret in copies if original(secret) is not None]:
        copies.pop(secret).unlink(missing_ok=True)
    _copies.update(copies)
    return copies
