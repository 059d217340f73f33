"""Resolves hosts of ~/.ssh/config with asyncssh."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import Any

from core.model.schema.ssh_login import SshLogin
from core.model.schema.strings import is_ssh_host
from core.store.home import expand_path
from core.support.errors import Refusal

_LOGIN_OPTIONS = ("Hostname", "IdentityFile", "IdentityAgent", "CertificateFile", "ProxyJump", "ProxyCommand")
_HOST_OR_INCLUDE = re.compile(r"^[ \t]*(host|include)[ \t=]+([^#\n]*)", re.IGNORECASE | re.MULTILINE)

_DEFAULTS = {
    "IdentityFile": tuple(f"~/.ssh/id_{kind}" for kind in ("ed25519", "ecdsa", "rsa", "ed25519_sk", "ecdsa_sk")),
    "UserKnownHostsFile": ("~/.ssh/known_hosts", "~/.ssh/known_hosts2"),
    "GlobalKnownHostsFile": ("/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"),
}
"""The default values of options, as in ssh_config(5)."""


@dataclass(frozen=True, slots=True)
class SshHost:
    """The address, port and user of an SSH host."""

    address: str
    port: int
    user: str


@dataclass(frozen=True, slots=True)
class HostEntry:
    """The settings that ssh uses for a host.

    `applies` is true if ~/.ssh/config affects the login, and `known_as` is the host's name in `known_hosts`.
    """

    host: SshHost
    applies: bool
    key_files: tuple[str, ...]
    known_hosts: tuple[str, ...]
    known_as: str


def resolve_login(declared: SshLogin) -> SshHost:
    """The address, port and user with which to log in to a declared machine.

    Raises:
        Refusal: it uses ~/.ssh/config, which cannot be read.
    """
    if declared.ssh_config:
        return host_entry(declared.address, declared.port, declared.user).host
    return SshHost(declared.address, declared.port or 22, declared.user or "root")


def host_entry(host: str, port: int | None, user: str | None) -> HostEntry:
    """The settings that `ssh HOST` would use; `port` and `user` take precedence if given.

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
def _read(host: str, port: int | None, user: str | None, mtime: int) -> HostEntry:
    """Every use of a connection calls this, so the file is only read again if `mtime` changes."""
    from core.machines.ssh.library import asyncssh

    options = asyncssh.SSHClientConnectionOptions(
        host=host, port=port or (), username=user or (), config=(), client_keys=None, known_hosts=None
    )
    config: Any = options.config
    keys, own, shared = (tuple(config.get(name, default)) for name, default in _DEFAULTS.items())
    applies = any(map(config.get, _LOGIN_OPTIONS)) or (config.get("Port"), config.get("User")) != (port, user)
    name = options.host_key_alias or (options.host if options.port == 22 else f"[{options.host}]:{options.port}")
    resolved = SshHost(options.host, options.port, options.username)
    own = tuple(_expand_tokens(file, resolved, host, options.host_key_alias) for file in own)
    return HostEntry(resolved, applies, keys, own + shared, name.lower())


def _expand_tokens(file: str, host: SshHost, typed: str, alias: str | None) -> str:
    """Expand the usual tokens of ssh_config(5), "Tokens", which asyncssh leaves in `UserKnownHostsFile`."""
    names = {"h": host.address, "k": alias or typed, "n": typed, "r": host.user}
    tokens = names | {"p": str(host.port), "d": str(expand_path("~")), "%": "%"}
    return re.sub("%(.)", lambda token: tokens.get(token[1], token[0]), file)


def configured_hosts() -> tuple[str, ...]:
    """The hosts that ~/.ssh/config and its included files name, without patterns; asyncssh cannot list them."""
    return tuple(dict.fromkeys(filter(is_ssh_host, _host_words(expand_path("~/.ssh/config"), set()))))


def _host_words(file: Path, seen: set[Path]) -> Iterator[str]:
    seen.add(file)
    # These are only suggestions; a login reports a file that cannot be read.
    with suppress(OSError, RuntimeError):
        for keyword, words in _HOST_OR_INCLUDE.findall(file.read_text(encoding="utf-8-sig", errors="replace")):
            for word in words.replace('"', "").split():
                if keyword.lower() == "host":
                    yield word
                    continue
                pattern = (expand_path("~/.ssh") / Path(word).expanduser()).relative_to("/")
                for included in sorted(set(Path("/").glob(str(pattern))) - seen):
                    yield from _host_words(included, seen)
