"""The script and the health endpoints, over a real sshd; only systemctl is a stand-in."""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.vitals import Daemon, Endpoint, ask_endpoint, examine, parse_vitals
from tests.ports import free_port
from tests.unit.machines.conftest import SshdMaker


def shown(active: str = "active", sub: str = "running", load: str = "loaded", pid: int = 7) -> str:
    return f"MainPID={pid}\nId=a.service\nLoadState={load}\nActiveState={active}\nSubState={sub}\n"


@pytest.mark.parametrize(
    ("output", "ailment"),
    [
        (f"suspended 8 1\nage 10 /r\nunits\n{shown()}", None),
        (f"units\n{shown('reloading', 'reload')}", None),
        (f"suspended 8 0\nunits\n{shown(sub='exited', pid=0)}", None),
        (f"suspended 7 1\nunits\n{shown()}", "hung"),
        (f"suspended 8 7\nunits\n{shown()}", "hung"),
        (f"age 46 /r\nunits\n{shown()}", "hung"),
        (f"age 46 /r\nunits\n{shown('inactive', 'dead')}", "stopped"),
        (f"units\n{shown('inactive', 'dead', 'not-found')}", "missing"),
        (f"units\n{shown('failed', 'failed')}", "failing"),
        (f"units\n{shown('activating', 'auto-restart')}", "failing"),
        (f"units\n{shown('activating', 'start')}", "starting"),
    ],
)
def test_what_ails_a_daemon(output: str, ailment: str | None) -> None:
    assert parse_vitals(output, [Daemon("a.service", report="/r")]).ailments.get("a.service") == ailment


@pytest.fixture
def suspended() -> Iterator[int]:
    with subprocess.Popen(["sleep", "600"]) as process:
        process.send_signal(signal.SIGSTOP)
        os.waitpid(process.pid, os.WUNTRACED)
        yield process.pid
        process.kill()


async def test_the_script_finds_a_suspended_process_a_stale_report_and_one_disk(
    new_sshd: SshdMaker, tmp_path: Path, suspended: int
) -> None:
    (stale := tmp_path / "stale").touch()
    os.utime(stale, (0, 0))
    daemons = [Daemon("a.service"), Daemon("b.service", report=str(stale)), Daemon("c.service", report=str(tmp_path))]
    connection = Connection(new_sshd(PATH=f"{tmp_path}:/usr/bin:/bin").access())
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho '{shown(pid=suspended)}\n{shown()}\n{shown()}'")
    (tmp_path / "systemctl").chmod(0o755)
    vitals = await examine(connection, daemons, [str(tmp_path), "/absent", str(stale)])
    await connection.close()
    assert (vitals.trouble, vitals.ailments) == ("", {"a.service": "hung", "b.service": "hung"})
    assert [(disk.paths, disk.size) for disk in vitals.disks] == [
        ((str(tmp_path), str(stale)), shutil.disk_usage(tmp_path).total)
    ]


@pytest.mark.parametrize("path", ["", "/healthz"])
async def test_an_open_port_that_says_nothing_is_a_hang_and_a_closed_one_is_not(
    connections: Connections, path: str
) -> None:
    machine = await connections.get("m1")
    with socket.create_server(("127.0.0.1", 0)) as mute:
        assert await ask_endpoint(machine, Endpoint(mute.getsockname()[1], path), 0.5) == "hung"
    assert await ask_endpoint(machine, Endpoint(free_port(), path), 60) is None


@pytest.mark.parametrize(("status", "ailment"), [(200, None), (404, None), (503, "unhealthy")])
async def test_an_endpoint_may_report_a_failure(connections: Connections, status: int, ailment: str | None) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(f"HTTP/1.0 {status} Any\r\n\r\n".encode())
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1") as server:
        endpoint = Endpoint(server.sockets[0].getsockname()[1], "/healthz")
        assert await ask_endpoint(await connections.get("m1"), endpoint, 60) == ailment
