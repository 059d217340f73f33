"""A change of a password is killed; the next deployment finishes it, even with yet another password."""

from __future__ import annotations

import asyncio
import random
from pathlib import Path

import pytest

from core.store.store import Store
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import some_points
from tests.simulator.passwords.shop import MARIADB, SECOND, deployed


@pytest.mark.timeout(600)
def test_a_killed_change_is_finished(home: Path, chance: random.Random) -> None:
    shop = deployed(home, MARIADB)
    with Store(home) as store:
        lab = CrashLab(home, store)
        shop.set_password(SECOND)
        turns = asyncio.run(lab.counted("deploy"))
        own = {step: waits for step, waits in turns.items() if step.endswith(("db/passwords", "db/container"))}
        for number, point in enumerate(some_points(own, chance, 3)):
            shop.set_password(f"interrupted-{number}")
            asyncio.run(lab.killed("deploy", point))
            shop.set_password(f"finished-{number}")
            assert asyncio.run(lab.begin("deploy")) == 0, point
            assert shop.logins() == [f"finished-{number}"] * 2, point
