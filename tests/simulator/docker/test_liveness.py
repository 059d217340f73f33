"""The liveness service on a Docker host restarts containers whose liveness probe fails."""

from __future__ import annotations

import asyncio
from typing import Any

from core.environment.docker_hosts.engine import liveness_state
from core.machines.agent import PACKAGE, agent_state
from core.simulator.docker.records import DockerContainer
from tests.simulator.docker.box import Box, box

__all__ = ["box"]

READY = {"kind": "tcp", "port": 80}


async def deployed(box: Box, *probes: dict[str, Any]) -> list[DockerContainer]:
    """A container for each kind of liveness probe, and the service that runs the probes."""
    applications = [
        {"name": f"{probe['kind']}-site", "image": "nginx:1.29", "probe": READY, "liveness": probe | {"period": 1}}
        for probe in probes
    ]
    site = box.site(*applications)
    await box.machine.packages.install(PACKAGE)
    connection = await site.connect()
    await connection.put(*agent_state().files, *liveness_state().files)
    await connection.run("systemctl enable --now gondolier-liveness.service")
    await box.deploy(site)
    return list(box.engine.containers.values())


async def test_containers_with_failed_liveness_probes_are_restarted(box: Box) -> None:
    containers = await deployed(
        box,
        {"kind": "tcp", "port": 81, "failures": 2},
        {"kind": "http", "port": 81, "path": "/healthy", "failures": 2},
        {"kind": "command", "command": ["frobnicate"], "failures": 2},
    )
    async with asyncio.timeout(30):
        while any(len(entry.runs) < 3 for entry in containers):
            await asyncio.sleep(0.1)
    journal = "\n".join(str(entry) for entry in box.machine.journal.lines("gondolier-liveness.service"))
    for container in containers:
        assert f"{container.name} is restarted: its liveness probe failed 2 times" in journal


async def test_live_containers_are_not_restarted(box: Box) -> None:
    probes = ({"kind": "tcp", "port": 80}, {"kind": "http", "port": 80}, {"kind": "command", "command": ["echo"]})
    containers = await deployed(box, *({"failures": 1} | probe for probe in probes))
    await asyncio.sleep(4)
    assert [len(container.runs) for container in containers] == [1, 1, 1]
