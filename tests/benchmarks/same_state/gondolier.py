"""The state by Gondolier's own engine, one step for each machine. Its argument is the folder with the contents."""

from __future__ import annotations

import asyncio
import json
import sys
from pathlib import Path

from core.engine.run import Run, RunRequest
from core.engine.step import Graph, Report
from core.machines.artifacts import Artifacts
from core.machines.artifacts.table import ArtifactSource, VersionTable
from core.machines.ssh.access import Access
from core.machines.ssh.connections import Connections
from core.machines.state import Binary, DesiredState, Directory, File, Unit
from core.machines.steps import machine_step
from core.model.phases import Phase
from core.store import Store
from tests.benchmarks.same_state import target_state


def state(folder: Path) -> DesiredState:
    """The wanted state in Gondolier's own words."""
    paths = {item.name: item.path for item in target_state.items()}
    files = [
        File(file.path, (folder / file.name).read_bytes(), int(file.mode, 8), file.owner)
        for file in target_state.items()
    ]
    units = {unit: f"/etc/systemd/system/{unit}.service" for unit in target_state.UNITS}
    files += [File(path, (folder / f"{unit}.service").read_bytes()) for unit, path in units.items()]
    return DesiredState(
        packages=("curl",),
        sysctls=target_state.SYSCTLS,
        directories=tuple(Directory(path, int(mode, 8), owner) for path, mode, owner in target_state.DIRECTORIES),
        binaries=(Binary(target_state.PROGRAM, "program", "1"),),
        files=tuple(files),
        units=tuple(
            Unit(f"{unit}.service", (path, *(paths[name] for name in target_state.UNITS[unit])))
            for unit, path in units.items()
        ),
    )


async def main(folder: Path) -> int:
    """Run once; 0 where every machine is as it should be."""
    inventory = json.loads((folder / "machines.json").read_text())
    pool = Connections(
        lambda name: Access(name, inventory["machines"][name], 22, "root", inventory["host"], Path(inventory["login"]))
    )
    source = ArtifactSource("https://bench.invalid/{version}/{arch}/program")
    table = VersionTable({}, {"program": source}, {("program", "1", "amd64"): inventory["digest"]})
    artifacts, desired = Artifacts(folder / "cache", [f"file://{folder}/mirror"], table), state(folder)
    steps = [
        machine_step(
            id=f"bench/{name}",
            component="bench",
            machine=name,
            phase=Phase.SYSTEM,
            title="set up",
            desired=lambda: desired,
            machines=pool,
            artifacts=artifacts,
            exists=lambda: True,
        )
        for name in inventory["machines"]
    ]

    async def stage(report: Report) -> Graph:
        return Graph.of(steps)

    with Store(folder / "store") as store:
        store.environments.ensure("bench")
        result = await Run(store, RunRequest("bench", "deploy", "document"), [stage]).execute()
    await pool.close()
    await artifacts.close()
    return 0 if result.state == "succeeded" else 1


if __name__ == "__main__":
    sys.exit(asyncio.run(main(Path(sys.argv[1]))))
