"""A persistent connection to a real sshd: commands, streams, lost connections, keys."""

from __future__ import annotations

import asyncio
import dataclasses
import os
import socket
import subprocess
import sys
from pathlib import Path

import asyncssh
import pytest

from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.ssh.errors import LoginRefused, WrongHostKey
from core.support.errors import Refusal, Trouble, Unreachable
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd


async def test_a_command_gives_status_and_both_outputs(connections: Connections) -> None:
    machine = await connections.get("m1")
    completed = await machine.run("echo out; echo err >&2; exit 3", check=False)
    assert (completed.status, completed.stdout, completed.stderr) == (3, "out\n", "err\n")


async def test_commands_that_are_cancelled_as_they_start_leave_no_session(connections: Connections) -> None:
    """sshd allows ten sessions."""
    machine = await connections.get("m1")
    await machine.run("true")
    for _ in range(12):
        command = asyncio.ensure_future(machine.run("true"))
        for _ in range(3):
            await asyncio.sleep(0)
        command.cancel()
        await machine.run("true")
    assert (await machine.run("echo alive")).stdout == "alive\n"


async def test_a_failed_command_is_reported_with_machine_status_and_output(connections: Connections) -> None:
    machine = await connections.get("kube-2")
    with pytest.raises(Trouble, match=r"kube-2: `echo no such thing.*` failed with status 4: no such thing"):
        await machine.run("echo no such thing >&2; exit 4")


async def test_input_reaches_the_command_without_appearing_in_the_process_list(connections: Connections) -> None:
    machine = await connections.get("m1")
    completed = await machine.run(
        "cat; tr '\\0' ' ' < /proc/$PPID/cmdline; tr '\\0' ' ' < /proc/$$/cmdline", stdin="s3cret"
    )
    assert completed.stdout.startswith("s3cret")
    assert completed.stdout.count("s3cret") == 1


async def test_many_commands_share_one_connection(connections: Connections, sshd: Sshd) -> None:
    machine = await connections.get("m1")
    completions = await asyncio.gather(*(machine.run(f"echo {number}") for number in range(25)))
    assert [answer.stdout for answer in completions] == [f"{number}\n" for number in range(25)]
    assert (sshd.folder / "sshd.log").read_text().count("Accepted publickey") == 1


async def test_a_temporarily_refused_session_is_retried(connections: Connections, sshd: Sshd) -> None:
    sshd.stop()
    with (sshd.folder / "sshd_config").open("a") as configuration:
        configuration.write("MaxSessions 3\n")
    sshd.start()
    machine = await connections.get("m1")
    completions = await asyncio.gather(*(machine.run(f"echo {number}") for number in range(8)))
    assert [answer.stdout for answer in completions] == [f"{number}\n" for number in range(8)]


async def test_a_command_timeout_counts_as_unreachable(connections: Connections) -> None:
    machine = await connections.get("m1")
    with pytest.raises(Unreachable, match="did not finish within 0 s"):
        await machine.run("exec sleep 20", timeout=0.3)
    assert (await machine.run("echo still here")).stdout == "still here\n"


async def test_a_script_is_named_by_its_purpose_alone(connections: Connections) -> None:
    machine = await connections.get("m1")
    with pytest.raises(Unreachable, match="`Waits for a while` did not finish"):
        await machine.run("# Waits for a while; touches nothing. It reads no input.\nexec sleep 20", timeout=0.3)


async def test_a_lost_connection_is_reported_and_reopened(connections: Connections, sshd: Sshd) -> None:
    machine = await connections.get("m1")
    await machine.run("true")
    lost = asyncio.create_task(machine.run(f"echo > {sshd.folder}/began; exec sleep 20"))
    while not (sshd.folder / "began").exists():
        await asyncio.wait([lost], timeout=0.01)
    sshd.stop()
    with pytest.raises(Unreachable, match=r"m1: .*lost"):
        await lost
    sshd.start()
    assert (await machine.run("echo back")).stdout == "back\n"


async def test_a_machine_that_refuses_connections_is_unreachable(connections: Connections, sshd: Sshd) -> None:
    sshd.stop()
    with pytest.raises(Unreachable, match=f"127.0.0.1 port {sshd.port} refuses connections"):
        await (await connections.get("m1")).run("true")


async def test_an_unknown_host_name_is_reported(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    async def looked_up(*_: object, **__: object) -> None:
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", looked_up)
    machine = Connection(dataclasses.replace(sshd.access(), address="db.example.org"))
    with pytest.raises(Unreachable, match=r"cannot resolve db\.example\.org: Name or service not known"):
        await machine.run("true")


async def test_a_wrong_host_key_is_refused_with_both_fingerprints(sshd: Sshd) -> None:
    other = asyncssh.generate_private_key("ssh-ed25519")
    access = dataclasses.replace(sshd.access(), host_key=other.export_public_key().decode())
    machine = Connection(access)
    with pytest.raises(WrongHostKey) as caught:
        await machine.wait(60)
    real = asyncssh.read_public_key(sshd.folder / "host.pub")
    assert isinstance(caught.value, Refusal)
    assert caught.value.where == "m1"
    assert f"expected ssh-ed25519 {other.get_fingerprint()}" in caught.value.what
    assert f"found ssh-ed25519 {real.get_fingerprint()}" in caught.value.what
    assert caught.value.fix


async def test_a_pinned_key_of_another_kind_is_a_wrong_host_key_too(sshd: Sshd) -> None:
    other = asyncssh.generate_private_key("ecdsa-sha2-nistp256")
    access = dataclasses.replace(sshd.access(), host_key=other.export_public_key().decode())
    with pytest.raises(WrongHostKey, match=r"expected ecdsa.*found ssh-ed25519"):
        await Connection(access).run("true")


async def test_the_users_known_hosts_do_not_override_the_pinned_key(
    sshd: Sshd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/known_hosts").write_text(f"[127.0.0.1]:{sshd.port} {(sshd.folder / 'host.pub').read_text()}")
    monkeypatch.setenv("HOME", str(tmp_path))
    other = asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode()
    with pytest.raises(WrongHostKey):
        await Connection(dataclasses.replace(sshd.access(), host_key=other)).run("true")


async def test_a_rejected_login_key_is_a_refusal_with_a_fix(sshd: Sshd) -> None:
    (sshd.folder / "authorized_keys").write_text("")
    with pytest.raises(LoginRefused, match=r"does not accept the login key .*authorized_keys"):
        await Connection(sshd.access()).run("true")


async def test_a_login_key_that_is_missing_is_a_refusal(sshd: Sshd) -> None:
    access = dataclasses.replace(sshd.access(), login_key=sshd.folder / "nowhere")
    with pytest.raises(Refusal, match=r"login key .*nowhere cannot be read: No such file"):
        await Connection(access).run("true")


async def test_waiting_ends_when_ssh_comes_up(sshd: Sshd) -> None:
    sshd.stop()
    machine = Connection(sshd.access())
    waiting = asyncio.create_task(machine.wait(60))
    await asyncio.wait([waiting], timeout=0.15)
    assert not waiting.done()
    sshd.start()
    await waiting
    await machine.close()


async def test_a_refused_login_is_not_retried_immediately(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    accepted = (sshd.folder / "authorized_keys").read_bytes()
    (sshd.folder / "authorized_keys").write_bytes(b"")
    machine = Connection(sshd.access())
    with pytest.raises(LoginRefused, match="does not accept the login key"):
        await machine.run("true")
    (sshd.folder / "authorized_keys").write_bytes(accepted)
    with pytest.raises(LoginRefused, match="does not accept the login key"):
        await machine.run("true")
    monkeypatch.setattr("core.machines.ssh.connection.REFUSAL_PAUSE", 0.0)
    assert (await machine.run("echo let in")).stdout == "let in\n"
    await machine.close()


async def test_a_refused_key_is_reported_rather_than_the_silence_after_it(
    sshd: Sshd, monkeypatch: pytest.MonkeyPatch
) -> None:
    answers = [LoginRefused("the key is refused")]

    async def dial(*_: object) -> None:
        raise answers.pop() if answers else Unreachable("connection reset")

    monkeypatch.setattr("core.machines.ssh.transport.dial", dial)
    monkeypatch.setattr("core.machines.ssh.connection.REFUSAL_PAUSE", 0.0)
    with pytest.raises(LoginRefused, match="the key is refused"):
        await Connection(sshd.access()).wait(0.3)
    assert not answers


async def test_waiting_continues_until_the_key_is_installed(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.machines.ssh.connection.REFUSAL_PAUSE", 0.1)
    (sshd.folder / "authorized_keys").write_text("")
    machine = Connection(sshd.access())
    waiting = asyncio.create_task(machine.wait(60))
    while "Connection closed by authenticating user" not in (sshd.folder / "sshd.log").read_text():
        await asyncio.wait([waiting], timeout=0.01)
    (sshd.folder / "authorized_keys").write_bytes((sshd.folder / "login.pub").read_bytes())
    await waiting
    await machine.close()


async def test_a_wait_that_is_cancelled_as_a_connection_fails_ends(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    """A deadline cancels only once, so a wait that misses this would never end."""
    attempts = 0

    async def refuse(*_: object, **__: object) -> None:
        nonlocal attempts
        attempts += 1
        assert attempts == 1, "the cancellation was lost"
        waiting.cancel()
        raise ConnectionRefusedError

    monkeypatch.setattr(asyncio.get_running_loop(), "create_connection", refuse)
    waiting = asyncio.create_task(Connection(sshd.access()).wait(60))
    with pytest.raises(asyncio.CancelledError):
        await waiting


async def test_a_wait_timeout_reports_the_last_error(sshd: Sshd) -> None:
    sshd.stop()
    with pytest.raises(Unreachable, match=r"refuses connections \(waited 0 s\)"):
        await Connection(sshd.access()).wait(0.3)


async def test_a_stream_yields_lines_immediately_and_closing_it_stops_the_command(
    connections: Connections, tmp_path: Path
) -> None:
    fifo = tmp_path / "alive"
    os.mkfifo(fifo)
    watch = await asyncio.create_subprocess_exec("cat", fifo, stdout=subprocess.PIPE)
    machine = await connections.get("m1")
    stream = machine.stream(f"exec 3> {fifo}; echo one; echo two >&2; exec sleep 20")
    assert [await anext(stream), await anext(stream)] == ["one", "two"]
    await stream.aclose()
    # The other end of the pipe is only closed when all processes of the command have ended.
    assert await watch.wait() == 0


async def test_a_stream_that_fails_raises_with_the_last_line(connections: Connections) -> None:
    machine = await connections.get("m1")
    with pytest.raises(Trouble, match=r"m1: .*status 5: it broke"):
        assert [line async for line in machine.stream("echo fine; echo it broke; exit 5")] == []


async def test_a_machine_behind_a_jump_host_is_reached_through_it(new_sshd: SshdMaker) -> None:
    gate, inner = new_sshd(), new_sshd()
    pool = Connections(lambda name: inner.access(name, jump=gate.access("gate")))
    # The variable contains the client's address and port as seen by the inner sshd.
    completed = await (await pool.get("inner")).run("echo $SSH_CONNECTION")
    assert completed.stdout.endswith(f"127.0.0.1 {inner.port}\n")
    assert "Accepted publickey" in (gate.folder / "sshd.log").read_text()
    gate.stop()
    with pytest.raises(Unreachable, match="gate: "):
        await (await pool.get("inner")).run("true")
    await pool.close()


async def test_a_forwarded_socket_leads_to_the_machines_socket(connections: Connections, tmp_path: Path) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"hello " + await reader.readline())
        writer.close()

    server = await asyncio.start_unix_server(answer, tmp_path / "engine.sock")
    machine = await connections.get("m1")
    local = await machine.forward_socket(str(tmp_path / "engine.sock"))
    assert local == await machine.forward_socket(str(tmp_path / "engine.sock"))
    assert local.parent.stat().st_mode & 0o077 == 0
    reader, writer = await asyncio.open_unix_connection(local)
    writer.write(b"you\n")
    assert await reader.read() == b"hello you\n"
    writer.close()
    server.close()


async def test_a_machine_with_another_port_gets_a_new_connection(sshd: Sshd) -> None:
    access = sshd.access()
    pool = Connections(lambda name: access)
    first = await pool.get("m1")
    assert await pool.get("m1") is first
    access = dataclasses.replace(access, port=1)
    second = await pool.get("m1")
    assert second is not first
    with pytest.raises(Unreachable):
        await second.run("true")
    await pool.close()


_STRANGER = """
import asyncio, os, pwd, sys
from pathlib import Path

def unknown(user):
    raise KeyError("uid not found")

pwd.getpwuid = unknown
from core.machines.ssh.access import Access
from core.machines.ssh.connection import Connection

async def main():
    machine = Connection(Access("m1", "127.0.0.1", int(sys.argv[1]), "root", sys.argv[2], Path(sys.argv[3])))
    print((await machine.run("echo in")).stdout, end="")
    await machine.close()

asyncio.run(main())
"""


@pytest.mark.parametrize(("home", "message"), [({"HOME": "/"}, "in\n"), ({}, "")])
def test_a_user_without_a_name_can_log_in_only_if_home_is_set(sshd: Sshd, home: dict[str, str], message: str) -> None:
    access = sshd.access()
    place = [str(access.port), access.host_key, str(access.login_key)]
    completed = subprocess.run(
        [sys.executable, "-c", _STRANGER, *place], env=home, capture_output=True, text=True, check=False
    )
    assert completed.stdout == message, completed.stderr
    assert bool(message) or "cannot find the home directory: Could not determine home directory" in completed.stderr


def test_nothing_of_ssh_or_http_is_imported_before_it_is_used() -> None:
    code = (
        "import sys, core.machines.state, core.machines.steps\n"
        "print([name for name in ('asyncssh', 'aiohttp') if name in sys.modules])"
    )
    completed = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert completed.stdout == "[]\n"


async def test_a_port_that_only_the_machine_reaches_is_reached_through_it(connections: Connections) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"hello " + await reader.readline())
        writer.close()

    server = await asyncio.start_server(answer, "127.0.0.1", 0)
    machine = await connections.get("m1")
    async with machine.tcp("127.0.0.1", server.sockets[0].getsockname()[1]) as (reader, writer):
        writer.write(b"you\n")
        assert await reader.read() == b"hello you\n"
    server.close()
    with pytest.raises(Unreachable, match="m1: "):
        async with machine.tcp("127.0.0.1", 1):
            pass
