"""After a run was killed during a step, the next run reports the interrupted step and finishes the work."""

from __future__ import annotations

import signal
import subprocess
import sys

from core.engine.run import RunRequest
from core.store import Store
from tests.unit.engine.doubles import World, stage
from tests.unit.engine.runs import run

RUN_AND_HANG = """
import asyncio, sys
from pathlib import Path
from core.engine.run import RunRequest
from tests.unit.engine.runs import run
from core.store import Store
from core.model.phases import Phase
from tests.unit.engine.doubles import World, stage

async def hang(report):
    report("half way")
    print("applying", flush=True)
    await asyncio.Event().wait()

world = World()
steps = stage(world.step("a"), world.step("b", "a", act=hang, phase=Phase.ETCD), world.step("c", "b"))
with Store(Path(sys.argv[1])) as store:
    asyncio.run(run(store, RunRequest("lab", "deploy", "one", owner="ann"), [steps]))
"""


def kill_in_the_middle(store: Store) -> None:
    """Run until step b is being applied, then kill the process."""
    command = [sys.executable, "-c", RUN_AND_HANG, str(store.home)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        assert process.stdout.readline() == "applying\n"
        process.send_signal(signal.SIGKILL)


async def test_the_next_run_reports_interrupted_steps_and_continues(store: Store) -> None:
    kill_in_the_middle(store)
    killed = store.deployments.numbered("lab", 1)
    assert killed.state == "running"
    assert [(entry.step, entry.text) for entry in store.journal.unfinished(killed.id)] == [
        ("b", "1 change: create thing b")
    ]
    world = World(made={"a"})
    steps = stage(world.step("a"), world.step("b", "a"), world.step("c", "b"))
    result = await run(store, RunRequest("lab", "deploy", "one", owner="bob"), [steps])
    assert result.counts == {"unchanged": 1, "done": 2}
    assert store.deployments.numbered("lab", 1).state == "interrupted"
    assert store.environments.require("lab").status == "ready"
    texts = [line.text for line in store.lines.after(store.deployments.numbered("lab", 2).id)]
    assert texts[1] == "deployment 1 (deploy) was interrupted: continuing from there"
    assert texts[2] == "m-b etcd: was applying 1 change: create thing b; checking the result"


async def test_finished_steps_of_a_killed_run_are_not_applied_again(store: Store) -> None:
    kill_in_the_middle(store)
    world = World(made={"a", "b", "c"})
    steps = stage(world.step("a"), world.step("b", "a"), world.step("c", "b"))
    result = await run(store, RunRequest("lab", "deploy", "one", owner="bob"), [steps])
    assert result.counts == {"unchanged": 3}
    assert not any(line.startswith("apply") for line in world.log)
