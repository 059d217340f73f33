"""The step that applies a desired state to a machine."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.engine.step import Change, Level, Report, Step
from core.machines.artifacts import Artifacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.state import DesiredState, File
from core.machines.steps import Verify, machine_step
from core.model.phases import Phase
from core.support.errors import Trouble, Unknown
from tests.unit.machines.programs import table
from tests.unit.machines.sshd import Sshd


class Bench:
    """Creates steps for one file on one machine."""

    def __init__(self, machines: Connections, folder: Path) -> None:
        self.machines = machines
        self.artifacts = Artifacts(folder / "cache", [], table())
        self.file = File(f"{folder}/hello", b"hello\n")
        self.missing = ""
        self.exists = True

    def desired(self) -> DesiredState:
        if self.missing:
            raise Unknown(self.missing)
        return DesiredState(files=(self.file,))

    def step(self, verify: Verify | None = None) -> Step:
        return machine_step(
            id="alpha/m1/hello",
            component="alpha",
            machine="m1",
            phase=Phase.SYSTEM,
            title="greet m1",
            desired=self.desired,
            machines=self.machines,
            artifacts=self.artifacts,
            exists=lambda: self.exists,
            deadline=7,
            verify=verify,
        )


@pytest.fixture
def bench(connections: Connections, tmp_path: Path) -> Bench:
    return Bench(connections, tmp_path)


def quiet(text: str, level: Level = "info") -> None:
    pass


async def test_a_step_is_unchanged_after_it_was_applied(bench: Bench) -> None:
    step = bench.step()
    changes = await step.probe()
    assert changes == [Change("create", f"file {bench.file.path}", after="hello\n")]
    await step.apply(changes, quiet)
    assert await step.probe() == []
    assert (step.id, step.target, step.deadline) == (
        "alpha/m1/hello", "m1", 7,
    )  # fmt: skip


async def test_a_machine_that_does_not_exist_is_planned_without_a_connection(bench: Bench, sshd: Sshd) -> None:
    Path(bench.file.path).write_text("hello\n")
    bench.exists = False
    sshd.stop()
    assert [change.action for change in await bench.step().probe()] == ["create"]


async def test_an_unknown_state_is_planned_as_one_change(bench: Bench) -> None:
    bench.missing = "what kind of machine kube-2 is"
    assert await bench.step().probe() == [
        Change("create", "greet m1", after="not known yet: it depends on what kind of machine kube-2 is")
    ]


async def test_a_failed_verification_fails_the_step(bench: Bench) -> None:
    async def verify(connection: Connection, report: Report) -> None:
        raise Trouble(f"{(await connection.run(f'cat {bench.file.path}')).stdout.strip()} is not enough")

    with pytest.raises(Trouble, match="hello is not enough"):
        await bench.step(verify).apply([], quiet)
