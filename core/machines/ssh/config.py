"""Resolves hosts of ~/.ssh/config with asyncssh."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache

from core.model.schema.ssh_login import SshLogin
from core.store.home import expand_path
from core.support.errors import Refusal


@dataclass(frozen=True, slots=True)
class SshHost:
    """The address, port and user of an SSH host."""

    address: str
    port: int
    user: str


def resolve_login(declared: SshLogin) -> SshHost:
    """The address, port and user with which to log in to a declared machine.

    Raises:
        Refusal: it uses ~/.ssh/config, which cannot be read.
    """
    if declared.ssh_config:
        return resolve_host(declared.address, declared.port, declared.user)
    return SshHost(declared.address, declared.port or 22, declared.user or "root")


def resolve_host(host: str, port: int | None, user: str | None) -> SshHost:
    """The address, port and user that `ssh HOST` would use; `port` and `user` take precedence if given.

    Raises:
        Refusal: ~/.ssh/config cannot be read.
    """
    file = expand_path("~/.ssh/config")
    try:
        return _read(host, port, user, file.stat().st_mtime_ns if file.exists() else 0)
    except (OSError, ValueError) as error:
        fix = "correct it, or remove `ssh_config` and set address, port, user and key in the document"
        raise Refusal(f"its entry in ~/.ssh/config is not valid: {error}", where=host, fix=fix) from error


@lru_cache(maxsize=1024)
def _read(host: str, port: int | None, user: str | None, mtime: int) -> SshHost:
    """Every use of a connection calls this, so the file is only read again if `mtime` changes."""
    from core.machines.ssh.library import asyncssh

    options = asyncssh.SSHClientConnectionOptions(
        host=host, port=port or (), username=user or (), config=(), client_keys=None, known_hosts=None
    )
    return SshHost(options.host, options.port, options.username)
