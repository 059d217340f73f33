"""The declared subnets of a Docker host's networks, also for a host that was deployed with others."""

from __future__ import annotations

import json

import pytest

from core.cluster.daemons.docker_engine import DAEMON, daemon_settings
from core.cluster.spec.blueprint import Quirks
from core.model.schema.registry import Registry
from core.support.errors import Refusal
from tests.simulator.docker.box import Box, box
from tests.simulator.docker.foreign import theirs

__all__ = ["box"]

SITE = {"name": "site", "image": "nginx:1.29", "probe": {"kind": "tcp", "port": 80}}


def subnets(box: Box) -> dict[str, str]:
    return {name: network.subnet for name, network in box.engine.networks.all.items() if network.subnet}


async def test_containers_move_to_another_subnet(box: Box) -> None:
    await box.deploy(box.site(SITE))
    assert subnets(box)["gondolier"] == "172.29.240.0/24"
    moved = box.site(SITE, container_cidr="10.9.0.0/24")
    assert "box/site/container" in await box.deploy(moved)
    (container,) = box.engine.containers.values()
    assert container.endpoints["gondolier"].address == "10.9.0.10"
    assert await box.deploy(moved) == []


async def test_dockers_default_bridge_moves_although_a_container_was_running(box: Box) -> None:
    for bridge in (None, "10.8.0.0/24"):
        box.machine.files.write(DAEMON, json.dumps(daemon_settings(Registry(), Quirks(), bridge)))
        await box.machine.units.restart("docker.service")
        await box.deploy(box.site(SITE))
    assert subnets(box)["bridge"] == "172.17.0.0/16", "a running container keeps it"
    moved = box.site(SITE, bridge_cidr="10.8.0.0/24")
    await box.deploy(moved)
    assert subnets(box)["bridge"] == "10.8.0.0/24"
    assert [container.state for container in box.engine.containers.values()] == ["running"]
    assert await box.deploy(moved) == []


async def test_the_two_networks_can_swap_their_subnets(box: Box) -> None:
    await box.deploy(box.site(SITE))
    swapped = {"container_cidr": "172.17.0.0/16", "bridge_cidr": "172.29.240.0/24"}
    box.machine.files.write(DAEMON, json.dumps(daemon_settings(Registry(), Quirks(), swapped["bridge_cidr"])))
    await box.deploy(box.site(SITE, **swapped))
    assert subnets(box) == {"gondolier": swapped["container_cidr"], "bridge": swapped["bridge_cidr"]}


async def test_foreign_containers_are_not_stopped_for_a_change(box: Box) -> None:
    await box.deploy(box.site(SITE))
    await theirs(box.engine, "payroll")
    with pytest.raises(Refusal, match="while foreign containers use it: payroll"):
        await box.deploy(box.site(SITE, container_cidr="10.9.0.0/24", bridge_cidr="10.8.0.0/24"))
    assert all(container.running for container in box.engine.containers.values())


async def test_an_unlabelled_network_is_not_removed(box: Box) -> None:
    await box.deploy(box.site(SITE))
    box.engine.networks.all["gondolier"].labels = {}
    with pytest.raises(Refusal, match="network gondolier has no labels"):
        await box.deploy(box.site(SITE, container_cidr="10.9.0.0/24", bridge_cidr="10.8.0.0/24"))
    assert all(container.running for container in box.engine.containers.values())
