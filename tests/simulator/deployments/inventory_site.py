"""An environment on an inventory whose machines are exchanged, and its fixture for all tests of a file."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import pytest_asyncio

from core.simulator.machine.machine import Machine
from core.simulator.world import World
from tests.simulator.applications.documents import application, pod
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab, is_ready
from tests.simulator.volumes.container_shell import in_pod

LEDGER = pod("db", application("main", volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}))


class Site:
    """An environment whose inventory changes: `hosts` are its machines by name in the document."""

    def __init__(self, inventory_lab: InventoryLab, keys: Keys, folder: Path) -> None:
        self.inventory_lab = inventory_lab
        self.hosts: dict[str, tuple[Machine, Keys]] = {}
        self.workers: dict[str, Any] = {"count": 1, "max": 4}
        self.lab: Lab = inventory_lab.home("ada")
        self._keys, self._folder = keys, folder

    async def add(self, name: str, node: str) -> Machine:
        """A new machine in the inventory, with the hostname of the node that it will be."""
        folder = self._folder / name
        folder.mkdir()
        own = Keys.make(folder)
        keys = replace(self._keys, host=own.host, host_public=own.host_public)
        machine = await self.inventory_lab.world.create(keys.spec(node, environment=name))
        self.hosts[name] = machine, keys
        return machine

    def document(self) -> str:
        document = json.loads(self.inventory_lab.document([machine for machine, _ in self.hosts.values()][:4]))
        document["provider"]["machines"] = [
            self.inventory_lab.entry(machine, name) | {"host_key": keys.host_public}
            for name, (machine, keys) in self.hosts.items()
        ]
        document["components"][0]["workers"] = self.workers
        document["components"].append(LEDGER)
        return json.dumps(document)

    async def deploy(self, *accepted: str) -> None:
        """Deploy the inventory as it is now; afterwards everything is well, and nothing is left to do."""
        outcome = await self.lab.deploy(self.document(), *accepted)
        assert outcome.good, "\n".join([*self.lab.report.texts, outcome.message])
        await self.check()

    async def check(self) -> None:
        alpha = await self.lab.until(is_ready)
        assert len(alpha.nodes) == 2 + self.workers["count"]
        members = [member.name for member in alpha.etcd.members]
        assert len(members) == len({node.name for node in alpha.nodes} & {*members}) == 3
        assert await self.lab.plan() == []

    async def address(self, node: str) -> str:
        return (await self.lab.machines())[node]

    async def rows(self) -> str:
        """What the pod reads in its claim."""
        return await in_pod(self.lab, "id=db", "cat /data/rows")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def site(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> AsyncIterator[Site]:
    folder = tmp_path_factory.mktemp("exchanged")
    world = await World.open(folder / "world")
    with pytest.MonkeyPatch.context() as monkeypatch:
        use_fake_artifacts(monkeypatch, folder)
        inventory_lab = InventoryLab(world, keys, folder)
        site = Site(inventory_lab, keys, folder)
        for name, node in (("one", "kube-1"), ("two", "kube-2"), ("three", "gateway-1")):
            await site.add(name, node)
        await site.deploy()
        yield site
        inventory_lab.close()
    await world.close()


def is_retired(machine: Machine) -> bool:
    """Whether nothing of the cluster is left on a machine."""
    return not machine.files.exists("/etc/gondolier/owner.json") and not machine.units.is_active("kubelet")
