"""A cluster on machines with different logins: SSH agent, passphrase, and ~/.ssh/config with a jump host."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import asyncssh
import pytest

from core.simulator.addresses import SSH_PORT
from core.simulator.world import World
from tests.simulator.keys import Keys
from tests.simulator.owned import Owned, with_stand_ins
from tests.unit.machines.agent import Agent

PASSPHRASE = "correct horse"

pytestmark = pytest.mark.filterwarnings("ignore:Warning. bcrypt.kdf")


@pytest.fixture
async def owned(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Owned]:
    """Existing machines, and homes that can deploy to them."""
    world = await World.open(tmp_path / "world")
    with_stand_ins(monkeypatch, tmp_path)
    owned = Owned(world, keys, tmp_path)
    yield owned
    owned.close()
    await world.close()


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Agent]:
    """The SSH agent of the deploying user."""
    made = Agent(tmp_path / "agent.sock")
    made.start()
    monkeypatch.setenv("SSH_AUTH_SOCK", str(made.socket))
    yield made
    made.stop()


async def test_a_cluster_is_deployed_with_every_kind_of_login(
    owned: Owned, keys: Keys, agent: Agent, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    machines = await owned.machines("kube-1", "kube-2", "gateway-1")
    document = json.loads(owned.document(machines))
    one, two, three = document["provider"]["machines"]

    agent.add(keys.login)
    one |= {"key_file": None, "agent": True}

    locked = asyncssh.read_private_key(keys.login)
    locked.write_private_key(tmp_path / "locked", passphrase=PASSPHRASE, rounds=1)
    monkeypatch.setenv("PHRASE", PASSPHRASE)
    two |= {"key_file": str(tmp_path / "locked"), "passphrase": {"env": "PHRASE"}}

    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/known_hosts").write_text(f"[{one['address']}]:{SSH_PORT} {one['host_key']}\n", encoding="utf-8")
    entry = f"HostName {three['address']}\nPort {SSH_PORT}\nProxyJump root@{one['address']}:{SSH_PORT}"
    configuration = f"Host edge\n{entry}\nHost *\nUser root\nIdentityFile {keys.login}\n"
    (tmp_path / ".ssh/config").write_text(configuration, encoding="utf-8")
    monkeypatch.setenv("HOME", str(tmp_path))
    three |= {"address": "edge", "ssh_config": True, "key_file": None, "port": None}

    lab = owned.home("ada")
    outcome = await lab.deploy(json.dumps(document))
    assert outcome.good, outcome.message
    assert await lab.machines() == {
        name: machine.address for name, machine in zip(("kube-1", "kube-2", "gateway-1"), machines, strict=True)
    }
    assert await lab.plan() == []
