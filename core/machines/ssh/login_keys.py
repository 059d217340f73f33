"""Private keys for the login: from a file, from the SSH agent, or both."""

from __future__ import annotations

import asyncio
import os
import re
from collections.abc import AsyncGenerator, Sequence
from contextlib import asynccontextmanager, suppress
from functools import lru_cache
from pathlib import Path
from threading import Lock
from typing import TypeAlias

from core.machines.ssh.access import Access
from core.machines.ssh.config import HostEntry
from core.machines.ssh.library import asyncssh
from core.model.parsing.encoding import EncodingError, decode_stored
from core.store.home import expand_path
from core.store.surroundings import AGENT_SOCKET, surroundings
from core.support.errors import Refusal

LoginKey: TypeAlias = "asyncssh.SSHKeyPair | asyncssh.SSHKey | tuple[asyncssh.SSHKey, asyncssh.SSHCertificate]"

_PUTTY = b"PuTTY-User-Key-File-"
_UNREADABLE = (ValueError, re.error)
"""Errors that asyncssh raises for a file that is not a valid key; `re.error` because it uses a damaged file's text as
a regular expression.
"""

_DECRYPTING = Lock()
_import_private_key = lru_cache(maxsize=16)(asyncssh.import_private_key)


class PassphraseNeeded(Refusal):
    """The passphrase of the login key is missing or wrong."""


@asynccontextmanager
async def login_keys(access: Access, entry: HostEntry | None = None) -> AsyncGenerator[Sequence[LoginKey]]:
    """The declared keys, or else those of ssh's `entry`; the connection to the agent stays open inside the block.

    Raises:
        PassphraseNeeded: the key's passphrase is missing.
        Refusal: no key can be used.
    """
    is_declared = access.login_key or access.agent
    socket = _configured_agent(entry) if entry and not is_declared else surroundings().agent_socket()
    async with asyncssh.SSHAgentClient(socket) as agent:
        if entry and not is_declared:
            yield await _configured_keys(access, entry, agent)
        else:
            file_keys = [] if access.login_key is None else [await _file_key(access, access.login_key, agent)]
            yield [*file_keys, *(await _agent_keys(access, agent) if access.agent else ())]


def certificates(entry: HostEntry | None) -> list[asyncssh.SSHCertificate]:
    """Those of the entry's `CertificateFile`; as ssh does, skip those that cannot be read."""
    readable = []
    for file in entry.certificates if entry else ():
        with suppress(OSError, *_UNREADABLE):
            readable.append(asyncssh.read_certificate(expand_path(file)))
    return readable


def _configured_agent(entry: HostEntry) -> str:
    """The socket that `IdentityAgent` means; ssh has expanded all but a plain variable (ssh_config(5))."""
    named = entry.option("identityagent")
    if named in ("", AGENT_SOCKET):
        return surroundings().agent_socket()
    return "" if named == "none" else os.environ.get(named[1:], "") if named.startswith("$") else named


async def _configured_keys(access: Access, entry: HostEntry, agent: asyncssh.SSHAgentClient) -> list[LoginKey]:
    """The entry's files, then the agent's other keys. As ssh does, skip what cannot be used: another key may fit."""
    keys: list[LoginKey] = []
    for path in map(expand_path, entry.key_files):
        with suppress(Refusal):
            keys.append(await _file_key(access, path if os.access(path, os.R_OK) else Path(f"{path}.pub"), agent))
    if entry.option("identitiesonly") != "yes":
        offered = [(key[0] if isinstance(key, tuple) else key).public_data for key in keys]
        with suppress(ValueError):
            keys += [key for key in await agent.get_keys() if key.public_data not in offered]
    return keys


async def _file_key(access: Access, path: Path, agent: asyncssh.SSHAgentClient) -> LoginKey:
    """The key in a file, or the agent's if the file is encrypted or contains only the public key."""
    content = _read_key_file(access, path)
    try:
        # Deriving a key from a passphrase is slow by design, so it runs in a thread.
        key = await asyncio.to_thread(_load_private_key, content, access.passphrase)
        return await _token_key(access, path, key, agent) if _is_on_token(key) else _add_certificate(path, key)
    except _UNREADABLE as error:
        if access.passphrase is None and (agent_key := await _find_in_agent(agent, _load_public_key(path, content))):
            return agent_key
        raise _key_error(access, path, content, error) from None


async def _token_key(access: Access, path: Path, key: asyncssh.SSHKey, agent: asyncssh.SSHAgentClient) -> LoginKey:
    """The agent's key for a file that only refers to a security token; the agent asks for the touch."""
    if agent_key := await _find_in_agent(agent, key):
        return agent_key
    fix = f"add it to the SSH agent with `ssh-add {path}`"
    raise Refusal(f"the login key {path} is on a security token", where=access.name, fix=fix)


async def _agent_keys(access: Access, agent: asyncssh.SSHAgentClient) -> Sequence[LoginKey]:
    try:
        keys = await agent.get_keys()
    except ValueError as error:
        socket_path = surroundings().agent_socket()
        what = (
            f"no SSH agent responds at {socket_path}: {error}"
            if socket_path
            else f"no SSH agent: ${AGENT_SOCKET} is not set"
        )
        fix = 'start one with `eval "$(ssh-agent)"` and add your key with `ssh-add FILE`'
        if "SUDO_USER" in os.environ and not socket_path:
            fix = f"sudo removed the variable; keep it with `sudo --preserve-env={AGENT_SOCKET} gondolier …`"
        raise Refusal(what, where=access.name, fix=fix) from None
    if not keys:
        raise Refusal("the SSH agent has no keys", where=access.name, fix="add yours with `ssh-add FILE`")
    return keys


async def _find_in_agent(agent: asyncssh.SSHAgentClient, public: asyncssh.SSHKey | None) -> LoginKey | None:
    """The agent's private key for a public key, or None if it has none or no agent is running."""
    with suppress(ValueError):
        keys = await agent.get_keys([public.public_data]) if public else ()
        return next(iter(keys), None)
    return None


def _read_key_file(access: Access, path: Path) -> bytes:
    try:
        content = path.read_bytes() if access.sent_key is None else access.sent_key
    except OSError as error:
        what = f"the login key {path} cannot be read: {error.strerror}"
        permission_fix = f"change its owner with `chown` and run `chmod 600 {path}`, or use another key"
        fix = permission_fix if isinstance(error, PermissionError) else "set the path of an existing key file"
        raise Refusal(what, where=access.name, fix=fix) from error
    try:
        return decode_stored(content).encode()
    except EncodingError:
        # DER is a binary format.
        return content


def _load_private_key(content: bytes, passphrase: str | None) -> asyncssh.SSHKey:
    # Many machines share one key, so it is decrypted only once.
    with _DECRYPTING:
        return _import_private_key(content, passphrase)


def _is_on_token(key: asyncssh.SSHKey) -> bool:
    return key.algorithm.startswith(b"sk-")


def _load_public_key(path: Path, content: bytes) -> asyncssh.SSHKey | None:
    """The public key in a file, or in the `.pub` file that ssh-keygen writes next to it."""
    with suppress(*_UNREADABLE):
        return asyncssh.import_public_key(content)
    with suppress(OSError, *_UNREADABLE):
        return asyncssh.read_public_key(f"{path}.pub")
    return None


def _add_certificate(path: Path, key: asyncssh.SSHKey) -> LoginKey:
    """The key, with the certificate that ssh would find next to it (`IdentityFile` in ssh_config(5))."""
    with suppress(OSError, *_UNREADABLE):
        certificate = asyncssh.read_certificate(f"{path}-cert.pub")
        if certificate.key.public_data == key.public_data:
            return key, certificate
    return key


def _key_error(access: Access, path: Path, content: bytes, error: Exception) -> Refusal:
    """Explain why a key file cannot be used, and how to fix it."""
    if "Passphrase must be specified" in str(error):
        fix = f"add it to the SSH agent with `ssh-add {path}`, or set `passphrase` to where its passphrase is stored"
        return PassphraseNeeded(f"the login key {path} has a passphrase", where=access.name, fix=fix)
    if isinstance(error, asyncssh.KeyEncryptionError) or "decrypt" in str(error):
        what = f"wrong passphrase for the login key {path}: {error}"
        return PassphraseNeeded(what, where=access.name, fix="correct the passphrase that `passphrase` refers to")
    what, fix = _describe_wrong_file(path, content, error)
    return Refusal(f"the login key {path} {what}", where=access.name, fix=fix)


def _describe_wrong_file(path: Path, content: bytes, error: Exception) -> tuple[str, str]:
    """Describe what a file contains instead of a usable private key, and how to fix it."""
    if not content.strip():
        return "is an empty file", "use a private key file"
    if content.startswith(_PUTTY):
        return (
            "is in PuTTY's format",
            f"convert it with `puttygen {path} -O private-openssh -o FILE`, and use that file",
        )
    if b"-cert-v01@openssh.com " in content:
        return (
            "is a certificate",
            "use the private key that it belongs to; the certificate next to it is found automatically",
        )
    if b"PRIVATE KEY" not in content and _load_public_key(path, content):
        fix = "use the private key, which is the file without `.pub`, or add it to the SSH agent"
        return "is a public key", fix
    return f"cannot be used: {error}", "use a private key in the format that ssh-keygen writes"
