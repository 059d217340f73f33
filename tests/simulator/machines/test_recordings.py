"""A simulated machine gives the same answers as a real one, whose answers were recorded."""

from __future__ import annotations

import json

from core.machines.ssh.connection import Connection
from core.simulator.world import World
from tests.simulator import app  # noqa: F401 - registers the program that the scenes start
from tests.simulator.recordings.record import RECORDED, played
from tests.simulator.recordings.scenes import exchanges


async def test_all_requests_are_answered_as_recorded(link: Connection, world: World) -> None:
    world.pace = 0.1
    recorded = json.loads(RECORDED.read_text())
    assert [(record["scene"], record["exchange"]) for record in recorded] == [
        (scene, exchange.name) for scene, exchange in exchanges()
    ]
    for real, simulated in zip(recorded, await played(link, world.pace), strict=True):
        assert simulated == real
