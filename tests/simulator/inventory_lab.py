"""Simulated machines in an inventory, to which any home can deploy."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path

import pytest

from core.cluster.daemons.gateway import STATUS
from core.environment import context
from core.providers.simulated.artifacts import FakeArtifacts
from core.simulator.addresses import SSH_PORT
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.store.store import Store
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab

NAMES = ("one", "two", "three", "four")
"""The names of the machines in the inventory."""


class InventoryLab:
    """Bare machines, and homes that deploy environment `site` with cluster alpha to the first ones."""

    def __init__(self, world: World, keys: Keys, folder: Path) -> None:
        self.world = world
        self.folder = folder
        self._keys = keys
        self._stores: list[Store] = []

    async def machines(self, *names: str) -> list[Machine]:
        """Create machines. Simulated kubelets need the names of their nodes as hostnames."""
        return [await self.world.create(self._keys.spec(name)) for name in names]

    def home(self, name: str, environment: str = "site") -> Lab:
        """A user's home; always the same one for a name."""
        self._stores.append(Store(self.folder / name))
        return Lab(self.folder / name, self._stores[-1], environment)

    def document(self, machines: Sequence[Machine], workers: int = 1, environment: str = "site", **more: object) -> str:
        """The environment's document; `more` are further fields of each machine."""
        entries = [self.entry(machine, name) | more for machine, name in zip(machines, NAMES, strict=False)]
        sizes = {"workers": {"count": workers, "max": 4}, "gateways": {"count": 1, "max": 1}}
        cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "network": "flannel"} | sizes
        provider = {"kind": "inventory", "machines": entries}
        return json.dumps({"environment": environment, "provider": provider, "components": [cluster]})

    def docker_host(self, machine: Machine) -> str:
        """The document of environment `dock`, with Docker host `box` on a machine."""
        site = {"name": "site", "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public"}]}
        host = {"kind": "DockerStandaloneHost", "name": "box", "applications": [site]}
        provider = {"kind": "inventory", "machines": [self.entry(machine, "five")]}
        return json.dumps({"environment": "dock", "provider": provider, "components": [host]})

    def entry(self, machine: Machine, name: str) -> dict[str, object]:
        """A machine's entry in the inventory."""
        access = self._keys.access(machine)
        return {
            "name": name,
            "address": machine.address,
            "port": SSH_PORT,
            "host_key": access.host_key,
            "key_file": str(access.login_key),
        }

    def close(self) -> None:
        """Close the homes."""
        for store in self._stores:
            store.close()


def seen(machines: Sequence[Machine]) -> list[dict[str, object]]:
    """All files of the machines with their digests and times, and the start time of each unit.

    A gateway's status is left out: its agent writes it every ten seconds, whatever anybody does.
    """
    return [
        {
            path: (entry.kind, entry.mode, entry.changed, entry.sha256)
            for path, entry in machine.files.tree("/")
            if path != STATUS
        }
        | {"units": machine.units.dump()}
        for machine in machines
    ]


def use_fake_artifacts(monkeypatch: pytest.MonkeyPatch, folder: Path) -> None:
    """Install simulated programs on machines of an inventory, so that nothing is downloaded."""
    monkeypatch.setattr(context, "open_artifacts", lambda *_: FakeArtifacts(folder / "stand-ins"))
