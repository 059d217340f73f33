"""Host entries of ~/.ssh/config that a document uses."""

from __future__ import annotations

import asyncio
import getpass
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import psutil
import pytest

from core.backend.machines.ssh_command import ssh_command
from core.environment.access.logins import declared_access
from core.machines.ssh.config import SshHost, host_entry, resolve_login
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import LoginRefused, WrongHostKey
from core.model.schema.providers import InventoryMachine
from core.support.errors import Refusal, Unreachable
from tests.unit.machines.agent import Agent
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd

Configure = Callable[[str], None]


@pytest.fixture
def configure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Configure:
    """Writes ~/.ssh/config in a temporary home."""
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".ssh").mkdir(mode=0o700)

    def write(text: str) -> None:
        (tmp_path / ".ssh/config").write_text(text, encoding="utf-8")

    return write


def _machine(sshd: Sshd, **fields: object) -> InventoryMachine:
    pinned = (sshd.folder / "host.pub").read_text(encoding="utf-8")
    return InventoryMachine.model_validate({"address": "web-1", "ssh_config": True, "host_key": pinned, **fields})


def _host(sshd: Sshd, name: str = "web-1", extra: str = "") -> str:
    lines = f"HostName 127.0.0.1\nPort {sshd.port}\nUser {getpass.getuser()}\nIdentityFile {sshd.folder}/login\n{extra}"
    return f"Host {name}\n{lines}\n"


async def _declared_access(machine: InventoryMachine) -> str:
    """The port that we are at, as the machine says it."""
    connection = Connection(declared_access("m1", machine))
    try:
        return (await connection.run("echo $SSH_CONNECTION")).stdout.split()[-1]
    finally:
        await connection.close()


async def test_an_entry_provides_address_user_and_key(sshd: Sshd, configure: Configure) -> None:
    configure(_host(sshd))
    assert await _declared_access(_machine(sshd)) == str(sshd.port)


async def test_the_document_takes_precedence_over_the_entry(sshd: Sshd, configure: Configure) -> None:
    configure("Host web-*\nHostName %h.example.org\nPort 2222\nUser ada\nIdentityFile /nowhere\n")
    assert resolve_login(_machine(sshd)) == SshHost("web-1.example.org", 2222, "ada")
    assert resolve_login(_machine(sshd, port=22, user="root")) == SshHost("web-1.example.org", 22, "root")
    configure(f"Host web-1\nHostName 127.0.0.1\nPort 1\nUser ada\nIdentityFile {sshd.folder}/host\n")
    fields = {"port": sshd.port, "user": getpass.getuser(), "key_file": f"{sshd.folder}/login"}
    assert await _declared_access(_machine(sshd, **fields)) == str(sshd.port)


async def test_a_machine_is_reached_over_the_jumps_of_its_entry(new_sshd: SshdMaker, configure: Configure) -> None:
    jump, inner = new_sshd(), new_sshd()
    configure(_host(inner, extra="ProxyJump entry") + _host(jump, "entry"))
    with pytest.raises(LoginRefused, match=r"cannot connect as configured in ~/.ssh/config: .*`ssh web-1` works"):
        await _declared_access(_machine(inner))
    known_hosts_line = f"[127.0.0.1]:{jump.port} {(jump.folder / 'host.pub').read_text(encoding='utf-8')}"
    Path("~/.ssh/known_hosts").expanduser().write_text(known_hosts_line, encoding="utf-8")
    assert await _declared_access(_machine(inner)) == str(inner.port)
    assert "Accepted publickey" in (jump.folder / "sshd.log").read_text(encoding="utf-8")


async def test_the_host_key_stays_pinned(new_sshd: SshdMaker, configure: Configure) -> None:
    sshd, other = new_sshd(), new_sshd()
    configure(_host(sshd, extra="StrictHostKeyChecking no\nUserKnownHostsFile /dev/null"))
    with pytest.raises(WrongHostKey):
        await _declared_access(_machine(other))


async def test_the_agent_logs_in_where_the_entry_has_no_key(sshd: Sshd, agent: Agent, configure: Configure) -> None:
    configure(f"Host web-1\nHostName 127.0.0.1\nPort {sshd.port}\nUser {getpass.getuser()}\n")
    with pytest.raises(LoginRefused, match=r"does not accept any key from ~/.ssh/config or the SSH agent"):
        await _declared_access(_machine(sshd))
    agent.add(sshd.folder / "login")
    assert await _declared_access(_machine(sshd)) == str(sshd.port)


@pytest.mark.parametrize("wrong", ["Port many", "Hots web-1", "ProxyJump"])
async def test_an_invalid_entry_is_reported(sshd: Sshd, configure: Configure, wrong: str) -> None:
    configure(f"Host web-1\n{wrong}\nHostName 127.0.0.1\n")
    with pytest.raises(Refusal, match=r"its entry in ~/.ssh/config is not valid: ") as caught:
        await _declared_access(_machine(sshd))
    assert "line 2" in str(caught.value)


@pytest.mark.parametrize(
    ("host", "user"), [("-oProxyCommand=true", None), ("fe80::1%$(true)", None), ("web", "$(true)"), ("web", "-v")]
)
def test_no_name_becomes_an_option_or_a_command(
    configure: Configure, tmp_path: Path, host: str, user: str | None
) -> None:
    configure(f'Match exec "echo %h %r >> {tmp_path}/asked"\n')
    with pytest.raises(Refusal, match="cannot be given to ssh"):
        host_entry(host, None, user)
    host_entry("web", None, "ada@corp")
    assert (tmp_path / "asked").read_text(encoding="utf-8") == "web ada@corp\n"


async def test_ssh_is_asked_once_for_a_document_and_once_for_each_login(
    sshd: Sshd, configure: Configure, tmp_path: Path
) -> None:
    configure(f'Match exec "echo >> {tmp_path}/asked"\n{_host(sshd)}')
    for _ in range(20):
        declared_access("m1", _machine(sshd))
    await _declared_access(_machine(sshd))
    assert (tmp_path / "asked").read_text(encoding="utf-8") == "\n\n"


async def test_a_machine_behind_a_jump_host_may_be_off(new_sshd: SshdMaker, configure: Configure) -> None:
    jump, inner = new_sshd(), new_sshd()
    configure(_host(inner, extra="ProxyJump entry") + _host(jump, "entry", "StrictHostKeyChecking accept-new"))
    connection = Connection(declared_access("m1", _machine(inner)))
    inner.stop()
    with pytest.raises(Unreachable, match="Connection refused"):
        await connection.run("true")
    assert connection.signs.count == 0
    inner.start()
    await connection.run("true")
    (proxy,) = (child for child in psutil.Process().children() if "-W" in child.cmdline())
    await connection.close()
    while proxy.is_running():
        await asyncio.sleep(0.01)


async def test_a_proxy_that_is_missing_is_named(sshd: Sshd, configure: Configure) -> None:
    configure(_host(sshd, extra="ProxyCommand no-such-proxy %h"))
    with pytest.raises(LoginRefused, match="no-such-proxy: not found"):
        await _declared_access(_machine(sshd))


def test_ssh_uses_the_same_entry(new_sshd: SshdMaker, configure: Configure, tmp_path: Path) -> None:
    jump, inner = new_sshd(), new_sshd()
    known_hosts_line = f"[127.0.0.1]:{jump.port} {(jump.folder / 'host.pub').read_text(encoding='utf-8')}"
    (tmp_path / ".ssh/known_hosts").write_text(known_hosts_line, encoding="utf-8")
    # ssh(1) takes its user's home from the passwd file, not from HOME.
    own_file = f"UserKnownHostsFile {tmp_path}/.ssh/known_hosts"
    configure(_host(inner, extra="ProxyJump entry\nHostKeyAlias shop") + _host(jump, "entry", own_file))
    command = ssh_command(declared_access("m1", _machine(inner)), tmp_path / "known")
    completed = subprocess.run(
        [*command, "echo $SSH_CONNECTION"], capture_output=True, text=True, timeout=30, check=False
    )
    assert completed.stdout.split()[-1:] == [str(inner.port)], completed.stderr


@pytest.mark.parametrize("name", ["Application Support", """50% of "Ada's" \\ home"""])
def test_ssh_finds_its_files_in_a_home_with_any_name(new_sshd: SshdMaker, tmp_path: Path, name: str) -> None:
    (home := tmp_path / name).mkdir()
    access = None
    for sshd in (new_sshd(), new_sshd(), new_sshd()):
        key = Path(shutil.copy(sshd.folder / "login", home / str(sshd.port)))
        access = replace(sshd.access(jump=access), login_key=key)
    assert access is not None
    command = [*ssh_command(access, home / "known"), "echo $SSH_CONNECTION"]
    completed = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert completed.stdout.split()[-1:] == [str(access.port)], completed.stderr
