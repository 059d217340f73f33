"""Backups, restores and rotations through the real console."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.api.home.orders import Order
from tests.server.serving import backend_of, until
from tests.simulator.console import after, back_up_and_verify, console_of
from tests.simulator.home import Home, document
from tests.simulator.lab import deployed
from tui.lifecycle.report_screen import Progress

PASSPHRASE = "zq-sesame"

pytestmark = pytest.mark.timeout(600)


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Home]:
    with deployed(tmp_path / "home", document(workers=1, replicas=1)):
        yield Home(tmp_path / "home")


async def test_a_backup_is_verified_and_restored_and_a_rotation_outlives_the_console(home: Home) -> None:
    async with console_of(home) as guide:
        await back_up_and_verify(guide, PASSPHRASE)
        await guide.press("down", "v")
        await after(guide, "snapshot  verified", "up", "R")
        await after(guide, "Undo an upgrade", *PASSPHRASE, "enter")
        await after(guide, "Type each name", *"alpha", "enter")
        await after(guide, "Restore lab?", *"lab", "enter")
        await after(guide, "Deployment 2 of lab")
        await after(guide, "Restore lab: finished")
        last = await guide.app.main.shared.backend().backups.last_backup("lab")
        assert last.backup and last.snapshot_of(["alpha"])
        await guide.select("lab", "alpha")
        await guide.act("maintain", "ctrl+p")
        await guide.press(*"maintain", "enter")
        await after(guide, "Snapshots to keep", "enter")
        await after(guide, "Maintenance of lab   ● succeeded", "escape")
        await guide.act("rotate-encryption-key", "ctrl+p")
        await guide.press(*"rotate enc", "enter")
        await after(guide, "Every Secret in etcd", "y")
        await after(guide, "Deployment 3 of lab")
    until(lambda: "finished:" in (home.path / "logs" / "run-lab.log").read_text(), 300)
    results = {entry["action"]: entry["result"] for entry in home.json("journal")}
    assert results == dict.fromkeys(("deploy", "backup", "restore", "maintain", "rotate-encryption-key"), "succeeded")
    assert not [path for path in home.path.rglob("*") if path.is_file() and PASSPHRASE.encode() in path.read_bytes()]


async def test_a_lost_quorum_is_recovered(home: Home) -> None:
    for machine in ("kube-2", "gateway-1"):
        home.run("simulator", "inject", "machine-vanished", f"lab/{machine}")
    async with console_of(home) as guide:
        await guide.select("lab", "alpha")
        await guide.act("recover", "ctrl+p")
        await guide.press(*"recover", "enter")
        await after(guide, "Type each name", *"alpha", "enter")
        await after(guide, "Recover lab/alpha?", *"lab", "enter")
        await guide.see("the run's end", "Deployment 2 of lab", "● succeeded")


async def test_an_order_is_cancelled_gracefully(home: Home) -> None:
    # So that most of the rotation is left when it is cancelled.
    home.run("simulator", "inject", "slow-machine", "lab/kube-1", "factor=10")
    order, progress = Order("rotate", "alpha", keys="authorities"), Progress("lab", time.time)
    async with backend_of(home) as backend:
        running = asyncio.create_task(backend.orders.run("lab", order, progress))
        await progress.begun.wait()
        await backend.orders.cancel("lab", order)
        assert (await running).state == (await backend.runs.list("lab"))[0].state == "cancelled"
