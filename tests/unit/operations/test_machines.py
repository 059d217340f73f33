"""SSH command lines and the journals of systemd units."""

from __future__ import annotations

import shlex
from collections.abc import AsyncGenerator
from dataclasses import replace
from pathlib import Path

import pytest

from core.api.logs import LogSource
from core.api.objects import ClusterRef
from core.backend.machines.ssh_command import ssh_command
from core.backend.machines.unit_logs import record, unit_log
from core.machines.ssh.access import Access
from core.support.errors import Refusal, Trouble, Unreachable

ALPHA = ClusterRef("lab", "alpha")
SOURCE = LogSource(ALPHA, "", "kube-2", "kubelet")


def _access(name: str, address: str, port: int = 22, jump: Access | None = None) -> Access:
    return Access(name, address, port, "root", f"ssh-ed25519 KEY-{name}", Path("/keys/login"), jump)


def test_a_session_trusts_only_the_pinned_key(tmp_path: Path) -> None:
    words = ssh_command(_access("kube-2", "10.0.0.2", 2222), tmp_path / "ssh" / "known")
    assert words[-1] == "root@10.0.0.2"
    assert words[words.index("-p") + 1] == "2222"
    assert "StrictHostKeyChecking=yes" in words
    assert f'UserKnownHostsFile="{tmp_path}/ssh/known"' in words
    assert 'IdentityFile="/keys/login"' in words
    assert (tmp_path / "ssh" / "known").read_text() == "[10.0.0.2]:2222 ssh-ed25519 KEY-kube-2\n"


def test_a_session_uses_the_agent_if_the_login_does(tmp_path: Path) -> None:
    words = ssh_command(replace(_access("kube-2", "10.0.0.2"), login_key=None, agent=True), tmp_path / "known")
    assert "IdentitiesOnly=no" in words
    assert not [word for word in words if word.startswith("IdentityFile")]


def test_a_session_uses_the_ssh_configuration_if_the_login_does(tmp_path: Path) -> None:
    access = replace(_access("kube-2", "10.0.0.2", 2222), login_key=None, ssh_config="web-1")
    words = ssh_command(access, tmp_path / "known")
    assert words[-1] == "root@web-1"
    assert "none" not in words
    assert (tmp_path / "known").read_text() == "[10.0.0.2]:2222 ssh-ed25519 KEY-kube-2\n"
    assert "-F" in ssh_command(_access("kube-2", "10.0.0.2"), tmp_path / "known")


def _proxy(words: list[str]) -> list[str]:
    option = next(word for word in words if word.startswith("ProxyCommand="))
    return shlex.split(option.removeprefix("ProxyCommand="))


def test_every_jump_host_has_its_pinned_key(tmp_path: Path) -> None:
    entry = _access("entry", "1.1.1.1")
    middle = _access("middle", "10.0.0.1", jump=entry)
    words = ssh_command(_access("kube-2", "10.0.0.2", jump=middle), tmp_path / "known")
    through = _proxy(words)
    assert through[-4:] == ["-W", "%h:%p", "--", "root@10.0.0.1"]
    further = _proxy(through)
    # ssh takes one "%" away before it hands the command on.
    assert further[-4:] == ["-W", "%%h:%%p", "--", "root@1.1.1.1"]
    assert (tmp_path / "known").read_text().splitlines() == [
        "10.0.0.2 ssh-ed25519 KEY-kube-2",
        "10.0.0.1 ssh-ed25519 KEY-middle",
        "1.1.1.1 ssh-ed25519 KEY-entry",
    ]


def test_journal_lines_are_split_into_time_and_text() -> None:
    parsed = record(SOURCE, "1700000000.123456 kube-2 kubelet[71]: I1114 ready: yes")
    assert (parsed.time, parsed.text) == (1_700_000_000_123_456_000, "I1114 ready: yes")
    assert record(SOURCE, "-- No entries --").text == "-- No entries --"


class _Machine:
    """Streams lines, and optionally fails afterwards."""

    name = "kube-2"

    def __init__(self, *lines: str, trouble: Trouble | None = None) -> None:
        self.lines = lines
        self.trouble = trouble
        self.commands: list[str] = []

    async def stream(self, command: str) -> AsyncGenerator[str, None]:
        self.commands.append(command)
        for line in self.lines:
            yield line
        if self.trouble is not None:
            raise self.trouble


async def test_a_journal_ends_if_it_is_not_followed() -> None:
    machine = _Machine("1.5 h etcd[1]: one", "2.5 h etcd[1]: two")
    log = unit_log(machine, ALPHA, "etcd", tail=10, follow=False)
    records = [entry async for batch in log for entry in batch]
    assert [entry.text for entry in records] == ["one", "two"]
    assert "--follow" not in machine.commands[0]
    assert "--unit=etcd --lines=10" in machine.commands[0]


async def test_a_journal_is_read_from_a_given_time() -> None:
    machine = _Machine("1.5 h etcd[1]: one")
    log = unit_log(machine, ALPHA, "etcd", tail=None, since=1_700_000_000.4, follow=False)
    assert len([entry async for batch in log for entry in batch]) == 1
    assert "--unit=etcd --since=@1700000000 --lines=all" in machine.commands[0]


class _Flaky(_Machine):
    """Disconnects after its first lines, then returns the journal from the requested second."""

    async def stream(self, command: str) -> AsyncGenerator[str, None]:
        self.commands.append(command)
        if len(self.commands) == 1:
            for line in self.lines[:3]:
                yield line
        if len(self.commands) < 4:
            raise Unreachable("the connection was lost")
        for line in self.lines[1:]:
            yield line


async def test_a_lost_connection_neither_loses_nor_repeats_lines(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.backend.machines.unit_logs._FIRST_PAUSE", 0.0)
    machine = _Flaky(
        "1.9 h etcd[1]: old", "2.1 h etcd[1]: twin", "2.1 h etcd[1]: twin", "2.1 h etcd[1]: twin", "3.0 h etcd[1]: new"
    )
    log = unit_log(machine, ALPHA, "etcd", tail=10, follow=True)
    records = [entry async for batch in log for entry in batch]
    assert [entry.text for entry in records if entry.kind == "line"] == ["old", "twin", "twin", "twin", "new"]
    events = [(entry.kind, entry.text) for entry in records if entry.kind != "line"]
    assert events == [("lost", "the connection was lost"), ("back", "after 1 s")], "each is reported only once"
    assert "--since=@2 --lines=all" in machine.commands[1]


async def test_lines_are_returned_before_the_error() -> None:
    machine = _Machine("1.5 h etcd[1]: one", trouble=Trouble("the connection was lost"))
    log = unit_log(machine, ALPHA, "etcd", tail=10, follow=True)
    assert [entry.text for entry in await anext(log)] == ["one"]
    with pytest.raises(Trouble, match="lost"):
        await anext(log)


async def test_an_invalid_unit_name_is_refused() -> None:
    with pytest.raises(Refusal, match="not a valid unit name"):
        await anext(unit_log(_Machine(), ALPHA, "etcd; rm", tail=1, follow=False))
