"""A restore of one volume is killed; after the same command or a deployment, data and password belong together."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from tests.simulator.applications.documents import pod
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point, Turns, every_point
from tests.simulator.crash.run import BACKUP
from tests.simulator.volumes.moving_claims import crashing
from tests.simulator.volumes.one_volume import declared, restarted, run, shell, starts, with_claim, with_lab

__all__ = ["crashing"]

DOCUMENT = declared(pod("bare", with_claim("main", "scratch"), replicas=0))
SOURCES = {"alpha/default/pages": "wiki", "box/pages": "box/notes"}
TARGETS = {"db": ("lab/db", "web"), "box/store": ("lab/box/stock", "box/till"), "bare": ("lab/bare", "bare")}
"""For each user of a volume: the volume as a target, and who has the user's password."""


@pytest.fixture(scope="module", autouse=True)
def _backup(home: Path) -> None:
    for place in SOURCES.values():
        with_lab(home, lambda lab: shell(lab, place, f"echo {place} > /data/f"))  # noqa: B023
    run(home, "backup", "lab", home / BACKUP, "--volumes")


async def _survives(lab: CrashLab, user: str, choose: Callable[[Turns], Sequence[Point]]) -> None:
    """Each restore brings other data and another password than the volume has."""
    (target, sharer), before = TARGETS[user], await starts(lab)
    actions = {f"--volume {name} {target}": await shell(lab, place) for name, place in SOURCES.items()}
    present = await shell(lab, user)
    turns = await lab.counted(next(action for action, state in actions.items() if state != present))
    for number, point in enumerate(choose(turns)):
        present = await shell(lab, user)
        action, wanted = next(entry for entry in actions.items() if entry[1] != present)
        print(f"{action} is killed at {point}")
        await lab.killed(action, point)
        if number % 2:
            assert await lab.begin(action) == 0
            assert await shell(lab, user) == wanted
        else:
            assert await lab.begin("deploy") == 0
            assert await shell(lab, user) in (present, wanted)
        assert await shell(lab, sharer, "echo $PASSWORD") == (await shell(lab, user))[1:]
        assert await lab.plan() == []
    assert restarted(before, await starts(lab)) <= {user, sharer, "kubelet@kube-2"}


@pytest.mark.parametrize("user", TARGETS)
async def test_a_restore_that_is_killed_in_the_exchange(crashing: CrashLab, user: str, chance: random.Random) -> None:
    def in_the_exchange(turns: Turns) -> list[Point]:
        ((step, waits),) = (entry for entry in turns.items() if entry[0].endswith("/exchange-volumes"))
        return [Point(step, "inside", chance.randint(waits // 2, waits)) for _ in range(2)]

    await _survives(crashing, user, in_the_exchange)


@pytest.mark.long
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("user", TARGETS)
async def test_a_restore_that_is_killed_anywhere(crashing: CrashLab, user: str, chance: random.Random) -> None:
    await _survives(crashing, user, lambda turns: [point for point in every_point(turns, chance) for _ in range(2)])
