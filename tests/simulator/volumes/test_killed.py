"""A move is killed at its waits; the next run finds the data, whether the machine is still to leave or not."""

from __future__ import annotations

import random
from collections.abc import AsyncIterator, Iterable
from pathlib import Path

import pytest

from core.cluster.volumes.local import local_volumes
from core.store.store import Store
from tests.simulator.applications.documents import CLUSTER, application, document, pod
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.volumes.container_shell import in_pod, observed

CLAIMS = {f"/{name}": {"kind": "claim", "claim": name, "size": "1Gi"} for name in ("ledger", "log")}
DOCUMENT = document(CLUSTER | {"workers": {"count": 2, "max": 2}}, pod("db", application("main", volumes=CLAIMS)))


@pytest.fixture
async def crashing(home: Path) -> AsyncIterator[CrashLab]:
    with Store(home) as store:
        yield CrashLab(home, store)


async def _node(lab: CrashLab) -> str:
    """The node of both claims."""
    async with observed(lab) as context:
        (node,) = {volume.node for volume in await local_volumes(await context.api("alpha")())}
    return node


async def _deploy(lab: CrashLab, text: str | None) -> None:
    outcome = await lab.deploy(text)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert not [line for line in lab.report.texts if "lost for good" in line or "starts empty" in line]
    assert await lab.plan() == []


async def _waits(lab: CrashLab, action: str) -> int:
    """How often an undisturbed move waits."""
    node = await _node(lab)
    waits = (await lab.counted(f"{node}/{action}"))[f"alpha/{node}/move-data"]
    await _deploy(lab, DOCUMENT)
    return waits


async def _survives(lab: CrashLab, action: str, waits: Iterable[int]) -> None:
    """After every other kill, the document gets its machine back before the next run."""
    for number, wait in enumerate(waits):
        node = await _node(lab)
        await in_pod(lab, "id=db", f"echo {wait} > /ledger/f; echo {action} > /log/f")
        print(f"{action} of {node} is killed at wait {wait}")
        await lab.killed(f"{node}/{action}", Point(f"alpha/{node}/move-data", "inside", wait))
        await _deploy(lab, DOCUMENT if number % 2 else None)
        assert await in_pod(lab, "id=db", "cat /ledger/f /log/f") == f"{wait}\n{action}\n"
        if len(await lab.machines()) < 4:
            await _deploy(lab, DOCUMENT)


async def test_a_move_that_is_killed(crashing: CrashLab, chance: random.Random) -> None:
    waits = await _waits(crashing, "remove-node")
    # The second kill is at the second volume, and the machine stays: the two must come together again.
    await _survives(crashing, "remove-node", [chance.randrange(waits // 4, waits), waits * 4 // 5])


@pytest.mark.long
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("action", ["remove-node", "replace-node"])
async def test_a_move_that_is_killed_anywhere(crashing: CrashLab, action: str) -> None:
    await _survives(crashing, action, range(1, await _waits(crashing, action) + 1))
