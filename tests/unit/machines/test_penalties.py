"""A refused key is reported as such, and retried so rarely that sshd does not block our address."""

from __future__ import annotations

import asyncio
import dataclasses
from collections.abc import AsyncIterator

import pytest

from core.machines.ssh import connection
from core.machines.ssh.access import Access
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import ConnectionRejected, LoginRefused
from tests.unit.machines.penalties import PACE, Penalties
from tests.unit.machines.sshd import Sshd


@pytest.fixture
async def penalties(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Penalties]:
    """A connection to an sshd without authorized keys, with pauses in the same time scale."""
    (sshd.folder / "authorized_keys").rename(sshd.folder / "later")
    for name in ("REFUSAL_PAUSE", "_FIRST_PAUSE", "_MAX_PAUSE"):
        monkeypatch.setattr(connection, name, getattr(connection, name) / PACE)
    proxy = Penalties(sshd)
    await proxy.start()
    yield proxy
    if proxy.server:
        proxy.server.close()


def _access(penalties: Penalties) -> Access:
    return dataclasses.replace(penalties.sshd.access(), port=penalties.port)


async def test_waiting_for_a_late_key_causes_no_penalty(penalties: Penalties) -> None:
    machine = Connection(_access(penalties))
    waiting = asyncio.create_task(machine.wait(60))
    finished, _ = await asyncio.wait([waiting], timeout=4)
    assert not finished
    (penalties.sshd.folder / "later").rename(penalties.sshd.folder / "authorized_keys")
    await waiting
    assert (await machine.run("echo in")).stdout == "in\n"
    assert penalties.dropped == 0
    await machine.close()


async def test_a_refused_key_stays_the_reported_error_while_the_address_is_blocked(
    penalties: Penalties, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = Connection(_access(penalties))
    with pytest.raises(LoginRefused, match="does not accept the login key"):
        await machine.run("true")
    for _ in range(20):
        penalties.penalise()
    monkeypatch.setattr(connection, "REFUSAL_PAUSE", 0.0)
    with pytest.raises(LoginRefused, match="does not accept the login key"):
        await machine.run("true")
    assert penalties.dropped == 1


async def test_a_penalised_address_is_reported(penalties: Penalties) -> None:
    for _ in range(20):
        penalties.penalise()
    with pytest.raises(ConnectionRejected, match=r"closes connections before the login: .*wait a minute"):
        await Connection(_access(penalties)).run("true")
