"""A Docker host on a machine from an inventory, which has software of its own and outlives the host."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from core.simulator.docker.engine import Engine
from core.simulator.machine.machine import Machine
from core.simulator.programs.docker import engine_of
from core.simulator.world import World
from core.support.errors import Refusal
from tests.simulator.docker.foreign import theirs
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import Lab

SITE = {"name": "site", "image": "nginx:1.29", "probe": {"kind": "tcp", "port": 80}}
MARK, DAEMON = "/etc/gondolier/owner.json", "/etc/docker/daemon.json"
ELSEWHERE = '{"data-root": "/srv/docker"}'


@pytest.fixture
async def inventory_lab(
    world: World, keys: Keys, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[InventoryLab]:
    """Bare machines, and home directories from which they are deployed."""
    use_fake_artifacts(monkeypatch, tmp_path)
    inventory = InventoryLab(world, keys, tmp_path)
    yield inventory
    inventory.close()


async def test_a_machine_with_a_nonroot_login_is_planned_deployed_and_released(inventory_lab: InventoryLab) -> None:
    (machine,) = await inventory_lab.machines("box")
    machine.files.mkdir("/home/debian")
    document = json.loads(inventory_lab.document([machine], user="debian"))
    document["components"] = [{"kind": "DockerStandaloneHost", "name": "box", "applications": [SITE]}]
    home = inventory_lab.home("ada")
    await home.backend.documents.apply(json.dumps(document), "site.yaml")
    planned = await home.plan()
    assert not any(step["trouble"] for step in planned)
    outcome = await home.deploy()
    assert outcome.good, "\n".join([*home.report.texts, outcome.message])
    assert await home.plan() == []
    engine = engine_of(machine)
    payroll = await theirs(engine, "payroll")
    assert (await home.backend.foreground.destroy("site", home.report)).good
    assert list(engine.containers) == [payroll]
    assert engine.containers[payroll].running


async def deployed(inventory_lab: InventoryLab, machine: Machine) -> Lab:
    home = inventory_lab.home("ada", "dock")
    outcome = await home.deploy(inventory_lab.docker_host(machine))
    assert outcome.good, "\n".join([*home.report.texts, outcome.message])
    return home


async def test_destroy_needs_no_client_and_leaves_the_machines_own_daemons(inventory_lab: InventoryLab) -> None:
    (machine,) = await inventory_lab.machines("box")
    for package in ("containerd", "haproxy"):
        await machine.packages.install(package)
    home = await deployed(inventory_lab, machine)
    assert not machine.files.exists("/usr/bin/docker")
    assert (await home.backend.foreground.destroy("dock", home.report)).good
    assert not engine_of(machine).containers
    assert "gondolier" not in engine_of(machine).networks.all
    assert not machine.files.exists(MARK)
    assert all(machine.units.is_active(unit) for unit in ("containerd", "haproxy", "docker"))
    assert machine.files.exists("/etc/haproxy/haproxy.cfg")


async def test_destroy_fails_while_a_container_is_left(
    inventory_lab: InventoryLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    (machine,) = await inventory_lab.machines("box")
    home = await deployed(inventory_lab, machine)

    async def failure() -> str:
        outcome = await home.backend.foreground.destroy("dock", home.report)
        assert not outcome.good
        assert machine.files.exists(MARK)
        return "\n".join([*home.report.texts, outcome.message])

    with monkeypatch.context() as patches:
        patches.setattr(Engine, "remove", AsyncMock())
        assert "Docker has not removed the containers site" in await failure()
    await machine.units.stop("docker")
    machine.files.write(DAEMON, "{")
    assert "its containers cannot be removed, because Docker does not start" in await failure()
    machine.files.write(DAEMON, "{}")
    await machine.units.stop("docker")
    assert (await home.backend.foreground.destroy("dock", home.report)).good
    assert not engine_of(machine).containers


async def test_dockers_own_engine_is_used_unless_its_data_is_elsewhere(inventory_lab: InventoryLab) -> None:
    (machine,) = await inventory_lab.machines("box")
    await machine.packages.install("docker-ce")
    machine.files.write(DAEMON, ELSEWHERE)
    home = inventory_lab.home("ada", "dock")
    await home.backend.documents.apply(inventory_lab.docker_host(machine), "dock.yaml")
    for command in (home.plan, home.deploy):
        with pytest.raises(Refusal, match=r"five: /etc/docker/daemon.json sets data-root"):
            await command()
    assert (machine.files.text(DAEMON), machine.files.exists(MARK)) == (ELSEWHERE, False)

    machine.files.remove(DAEMON)
    assert "docker.io" not in json.dumps(await home.plan())
    assert (await home.deploy()).good
    assert {"docker-ce", "docker.io"} & machine.packages.installed.keys() == {"docker-ce"}
    assert await home.plan() == []

    machine.files.write(DAEMON, ELSEWHERE)
    assert "sets data-root" in json.dumps(await home.plan())
    assert not (await home.deploy()).good
    assert machine.files.text(DAEMON) == ELSEWHERE
    assert (await home.backend.foreground.destroy("dock", home.report)).good


async def test_a_node_is_refused_on_a_machine_with_dockers_own_engine(inventory_lab: InventoryLab) -> None:
    machines = await inventory_lab.machines("kube-1", "kube-2", "gateway-1")
    await machines[1].packages.install("docker-ce")
    home = inventory_lab.home("ada")
    await home.backend.documents.apply(inventory_lab.document(machines), "site.yaml")
    with pytest.raises(Refusal, match="two: it has docker-ce, which cannot be used beside a node's container runtime"):
        await home.plan()


def set_debian_release(machine: Machine, version: str) -> None:
    machine.files.write("/etc/os-release", f'ID=debian\nVERSION_ID="{version}"\n')


async def test_an_unlisted_release_is_refused_only_for_a_new_machine(inventory_lab: InventoryLab) -> None:
    (machine,) = await inventory_lab.machines("box")
    home, document = await deployed(inventory_lab, machine), inventory_lab.docker_host(machine)
    set_debian_release(machine, "11")
    assert await home.plan() == []
    assert (await home.deploy(document.replace("nginx:1.29", "nginx:1.28"))).good
    assert (await home.backend.foreground.destroy("dock", home.report)).good
    await home.backend.documents.apply(document, "dock.yaml")
    with pytest.raises(Refusal, match=r"five: Debian 11 is not supported \(use one of Debian 12, Debian 13, Ubuntu"):
        await home.plan()
