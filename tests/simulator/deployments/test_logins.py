"""A cluster on machines with different logins: SSH agent, passphrase, and ~/.ssh/config with a jump host."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import asyncssh
import pytest

from core.simulator.addresses import SSH_PORT
from core.simulator.world import World
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.unit.machines.agent import Agent

PASSPHRASE = "correct horse"

pytestmark = pytest.mark.filterwarnings("ignore:Warning. bcrypt.kdf")


@pytest.fixture
async def inventory_lab(tmp_path: Path, keys: Keys, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[InventoryLab]:
    """Existing machines, and homes that can deploy to them."""
    world = await World.open(tmp_path / "world")
    use_fake_artifacts(monkeypatch, tmp_path)
    inventory_lab = InventoryLab(world, keys, tmp_path)
    yield inventory_lab
    inventory_lab.close()
    await world.close()


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Agent]:
    """The SSH agent of the deploying user."""
    ssh_agent = Agent(tmp_path / "agent.sock")
    ssh_agent.start()
    monkeypatch.setenv("SSH_AUTH_SOCK", str(ssh_agent.socket))
    yield ssh_agent
    ssh_agent.stop()


async def test_a_cluster_is_deployed_with_every_kind_of_login(
    inventory_lab: InventoryLab, keys: Keys, agent: Agent, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    machines = await inventory_lab.machines("kube-1", "kube-2", "gateway-1")
    document = json.loads(inventory_lab.document(machines))
    first, second, third = document["provider"]["machines"]

    agent.add(keys.login)
    first |= {"key_file": None, "agent": True}

    locked = asyncssh.read_private_key(keys.login)
    locked.write_private_key(tmp_path / "locked", passphrase=PASSPHRASE, rounds=1)
    monkeypatch.setenv("PHRASE", PASSPHRASE)
    second |= {"key_file": str(tmp_path / "locked"), "passphrase": {"env": "PHRASE"}}

    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/known_hosts").write_text(
        f"[{first['address']}]:{SSH_PORT} {first['host_key']}\n", encoding="utf-8"
    )
    entry = f"HostName {third['address']}\nPort {SSH_PORT}\nProxyJump root@{first['address']}:{SSH_PORT}"
    configuration = f"Host edge\n{entry}\nHost *\nUser root\nIdentityFile {keys.login}\n"
    (tmp_path / ".ssh/config").write_text(configuration, encoding="utf-8")
    monkeypatch.setenv("HOME", str(tmp_path))
    third |= {"address": "edge", "ssh_config": True, "key_file": None, "port": None}

    lab = inventory_lab.home("ada")
    outcome = await lab.deploy(json.dumps(document))
    assert outcome.good, outcome.message
    assert await lab.machines() == {
        name: machine.address for name, machine in zip(("kube-1", "kube-2", "gateway-1"), machines, strict=True)
    }
    assert await lab.plan() == []
