"""A move is killed at its waits; the next run finds the data, whether the machine is still to leave or not."""

from __future__ import annotations

import random
from collections.abc import Iterable

import pytest

from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.volumes.container_shell import in_pod
from tests.simulator.volumes.moving_claims import DOCUMENT, crashing, deploy_without_loss, node_of_claims

__all__ = ["DOCUMENT", "crashing"]


async def _waits(lab: CrashLab, action: str) -> int:
    """How often an undisturbed move waits."""
    node = await node_of_claims(lab)
    waits = (await lab.counted(f"{node}/{action}"))[f"alpha/{node}/move-data"]
    await deploy_without_loss(lab, DOCUMENT)
    return waits


async def _survives(lab: CrashLab, action: str, waits: Iterable[int]) -> None:
    """After every other kill, the document gets its machine back before the next run."""
    for number, wait in enumerate(waits):
        node = await node_of_claims(lab)
        await in_pod(lab, "id=db", f"echo {wait} > /ledger/f; echo {action} > /log/f")
        print(f"{action} of {node} is killed at wait {wait}")
        await lab.killed(f"{node}/{action}", Point(f"alpha/{node}/move-data", "inside", wait))
        await deploy_without_loss(lab, DOCUMENT if number % 2 else None)
        assert await in_pod(lab, "id=db", "cat /ledger/f /log/f") == f"{wait}\n{action}\n"
        if len(await lab.machines()) < 4:
            await deploy_without_loss(lab, DOCUMENT)


async def test_a_move_that_is_killed(crashing: CrashLab, chance: random.Random) -> None:
    waits = await _waits(crashing, "remove-node")
    # The second kill is at the second volume, and the machine stays: the two must come together again.
    await _survives(crashing, "remove-node", [chance.randrange(waits // 4, waits), waits * 4 // 5])


@pytest.mark.long
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("action", ["remove-node", "replace-node"])
async def test_a_move_that_is_killed_anywhere(crashing: CrashLab, action: str) -> None:
    await _survives(crashing, action, range(1, await _waits(crashing, action) + 1))
