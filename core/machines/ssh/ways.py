"""The way to a machine's sshd: direct, through a declared jump host, or through the proxy of ~/.ssh/config."""

from __future__ import annotations

import asyncio
import os
import re
import signal
import socket
import subprocess
import tempfile
import threading
from collections.abc import AsyncGenerator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

from core.machines.ssh import openssh
from core.machines.ssh.access import Access
from core.machines.ssh.config import HostEntry, expand_tokens, host_entry
from core.machines.ssh.errors import LoginRefused
from core.store.home import expand_path
from core.support.errors import Refusal, Trouble, Unreachable
from core.support.programs import describe_start_error

_FAMILIES = {"inet": socket.AF_INET, "inet6": socket.AF_INET6}

_JUMPS = re.compile(r"(?:(?P<before>.*),)?(?:(?P<user>.*)@)?\[?(?P<host>.+?)\]?(?::(?P<port>\d+))?")
"""`ProxyJump` as `ssh -G` prints it: only the last host has a fixed form (dump_client_config in readconf.c)."""

_REFUSALS = re.compile(r"Host key verification failed|Permission denied|Too many authentication|not found$")
"""The words of ssh and of shells for failures that no waiting mends."""


class Proxy:
    """A program whose standard input and output are the `socket`.

    asyncssh's own takes the program's messages for data of the machine (`_open_proxy` in its connection.py).
    """

    def __init__(self, command: Sequence[str]) -> None:
        self.socket, theirs = socket.socketpair()
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115
        self._last_words = ""
        with theirs:
            # In a session of its own it cannot ask at the terminal, which may be the console's.
            self._process = subprocess.Popen(
                command, stdin=theirs.fileno(), stdout=theirs.fileno(), stderr=self._errors, start_new_session=True
            )
        threading.Thread(target=self._process.wait, daemon=True).start()

    def hang_up(self) -> str:
        """End the program as ssh does (ssh_kill_proxy_command in sshconnect.c); returns its last messages."""
        if not self._errors.closed:
            with self._errors:
                self._errors.seek(0)
                self._last_words = " / ".join(self._errors.read().decode(errors="replace").strip().splitlines()[-2:])
            self._process.send_signal(signal.SIGHUP)
        return self._last_words


@dataclass(slots=True)
class Way:
    """asyncssh's `arguments` for one connection; `entry` is what ssh says about the host, if it was asked."""

    arguments: dict[str, Any]
    entry: HostEntry | None = None
    proxy: Proxy | None = None
    is_in_use: bool = False

    def failure(self, access: Access) -> Trouble | None:
        """The proxy's reason for a connection that has failed, if it gave one."""
        if not (reason := self.proxy and self.proxy.hang_up()):
            return None
        kind = LoginRefused if _REFUSALS.search(reason) else Unreachable
        fix = f"make sure that `ssh {access.ssh_config}` works without a question"
        return kind(f"cannot connect as configured in ~/.ssh/config: {reason}", where=access.name, fix=fix)


@asynccontextmanager
async def way_to(access: Access, tunnel: object = None) -> AsyncGenerator[Way]:
    """The way for one connection; its proxy ends with the block, unless it `is_in_use` by then.

    Raises `Refusal` if ~/.ssh/config is not valid.
    """
    way = await _way(access, tunnel)
    try:
        yield way
    finally:
        if way.proxy and not way.is_in_use:
            way.proxy.hang_up()
            way.proxy.socket.close()


async def _way(access: Access, tunnel: object) -> Way:
    arguments = {"host": access.address, "port": access.port, "tunnel": tunnel or (), "config": None}
    if not access.ssh_config:
        return Way(arguments)
    if not openssh.is_installed():
        return Way(arguments | {"host": access.ssh_config, "config": ()})
    entry = await asyncio.to_thread(_entry, access.ssh_config, access)
    if not tunnel and (command := await asyncio.to_thread(_proxy_command, entry)):
        proxy = _start(command, access)
        return Way(arguments | {"sock": proxy.socket}, entry, proxy)
    family, source = _FAMILIES.get(entry.option("addressfamily"), ()), entry.option("bindaddress")
    own_end = {"family": family, "local_addr": (source, 0) if source else ()}
    return Way(arguments | own_end | {"host": entry.host.address}, entry)


def _entry(name: str, access: Access) -> HostEntry:
    """Port and user are only given where they differ, so that `Match` sees what it sees for `ssh NAME`."""
    entry = host_entry(name, None, None)
    port = None if access.port == entry.host.port else access.port
    user = None if access.user == entry.host.user else access.user
    return host_entry(name, port, user) if port or user else entry


def _start(command: Sequence[str], access: Access) -> Proxy:
    try:
        return Proxy(command)
    except OSError as error:
        cause = f"{command[0]}: {describe_start_error(command[0], error)}"
        raise Refusal(f"its proxy of ~/.ssh/config cannot be started: {cause}", where=access.name) from error


def _proxy_command(entry: HostEntry) -> list[str]:
    """The command that ssh would run (ssh_proxy_connect in sshconnect.c, and "ProxyJump" in ssh.c), if any."""
    if command := entry.option("proxycommand"):
        return [os.environ.get("SHELL") or "/bin/sh", "-c", f"exec {expand_tokens(command, entry.tokens)}"]
    if not (jumps := _JUMPS.fullmatch(entry.option("proxyjump"))):
        return []
    last = jumps["host"], int(jumps["port"] or 0), jumps["user"]
    before = ["-J", jumps["before"]] if jumps["before"] else []
    forward = ["-W", f"[{entry.host.address}]:{entry.host.port}"]
    return ["ssh", "-oBatchMode=yes", *_files_of(*last), *before, *forward, *openssh.login_arguments(*last)]


def _files_of(host: str, port: int, user: str | None) -> list[str]:
    """The arguments that give ssh a jump host's files below $HOME, if that is not the account's home."""
    if not (arguments := openssh.file_arguments()):
        return []
    entry = host_entry(host, port, user)
    known_hosts = " ".join(f'"{expand_path(file)}"' for file in entry.known_hosts)
    keys = [f"-i{path}" for path in map(expand_path, entry.key_files) if os.access(path, os.R_OK)]
    return [*arguments, f"-oUserKnownHostsFile={known_hosts or 'none'}", *keys]
