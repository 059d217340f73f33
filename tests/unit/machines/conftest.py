"""Machines for these tests: real sshds on 127.0.0.1."""

from __future__ import annotations

import os
import shutil
from collections.abc import AsyncIterator, Callable, Iterator
from pathlib import Path

import pytest

from core.machines.ssh.connections import Connections
from tests.unit.machines.agent import Agent
from tests.unit.machines.sshd import SSHD, Sshd
from tests.unit.machines.temporary_user import TemporaryUser

SshdMaker = Callable[..., Sshd]


@pytest.fixture(autouse=True)
def nothing_of_this_box(monkeypatch: pytest.MonkeyPatch) -> None:
    """Disable proxies and the user's SSH agent."""
    monkeypatch.setenv("NO_PROXY", "*")
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)


@pytest.fixture
def new_sshd(tmp_path: Path) -> Iterator[SshdMaker]:
    """Starts sshds with their own keys."""
    if not SSHD.exists() or os.geteuid() != 0:
        pytest.skip("needs root and Debian's openssh-server")
    servers: list[Sshd] = []

    def make(temporary_user: TemporaryUser | None = None, **environment: str) -> Sshd:
        folder = tmp_path / f"sshd{len(servers)}"
        folder.mkdir()
        servers.append(Sshd(folder, environment, temporary_user))
        servers[-1].start()
        return servers[-1]

    yield make
    for sshd in servers:
        sshd.stop()


@pytest.fixture
def sshd(new_sshd: SshdMaker) -> Sshd:
    """A running sshd."""
    return new_sshd()


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Agent]:
    """The SSH agent of the current user."""
    if shutil.which("ssh-agent") is None:
        pytest.skip("needs openssh-client")
    ssh_agent = Agent(tmp_path / "agent.sock")
    ssh_agent.start()
    monkeypatch.setenv("SSH_AUTH_SOCK", str(ssh_agent.socket))
    yield ssh_agent
    ssh_agent.stop()


@pytest.fixture
async def connections(sshd: Sshd) -> AsyncIterator[Connections]:
    """Connections that all lead to that sshd."""
    pool = Connections(sshd.access)
    yield pool
    await pool.close()
