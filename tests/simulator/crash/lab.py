"""An environment whose deploying process is killed, and what must hold of it after the next run."""

from __future__ import annotations

import asyncio
import json
import signal
from collections.abc import Sequence
from pathlib import Path

from core.api.home.foreground import Outcome
from core.engine.lock import live_holder
from core.environment.context import EnvironmentContext
from core.model.document import parse
from core.model.schema.declaration import declared_machines
from core.simulator.messages import MachineStatus
from core.store.keys import keys_directory
from core.store.store import Store
from tests.simulator.crash import run
from tests.simulator.crash.points import Point, Turns
from tests.simulator.forking import PROCESSES
from tests.simulator.home import document
from tests.simulator.lab import Lab, is_ready

STEP_UNITS = {
    # systemd restarts calico-node together with the containerd that it requires.
    "runtime": ("containerd", "calico-node"),
    "etcd": ("etcd",),
    "etcd-leave": ("etcd",),
    "control-plane": ("kube-apiserver", "kube-controller-manager", "kube-scheduler"),
    "kubelet": ("kubelet", "kube-proxy"),
    "network": ("calico-node",),
    "gateway": ("haproxy", "gondolier-gateway"),
}
"""What each phase of a machine may restart."""

UNITS = sorted({f"{unit}.service" for units in STEP_UNITS.values() for unit in units})
"""Every daemon that a cluster's machines may have."""

Restarts = frozenset[tuple[str, str]]
"""Units by machine."""

Stamps = dict[tuple[str, str, str], str]
"""When each unit that runs was started, by machine, the machine's identity and unit."""


class CrashLab(Lab):
    """Environment lab, with runs that are killed; `turns` are those of its deployment."""

    def __init__(self, home: Path, store: Store) -> None:
        super().__init__(home, store)
        self.turns: Turns = {}
        self.declare(workers=1)

    def declare(self, workers: int) -> None:
        """Set the desired environment that the checks compare with."""
        self.wanted = parse(document(workers=workers, gateways=1, replicas=1), "lab.yaml")

    async def begin(self, action: str, point: Point | None = None) -> int:
        """Run in a process of its own, killed at a point; gives the process's exit code."""
        words = [point.step, point.where, str(point.turn)] if point else []
        process = PROCESSES.Process(target=run.main, args=(str(self.home), self.environment, action, *words))
        process.start()
        await asyncio.to_thread(process.join, 120)
        assert process.exitcode is not None, f"{action} does not end"
        return process.exitcode

    async def counted(self, action: str) -> Turns:
        """Run undisturbed, and count how often the work of each step waits."""
        assert await self.begin(action) == 0
        turns: Turns = json.loads((self.home / run.TURNS).read_text())
        assert turns, f"no step of {action} was watched, so it could not be killed anywhere"
        return turns

    async def killed(self, action: str, point: Point) -> None:
        """Run and be killed at a point; a step that waits for something may find it there, and then nobody dies."""
        code = await self.begin(action, point)
        if code == 0 and self._held(point.step):
            print(f"{action} did not come to {point}: the step found nothing to do")
        else:
            assert code == -signal.SIGKILL, f"{action} did not come to {point}"

    def _held(self, step: str) -> bool:
        """Whether a step of the newest run found that what it wants holds already."""
        latest = self.backend.store.deployments.latest(self.environment)
        assert latest is not None
        return any(
            record.step == step and record.event == "unchanged" for record in self.backend.store.journal.of(latest.id)
        )

    async def stamps(self) -> Stamps:
        """When the units that run now were started, on the machines that can be asked."""
        context = EnvironmentContext(self.backend.store, self.wanted)
        try:
            machines = [machine for machine in await self.seen() if machine.status == "running"]
            known = {record.name for record in self.backend.store.machines.list(self.environment) if record.address}
            per_machine = await asyncio.gather(
                *(self._started(context, machine) for machine in machines if machine.name in known)
            )
        finally:
            await context.close()
        return {key: value for stamps in per_machine for key, value in stamps.items()}

    async def _started(self, context: EnvironmentContext, machine: MachineStatus) -> Stamps:
        link = await context.connections.get(machine.name)
        done = await link.run(f"systemctl show -p Id,ActiveState,ActiveEnterTimestamp {' '.join(UNITS)}")
        blocks = [dict(line.split("=", 1) for line in block.splitlines()) for block in done.stdout.split("\n\n")]
        running = [block for block in blocks if block.get("ActiveState") == "active"]
        return {(machine.name, machine.id, block["Id"]): block["ActiveEnterTimestamp"] for block in running}

    async def seen(self) -> list[MachineStatus]:
        """The machines that the world has."""
        return await self.client.request("machines", list[MachineStatus], environment=self.environment)

    async def recover(self, action: str, point: Point, workers: int, voters: list[str], allowed: Restarts) -> None:
        """Be killed at a point of an action, run again, and find everything as after an undisturbed run.

        `allowed` are the units that an undisturbed run restarts. Beside those only units may be touched that belong to
        steps in which the run was killed.
        """
        print(f"{action} is killed at {point}")
        await self.killed(action, point)
        self.declare(workers)
        busy, running = self.in_flight(), await self.stamps()
        outcome = await self.deploy()
        await self.check(outcome, voters)
        restarted = {(machine, unit) for machine, _, unit in changed(running, await self.stamps())}
        assert restarted <= allowed | busy, sorted(restarted - allowed - busy)

    def in_flight(self) -> Restarts:
        """The units that belong to the steps in which a run was killed."""
        latest = self.backend.store.deployments.latest(self.environment)
        assert latest is not None
        entries = self.backend.store.journal.unfinished(latest.id)
        return frozenset(
            (entry.target, f"{unit}.service") for entry in entries for unit in STEP_UNITS.get(entry.phase, ())
        )

    async def forget(self) -> None:
        """Take the machines away and abandon the environment: the world is as empty as before the first deployment."""
        await self.client.request("remove", type(None), environment=self.environment)
        await self.backend.runs.abandon(self.environment)

    async def check(self, outcome: Outcome, voters: list[str]) -> None:
        """Every invariant that must hold after a run that ended well, whatever happened to the previous one."""
        nodes = declared_machines(self.wanted)["alpha"]
        assert outcome.good, "\n".join([outcome.message, *self.report.texts])
        alpha = await self.component("alpha")
        assert is_ready(alpha), alpha.conditions
        assert is_ready(await self.component("web"))
        assert sorted(node.name for node in alpha.nodes) == sorted(nodes)
        assert len(voters) % 2 == 1
        assert sorted(member.name for member in alpha.etcd.members) == voters
        assert not any(member.learner for member in alpha.etcd.members)
        self._check_records(nodes)
        assert sorted(machine.name for machine in await self.seen()) == sorted(nodes)
        await self._check_idle_run()

    def _check_records(self, nodes: Sequence[str]) -> None:
        """Nothing is kept of machines that are not there, of a run that is over, or of a secret."""
        store, name = self.backend.store, self.environment
        assert sorted(record.name for record in store.machines.list(name)) == sorted(nodes)
        keys = keys_directory(store.home, name) / "hosts"
        assert sorted(path.name for path in keys.iterdir()) == sorted(nodes)
        assert live_holder(store, name) is None
        assert not list((self.home / "run").iterdir())
        deployments = store.deployments.list(name)
        assert {deployment.state for deployment in deployments} <= {"succeeded", "interrupted"}
        texts = [line.text for deployment in deployments for line in store.lines.after(deployment.id)]
        texts += [entry.text + entry.changes for deployment in deployments for entry in store.journal.of(deployment.id)]
        assert not any("PRIVATE KEY" in text for text in texts)

    async def _check_idle_run(self) -> None:
        """The next plan is empty, and the run that it belongs to restarts nothing."""
        assert await self.plan() == []
        before = await self.stamps()
        outcome = await self.deploy()
        assert outcome.good, outcome.message
        assert await self.stamps() == before


def changed(before: Stamps, after: Stamps) -> set[tuple[str, str, str]]:
    """The units that ran on machines that are there still, and were stopped or restarted."""
    machine_ids = {key[1] for key in after}
    return {key for key, stamp in before.items() if key[1] in machine_ids and after.get(key) != stamp}
