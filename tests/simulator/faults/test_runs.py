"""Faults of the deploying process: a concurrent run, a cancellation, a truncated or lost database."""

from __future__ import annotations

import asyncio
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from core.backend import Backend
from core.engine.events import StepReported
from core.simulator.messages import MachineStatus
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.admin_lab import AdminLab
from tests.simulator.faults.conftest import TEXT
from tests.simulator.home import Home
from tests.simulator.lab import Lab

DATABASE = "gondolier.db"
START_A_RUN_AND_EXIT = """
import asyncio, pathlib, sys
from core.backend import Backend
from core.store.store import Store

async def main():
    with Store(pathlib.Path(sys.argv[1])) as store:
        backend = Backend(store)
        await backend.runs.deploy("lab")
        await backend.close()

asyncio.run(main())
"""
"""What the console does if it is left at once. `tests/pythons` runs it too: 3.12 changed how asyncio ends children."""


async def _hold_runs(lab: AdminLab) -> None:
    """No run ends until the fault is cleared; on merely slow machines, one could end before a busy test looks."""
    await lab.inject("api-away")


async def test_a_second_run_is_refused_with_the_first_ones_process(lab: AdminLab) -> None:
    await _hold_runs(lab)
    first = Home(lab.home).start("deploy", "lab")
    assert first.stdout is not None
    assert "deploy started" in await asyncio.to_thread(first.stdout.readline)
    with pytest.raises(Refusal, match=rf"\(process {first.pid}\) has been active for"):
        await lab.deploy()
    await lab.clear()
    output, _ = await asyncio.to_thread(first.communicate)
    assert first.returncode == 0, output


async def test_a_cancelled_run_says_what_was_not_done_and_the_next_one_goes_on(lab: AdminLab) -> None:
    run = Home(lab.home).start("action", "lab/alpha", "scale-workers-up")
    output = await asyncio.to_thread(_interrupted, run)
    assert run.returncode == 130, output
    assert "scale-workers-up was cancelled" in output
    assert "warning: wait for all conditions: skipped: not started: the run was cancelled" in output
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert "kube-4" in await lab.machines()
    assert (await lab.act("alpha", "scale-workers-down")).good


def _interrupted(run: subprocess.Popen[str]) -> str:
    """Press Ctrl-C as soon as the run creates a machine, and read its output to the end."""
    assert run.stdout is not None
    lines = []
    for line in run.stdout:
        lines.append(line)
        if "creating machine" in line:
            run.send_signal(signal.SIGINT)
    run.wait()
    return "".join(lines)


async def test_a_run_of_the_console_goes_on_without_it_and_is_followed_from_elsewhere(lab: AdminLab) -> None:
    await _hold_runs(lab)
    console = [sys.executable, "-c", START_A_RUN_AND_EXIT, str(lab.home)]
    await asyncio.to_thread(subprocess.run, console, env=Home(lab.home).environ, check=True)
    with Store(lab.home) as store:
        lines = []
        async for event in Backend(store).runs.events("lab"):
            if isinstance(event, StepReported):
                lines.append(event.text)
            if len(lines) == 1:
                await lab.clear()
    assert lines[0].startswith("deploy started by")
    assert lines[-1] == "deploy finished"


async def test_a_database_whose_last_writes_were_cut_is_read_up_to_there(lab: AdminLab, tmp_path: Path) -> None:
    deployment = lab.backend.store.deployments.latest("lab")
    assert deployment is not None
    whole = lab.backend.store.lines.after(deployment.id)
    lab.backend.store.values.set("lab", "", "note", "the last write")
    for file in lab.home.glob(f"{DATABASE}*"):
        shutil.copy(file, tmp_path / file.name)
    log = tmp_path / f"{DATABASE}-wal"
    log.write_bytes(log.read_bytes()[:-100])
    with Store(tmp_path) as cut:
        assert cut.lines.after(deployment.id) == whole
        assert cut.values.get("lab", "", "note") is None
    lab.backend.store.values.delete("lab", "", "note")


async def test_a_lost_database_is_rebuilt_from_the_machines(home: Path) -> None:
    with Store(home) as store:
        before = await _identities(Lab(home, store))
    for file in home.glob(f"{DATABASE}*"):
        file.unlink()
    with Store(home) as store:
        lab = Lab(home, store)
        outcome = await lab.deploy(TEXT)
        assert outcome.good, "\n".join([outcome.message, *lab.report.texts])
        assert await _identities(lab) == before
        assert await lab.plan() == []


async def _identities(lab: Lab) -> dict[str, str]:
    machines = await lab.client.request("machines", list[MachineStatus], environment=lab.environment)
    return {machine.name: machine.id for machine in machines}
