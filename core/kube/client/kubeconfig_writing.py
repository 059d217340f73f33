"""Saves new tokens of an `auth-provider` in the user's kubeconfig, and changes nothing else in it."""

from __future__ import annotations

import fcntl
import json
import os
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from yaml.nodes import MappingNode, Node

from core.kube.client.contexts import load_kubeconfig
from core.kube.client.kubeconfig_yaml import KubeconfigText
from core.model.parsing.encoding import decode_stored
from core.model.parsing.syntax_problems import UnreadableYaml, split_lines

_LOCK_SECONDS = 3.0
"""How long another program may hold kubectl's lock; it needs milliseconds."""

_POLL_SECONDS = 0.05


def read_provider(path: Path, user: str) -> dict[str, str]:
    """The settings of a user's `auth-provider` as they are in the file now.

    Raises:
        OSError, ValueError: the file cannot be read, or no longer has them.
    """
    return _provider(load_kubeconfig(path), user)


@contextmanager
def one_refresh_at_a_time(path: Path) -> Iterator[None]:
    """Keep Gondolier's other logins from spending the same refresh token.

    kubectl's lock cannot do that: kubectl does not wait for it, and would lose tokens that it has just received.
    """
    with path.open("rb") as file:
        # Some network file systems have no such locks.
        with suppress(OSError):
            fcntl.flock(file, fcntl.LOCK_EX)
        yield


def wait_until_writable(path: Path) -> None:
    """Wait while kubectl writes the file.

    Raises:
        OSError: it stays locked, or cannot be written.
    """
    end = time.monotonic() + _LOCK_SECONDS
    while os.path.lexists(_lock_of(path)):
        if time.monotonic() > end:
            raise OSError(f"it is locked; if no kubectl is running, delete {_lock_of(path)}")
        time.sleep(_POLL_SECONDS)
    if not (os.access(path, os.W_OK) and os.access(path.parent, os.W_OK)):
        raise OSError("it or its directory is read-only")


def save_tokens(path: Path, user: str, tokens: Mapping[str, str]) -> None:
    """Set these settings of a user's `auth-provider`.

    Raises:
        OSError, ValueError: the file cannot be written, or no longer has this user.
    """
    with _kubectl_lock(path):
        expected = load_kubeconfig(path)
        _provider(expected, user).update(tokens)
        _write(path.resolve(), with_tokens(decode_stored(path.read_bytes()), user, tokens, expected).encode())


def with_tokens(text: str, user: str, tokens: Mapping[str, str], expected: Mapping[str, Any]) -> str:
    """The text with only the tokens replaced; all of it is written anew if aliases keep that from giving `expected`."""
    with suppress(UnreadableYaml):
        for name, token in tokens.items():
            text = _with_setting(text, user, name, token)
        if KubeconfigText(text).config() == expected:
            return text
    return json.dumps({"apiVersion": "v1", **expected}, indent=2, ensure_ascii=False) + "\n"


def _with_setting(text: str, user: str, name: str, value: str) -> str:
    parsed = KubeconfigText(text)
    settings = _settings_node(parsed, user)
    if old := parsed.fields(settings).get(name):
        start, end = _offset(text, old.start_mark), _offset(text, old.end_mark)
        # A block scalar ends after its last line break, and an empty value begins right after the colon.
        end, space = start + len(text[start:end].rstrip()), " " * (start == end)
        return f"{text[:start]}{space}{json.dumps(value)}{text[end:]}"
    first_key = settings.value[0][0].start_mark
    start = _offset(text, first_key)
    field = f'"{name}": {json.dumps(value)}, ' if settings.flow_style else f"{name}: {json.dumps(value)}\n"
    return f"{text[:start]}{field}{'' if settings.flow_style else ' ' * first_key.column}{text[start:]}"


def _settings_node(parsed: KubeconfigText, user: str) -> MappingNode:
    assert parsed.root is not None
    entries = (parsed.fields(entry) for entry in parsed.fields(parsed.root)["users"].value if entry.id == "mapping")
    node: Node = next(entry["user"] for entry in entries if "name" in entry and entry["name"].value == user)
    settings = parsed.fields(parsed.fields(node)["auth-provider"])["config"]
    assert isinstance(settings, MappingNode)
    return settings


def _offset(text: str, mark: Any) -> int:
    column: int = mark.column
    return sum(len(line) + 1 for line in split_lines(text)[: mark.line]) + column


def _provider(config: Mapping[str, Any], user: str) -> dict[str, str]:
    entry: Mapping[str, Any] = next((entry for entry in config.get("users", ()) if entry.get("name") == user), {})
    settings: dict[str, str] = entry.get("user", {}).get("auth-provider", {}).get("config", {})
    if not settings:
        raise ValueError(f"it no longer has the user {user} with an `auth-provider`")
    return settings


@contextmanager
def _kubectl_lock(path: Path) -> Iterator[None]:
    """A file that only one program can create (k8s.io/client-go, tools/clientcmd/loader.go, `lockFile`)."""
    while True:
        wait_until_writable(path)
        with suppress(FileExistsError):
            _lock_of(path).touch(mode=0, exist_ok=False)
            break
    try:
        yield
    finally:
        _lock_of(path).unlink(missing_ok=True)


def _lock_of(path: Path) -> Path:
    return path.with_name(f"{path.name}.lock")


def _write(path: Path, content: bytes) -> None:
    """Replace the file in one step; one that is mounted, has several names or another owner is overwritten."""
    if path.stat().st_nlink == 1:
        with suppress(OSError):
            return _replace(path, content)
    with path.open("r+b") as file:
        # Fails on a full disk before anything is overwritten.
        file.seek(0, os.SEEK_END)
        file.write(b"\n" * (len(content) - file.tell()))
        file.seek(0)
        file.write(content)
        file.truncate()
        os.fsync(file.fileno())


def _replace(path: Path, content: bytes) -> None:
    status = path.stat()
    descriptor, name = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(descriptor, "wb") as file:
            os.fchown(descriptor, status.st_uid, status.st_gid)
            os.fchmod(descriptor, status.st_mode & 0o777)
            file.write(content)
            file.flush()
            os.fsync(descriptor)
        Path(name).replace(path)
    finally:
        Path(name).unlink(missing_ok=True)
