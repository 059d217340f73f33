"""The only machine of an inventory is lost, and its backup is restored onto one with another address.

The tests build on each other: each loses the machine that the previous one has restored.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
from asyncio.subprocess import PIPE, STDOUT
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import pytest_asyncio

from core.simulator.world import World
from tests.consent import accepting_async
from tests.simulator.applications.documents import application, pod
from tests.simulator.deployments.inventory_site import Site
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.volumes.container_shell import in_container, in_pod

pytestmark = pytest.mark.asyncio(loop_scope="module")

DATA = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}
LOSSES = ("--accept-loss", "alpha", "--accept-loss", "alpha/default/ledger", "--accept-loss", "box/ledger")
WITH_STAND_INS = """
import pathlib, sys, pytest
from core.cli.main import main
from tests.simulator.inventory_lab import use_fake_artifacts
use_fake_artifacts(pytest.MonkeyPatch(), pathlib.Path(sys.argv.pop(1)))
main()
"""


class Rented(Site):
    """A protected cluster of one machine and a Docker host, whose applications have data and secrets."""

    def __init__(self, inventory_lab: InventoryLab, keys: Keys, folder: Path) -> None:
        super().__init__(inventory_lab, keys, folder)
        self.key, self.backup, self.file = folder / "api.key", folder / "site.backup", folder / "site.yaml"
        self._count = 0

    async def rent(self, name: str, node: str) -> str:
        """Put a new machine into the document's file under this name; returns its address."""
        self._count += 1
        machine = await self.add(f"rented-{self._count}", node)
        self.hosts[name] = self.hosts.pop(f"rented-{self._count}")
        self.file.write_text(self.document())
        return machine.address

    async def lose(self, name: str) -> str:
        machine, _ = self.hosts.pop(name)
        await self.inventory_lab.world.power_off(machine, orderly=False)
        return machine.address

    def document(self) -> str:
        secrets = {"API_KEY": {"kind": "secret", "file": str(self.key)}, "TOKEN": {"kind": "secret", "env": "TOKEN"}}
        main = application("main", volumes=DATA, env=secrets, ports=[{"port": 80, "scope": "public"}])
        alone = {"control_plane": {"count": 1}, "workers": {"count": 0}, "gateways": {"count": 0}}
        cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "network": "flannel"} | alone
        box = {"kind": "DockerStandaloneHost", "name": "box", "applications": [application("store", volumes=DATA)]}
        machines = [
            self.inventory_lab.entry(machine, name)
            | {"host_key": keys.host_public, "roles": ["docker-host" if name == "dock" else "control-plane"]}
            for name, (machine, keys) in self.hosts.items()
        ]
        provider = {"kind": "inventory", "machines": machines}
        components = [cluster, pod("db", main), box]
        return json.dumps({"environment": "site", "protected": True, "provider": provider, "components": components})

    async def run(self, home: str, *words: str | Path, code: int = 0, answer: str = "") -> str:
        environ = {"GONDOLIER_HOME": str(self.inventory_lab.folder / home), "GONDOLIER_PASSPHRASE": "open sesame"}
        command = [sys.executable, "-c", WITH_STAND_INS, self.inventory_lab.folder, *words]
        process = await asyncio.create_subprocess_exec(
            *command, env=os.environ | environ, stdin=PIPE, stdout=PIPE, stderr=STDOUT
        )
        output = (await process.communicate(f"{answer}\n".encode()))[0].decode()
        assert process.returncode == code, output
        return output

    async def assert_back(self, home: str) -> None:
        """The data and the secrets are there, and a deployment has nothing to do."""
        lab = self.inventory_lab.home(home)
        assert (await in_pod(lab, "id=db", "cat /data/rows; echo $API_KEY $TOKEN")).split() == ["1", "key", "token"]
        assert (await in_container(lab, "store", "cat /data/rows")).strip() == "2"
        assert await lab.plan() == []
        assert not await lab.backend.documents.drafts("site")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def site(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> AsyncIterator[Rented]:
    folder = tmp_path_factory.mktemp("rented")
    world = await World.open(folder / "world")
    with pytest.MonkeyPatch.context() as monkeypatch:
        use_fake_artifacts(monkeypatch, folder)
        monkeypatch.setenv("TOKEN", "token")
        site = Rented(InventoryLab(world, keys, folder), keys, folder)
        site.key.write_text("key\n")
        await site.rent("one", "kube-1")
        await site.rent("dock", "docker-1")
        await site.run("ada", "up", site.file, "--yes")
        await in_pod(site.lab, "id=db", "echo 1 > /data/rows")
        await in_container(site.lab, "store", "echo 2 > /data/rows")
        yield site
        site.inventory_lab.close()
    await world.close()


async def test_a_backup_says_what_it_lacks(site: Rented) -> None:
    output = await site.run("ada", "backup", "site", site.backup, "--volumes")
    assert "also needs" in output
    assert json.loads(site.document())["provider"]["machines"][0]["key_file"] in output
    assert "api.key" not in output
    assert "TOKEN" not in output
    site.key.rename(site.key.with_suffix(".away"))
    output = await site.run("ada", "backup", "site", site.backup.with_stem("without"))
    site.key.with_suffix(".away").rename(site.key)
    assert f"{site.key}, which cannot be read here" in output


async def test_a_dead_machine_is_refused_with_the_way_out(site: Rented) -> None:
    address = await site.lose("one")
    for home in ("ada", "empty"):
        output = await site.run(home, "restore", site.backup, "--yes", *LOSSES, code=4)
        assert f"kube-1 at {address} does not answer" in output
        assert f"gondolier restore {site.backup} --document" in output
    output = await site.run("empty", "restore", site.backup, "--yes", "--document", site.file, *LOSSES, code=4)
    assert "does not answer" in output
    state = await site.inventory_lab.home("empty").backend.documents.state("site")
    assert (state.deployed, state.draft) == (None, site.file.read_text())


async def test_a_draft_serves_in_the_old_home(site: Rented) -> None:
    address = await site.rent("two", "kube-1")
    assert "--document" in await site.run("ada", "up", site.file, "--yes", code=4)
    output = await site.run("ada", "restore", site.backup, *LOSSES, answer="site")
    assert output.index("the document has replaced kube-1") < output.index("Type the environment's name")
    assert output.rstrip().splitlines()[-1].startswith(f"  db/main: {address}:")
    await site.assert_back("ada")


async def test_an_empty_home_needs_only_the_file_and_the_new_machines(site: Rented) -> None:
    identity = site.lab.backend.records.record("site").id
    for name, node in (("two", "kube-1"), ("dock", "docker-1")):
        await site.lose(name)
        await site.rent(name, node)
    site.key.unlink()
    del os.environ["TOKEN"]
    output = await accepting_async(site.run, "new", "restore", site.backup, "--document", site.file, "--yes")
    assert f"{site.key} is missing here" in output
    assert "the variable TOKEN is missing here" in output
    await site.assert_back("new")
    assert site.inventory_lab.home("new").backend.records.record("site").id == identity
    assert "cannot be read" not in await site.run("new", "backup", "site", site.backup.with_stem("again"))


async def test_the_copy_of_a_secret_ends_when_its_original_is_back(site: Rented) -> None:
    site.key.write_text("key\n")
    await site.run("new", "deploy", "site")
    site.key.unlink()
    assert "api.key cannot be read" in await site.run("new", "deploy", "site", code=4)
    site.key.write_text("key\n")


async def test_the_document_of_another_environment_is_refused(site: Rented) -> None:
    (other := site.file.with_stem("other")).write_text(site.document().replace('"site"', '"shop"'))
    output = await site.run("new", "restore", site.backup, "--document", other, "--yes", code=4)
    assert "the document declares shop, but the backup is of site" in output
    assert "shop" not in await site.run("new", "environments")
