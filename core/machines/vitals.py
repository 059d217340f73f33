"""How a machine's daemons and disks are doing, from one command and the daemons' own health endpoints."""

from __future__ import annotations

import asyncio
import ssl
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Literal

from core.agent.common.disk_space import Disk
from core.machines.ssh.connection import Connection
from core.machines.unit_difference import RUNNING
from core.support.errors import Trouble, Unreachable

if TYPE_CHECKING:
    from asyncssh import SSHReader, SSHWriter

_SCRIPT = Path(__file__).with_suffix(".sh").read_text(encoding="utf-8")
_SCRIPT_TIMEOUT = 15.0

_PATIENCE, _MAX_PATIENCE = 5.0, 9.0
"""Seconds for a health endpoint: the first, plus three times what the machine needed for the command."""

_REPORT_AGE = 45
"""Seconds after which a daemon's report is stale; the gateway agent writes one every ten."""

Ailment = Literal["missing", "stopped", "failing", "starting", "hung", "unhealthy"]


@dataclass(frozen=True, slots=True)
class Endpoint:
    """Where a daemon shows that it is alive: by its answer for an HTTP `path`, or without one by a TLS handshake."""

    port: int
    path: str = ""
    host: str = "127.0.0.1"


@dataclass(frozen=True, slots=True)
class Daemon:
    """A unit that has to run, unless it `is_optional` and not installed; `report` is a file that it keeps writing."""

    unit: str
    endpoint: Endpoint | None = None
    report: str = ""
    is_optional: bool = False


@dataclass(frozen=True, slots=True)
class Vitals:
    """The ailing daemons by unit, and the disks; `trouble` says why they could not be read."""

    ailments: Mapping[str, Ailment] = field(default_factory=dict)
    disks: tuple[Disk, ...] = ()
    trouble: str = ""


async def examine(connection: Connection, daemons: Sequence[Daemon], paths: Sequence[str]) -> Vitals:
    """The vitals of these daemons, and of the disks that hold these paths."""
    started = time.monotonic()
    try:
        completed = await connection.run(_SCRIPT, stdin=_requests(daemons, paths), timeout=_SCRIPT_TIMEOUT)
        vitals = parse_vitals(completed.stdout, daemons)
    except Trouble as trouble:
        return Vitals(trouble=trouble.what)
    except (ValueError, KeyError) as error:
        return Vitals(trouble=f"unexpected output about its daemons and disks: {error}")
    patience = min(_PATIENCE + 3 * (time.monotonic() - started), _MAX_PATIENCE)
    asked = {each.unit: each.endpoint for each in daemons if each.endpoint and each.unit not in vitals.ailments}
    answers = await asyncio.gather(*(ask_endpoint(connection, endpoint, patience) for endpoint in asked.values()))
    mute = {unit: ailment for unit, ailment in zip(asked, answers, strict=True) if ailment}
    return replace(vitals, ailments={**vitals.ailments, **mute})


def _requests(daemons: Sequence[Daemon], paths: Sequence[str]) -> str:
    reports = (f"age {daemon.report}" for daemon in daemons if daemon.report)
    lines = (*(f"unit {daemon.unit}" for daemon in daemons), *(f"disk {path}" for path in paths), *reports)
    return "".join(f"{line}\n" for line in lines)


def parse_vitals(output: str, daemons: Sequence[Daemon]) -> Vitals:
    """The output of `vitals.sh`. Raises `ValueError` or `KeyError` if it is not that."""
    head, _, shown = f"\n{output}".partition("\nunits\n")
    rows = [line.split() for line in head.splitlines() if line.strip()]
    suspended = {pid for kind, *pids in rows if kind == "suspended" for pid in pids} - {"0"}
    stale = {row[2] for row in rows if row[0] == "age" and int(row[1]) > _REPORT_AGE}
    ailments = {
        daemon.unit: ailment
        for daemon, unit in zip(daemons, _units(shown), strict=True)
        if (ailment := _ailment(unit, suspended, is_stale=daemon.report in stale))
        if not (ailment == "missing" and daemon.is_optional)
    }
    return Vitals(ailments, _disks([row[1:] for row in rows if row[0] == "disk"]))


def _units(shown: str) -> Iterator[dict[str, str]]:
    """systemctl prints a block for each unit in the order of its arguments; the id may be that behind an alias."""
    for block in shown.strip().split("\n\n"):
        yield {name: value for name, _, value in (line.partition("=") for line in block.splitlines())}


def _ailment(unit: Mapping[str, str], suspended: Collection[str], *, is_stale: bool) -> Ailment | None:
    """`suspended` has stopped processes and their parents, so that a daemon's workers count, too."""
    state = unit["ActiveState"]
    if state in RUNNING:
        return "hung" if is_stale or unit.get("MainPID") in suspended else None
    if unit["LoadState"] == "not-found":
        return "missing"
    if state == "failed" or unit["SubState"].startswith("auto-restart"):
        return "failing"
    return "starting" if state == "activating" else "stopped"


def _disks(rows: Sequence[Sequence[str]]) -> tuple[Disk, ...]:
    """Some file systems have no id, so their sizes help to tell them apart."""
    disks: dict[tuple[str, int], Disk] = {}
    for identity, *figures, path in rows:
        block, blocks, free, inodes, free_inodes = map(int, figures)
        known = disks.get((identity, blocks))
        paths = (*known.paths, path) if known else (path,)
        disks[identity, blocks] = Disk(paths, block * blocks, block * free, inodes, free_inodes)
    return tuple(disks.values())


async def ask_endpoint(connection: Connection, endpoint: Endpoint, patience: float) -> Ailment | None:
    """A daemon is hung if its port takes a connection and says nothing.

    A closed port proves nothing: the daemon may be starting or have another port, or sshd may forward none.
    """
    try:
        async with asyncio.timeout(patience), connection.tcp(endpoint.host, endpoint.port, timeout=60) as streams:
            if not endpoint.path:
                await _shake_hands(*streams)
                return None
            streams[1].write(f"GET {endpoint.path} HTTP/1.0\r\n\r\n".encode())
            status = (await streams[0].readline()).partition(b" ")[2]
    except TimeoutError:
        return "hung"
    except Unreachable:
        return None
    return "unhealthy" if status.startswith(b"5") else None


async def _shake_hands(reader: SSHReader[bytes], writer: SSHWriter[bytes]) -> None:
    """Finish a TLS handshake, because Go's servers log each broken one. Nothing is sent, so nothing is verified."""
    settings, incoming, outgoing = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO(), ssl.MemoryBIO()
    settings.check_hostname, settings.verify_mode = False, ssl.CERT_NONE
    tls = settings.wrap_bio(incoming, outgoing)
    while not _is_established(tls):
        writer.write(outgoing.read())
        if not incoming.write(await reader.read(1 << 16)):
            return
    writer.write(outgoing.read())


def _is_established(tls: ssl.SSLObject) -> bool:
    try:
        tls.do_handshake()
    except ssl.SSLWantReadError:
        return False
    return True
