"""Kernel modules and settings, applied now and at every boot."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterable, Mapping

from core.engine.step import Report
from core.machines.difference import pending_modules, pending_sysctls
from core.machines.facts_parser import sysctl_path
from core.machines.observed import Facts
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.state import DesiredState, File
from core.support.deadlines import turn_at
from core.support.errors import Trouble

SYSCTL_FILE = "/etc/sysctl.d/90-gondolier.conf"
MODULES_FILE = "/etc/modules-load.d/90-gondolier.conf"

_HEADER = "# Written by gondolier.\n"
_KEY = re.compile(r"[a-z0-9_][A-Za-z0-9_./-]*")

_SET = """while read -r path value; do
    printf '%s\\n' "$value" >"/proc/sys/$path" || { echo "/proc/sys/$path cannot be set to $value" >&2; exit 1; }
done"""
"""The script that sets sysctls. It writes a newline, without which an empty value would not reach the kernel."""

_LOAD = 'PATH=$PATH:/usr/sbin:/sbin; while read -r name; do modprobe -- "$name" || exit 1; done'


async def set_sysctls(connection: Connection, desired: DesiredState, facts: Facts, report: Report) -> None:
    """Apply the settings that differ, now and for the next boot.

    Raises:
        Trouble: the kernel rejects a setting.
    """
    pending = pending_sysctls(desired, facts)
    if not pending:
        return
    async with turn_at(connection.exclusive):
        # Read the file again: another step may have changed it since the facts were gathered.
        _, boot_file = await asyncio.gather(write_sysctls(connection, pending), connection.read(SYSCTL_FILE))
        await _persist_sysctls(connection, boot_file, pending)
    report(f"{connection.name}: set {', '.join(f'{key} = {value}' for key, value in pending.items())}")


async def set_modules(connection: Connection, desired: DesiredState, facts: Facts, report: Report) -> None:
    """Load the missing modules, now and at the next boot.

    Raises:
        Trouble: the kernel has no such module, or cannot load it.
    """
    pending = pending_modules(desired, facts)
    if not pending:
        return
    missing = [name for name in pending if name not in facts.modules]
    async with turn_at(connection.exclusive):
        _, boot_file = await asyncio.gather(load_modules(connection, missing), connection.read(MODULES_FILE))
        await _persist_modules(connection, boot_file, pending)
    report(f"{connection.name}: loaded {', '.join(pending)}")


async def write_sysctls(connection: Connection, values: Mapping[str, str]) -> None:
    """Change settings until the next boot. Raises `Trouble` if the kernel rejects one."""
    for key in values:
        if not _KEY.fullmatch(key):
            raise Trouble(f"{key!r} is not a valid name of a kernel setting", where=connection.name)
    settings = "".join(f"{sysctl_path(key)} {value}\n" for key, value in values.items())
    completed = await connection.run(_SET, stdin=settings, check=False)
    if completed.status:
        raise Trouble(f"the kernel rejected a setting: {last_lines(completed.stderr, 2)}", where=connection.name)


async def load_modules(connection: Connection, names: Iterable[str]) -> None:
    """Load modules until the next boot. Raises `Trouble` if one cannot be loaded."""
    completed = await connection.run(_LOAD, stdin="".join(f"{name}\n" for name in names), check=False)
    if completed.status:
        what = f"a kernel module cannot be loaded: {last_lines(completed.stderr, 2)}"
        raise Trouble(what, where=connection.name, fix="use a kernel that provides it")


async def _persist_sysctls(connection: Connection, file: bytes | None, pending: Mapping[str, str]) -> None:
    lines = (file or b"").decode().splitlines()
    existing = dict(_split_setting(line) for line in lines if "=" in line)
    text = "".join(f"{key} = {value}\n" for key, value in sorted({**existing, **pending}.items()))
    await connection.put(File(SYSCTL_FILE, (_HEADER + text).encode()))


async def _persist_modules(connection: Connection, file: bytes | None, pending: list[str]) -> None:
    lines = (file or b"").decode().splitlines()
    existing = {line for line in lines if line and not line.startswith("#")}
    text = "".join(f"{name}\n" for name in sorted(existing | set(pending)))
    await connection.put(File(MODULES_FILE, (_HEADER + text).encode()))


def _split_setting(line: str) -> tuple[str, str]:
    key, _, value = line.partition("=")
    return key.strip(), value.strip()
