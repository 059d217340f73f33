"""The first steps on a new machine: waiting for it, and checking whether it can be used."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import pytest

from core.engine.step import Change, Level
from core.machines.observed import HostFacts
from core.providers.machine_context import Node
from core.providers.provisioning import MIN_FREE_SPACE, check_host, ssh_step
from core.support.errors import Refusal, Trouble, Unreachable
from tests.unit.providers.host_facts import NOW, host

NODE = Node("kube-2", "worker", 1, "10.0.0.12")


def test_a_machine_that_can_be_used_passes() -> None:
    for good in (host(), host(arch="aarch64"), host(os_id="ubuntu"), host(clock=NOW - 59)):
        check_host("kube-2", good, NOW)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"os": "Rocky Linux 9.4", "os_id": "rocky"}, "Rocky Linux 9.4 is not supported"),
        ({"arch": "riscv64"}, "architecture riscv64 is not supported"),
        ({"clock": NOW + 90}, "the clock differs from ours by 90 s"),
        ({"clock": NOW - 90}, "the clock differs from ours by -90 s"),
        ({"free_root": MIN_FREE_SPACE - 1}, "only 2.1 GB are free on /"),
    ],
)
def test_a_machine_that_cannot_be_used_is_refused(changes: dict[str, Any], reason: str) -> None:
    with pytest.raises(Refusal, match=reason) as refused:
        check_host("kube-2", host(**changes), NOW)
    assert refused.value.where == "kube-2"
    assert refused.value.fix


class Machine:
    """A connection to a machine that answers or never does; it records commands."""

    def __init__(self, *, answers: bool) -> None:
        self.answers = answers
        self.commands: list[str] = []

    async def wait(self, seconds: float, boot: object) -> None:
        if not self.answers:
            raise Unreachable(f"SSH did not respond within {seconds:.0f} s: connection refused", where="kube-2")

    async def run(self, command: str, *, stdin: str, check: bool, timeout: float) -> None:
        self.commands.append(command)


class Cloud:
    """A provider that manages networks, of which only the console is used here."""

    shared_floating = None

    async def console(self, name: str) -> str:
        return f"booting {name}\n" * 30 + "cloud-init: no datasource\n"

    async def _nothing(self, *args: object) -> None:
        raise AssertionError("not asked here")

    former_role_changes = close_former_roles = console
    network_changes = create_network = port_changes = open_ports = leftover_changes = remove_leftovers = _nothing


class Context:
    """The part of a component's context that the step needs."""

    component = "alpha"

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.cloud = Cloud()

    def id(self, phase: str, node: Node) -> str:
        return f"{node.name}/{phase}"

    def step(self, phase: str, title: str, probe: Any, apply: Any, **extra: Any) -> Any:
        return apply

    def check(self, name: str, facts: HostFacts) -> str:
        return ""

    async def connect(self, node: Node) -> Machine:
        return self.machine

    @property
    def ownership(self) -> Context:
        return self

    async def claim(self, connection: Machine, *extra: object) -> None:
        connection.commands.append("marked")


def quiet(text: str, level: Level = "info") -> None:
    """A report that discards messages."""


async def reached(machine: Machine, report: Callable[..., None] = quiet) -> None:
    """Apply the step that waits for SSH."""
    changes: Sequence[Change] = [Change("wait", "SSH on kube-2", after="connection refused")]
    apply: Any = ssh_step(Context(machine), NODE)
    await apply(changes, report)


async def test_the_reason_for_waiting_is_reported_before_the_wait_ends() -> None:
    reported: list[str] = []
    with pytest.raises(Trouble, match="did not respond within"):
        await reached(Machine(answers=False), reported.append)
    assert reported == ["waiting for kube-2 to answer over SSH: connection refused"]


async def test_an_unreachable_machine_is_reported_with_its_console() -> None:
    with pytest.raises(Trouble, match="did not respond within 240 s") as silent:
        await reached(Machine(answers=False))
    assert "the console ends with:\nbooting kube-2" in silent.value.what
    assert "cloud-init: no datasource" in silent.value.what
    assert silent.value.what.count("\n") <= 22
    assert "security groups" in silent.value.fix


async def test_the_first_boot_is_waited_for_and_the_machine_marked(monkeypatch: pytest.MonkeyPatch) -> None:
    async def facts(context: object, node: Node) -> HostFacts:
        return host()

    monkeypatch.setattr("core.providers.provisioning._gather_facts", facts)
    machine = Machine(answers=True)
    await reached(machine)
    assert machine.commands == ["if command -v cloud-init >/dev/null; then cloud-init status --wait; fi", "marked"]
