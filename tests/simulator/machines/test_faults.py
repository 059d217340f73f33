"""Faults: their parameters, targets and duration."""

from __future__ import annotations

import pytest

from core.simulator.faults import KINDS, Faults, MachineRef, UnknownFault

KUBE_1 = MachineRef("lab", "kube-1")
KUBE_2 = MachineRef("lab", "kube-2")
OTHER = MachineRef("other", "kube-1")


class Clock:
    """A clock that the test sets."""

    now = 100.0

    def __call__(self) -> float:
        return self.now


def test_a_fault_affects_only_its_machine() -> None:
    faults = Faults()
    faults.inject("disk-full", "lab", "kube-1")
    assert faults.active("disk-full", KUBE_1)
    assert faults.active("disk-full", KUBE_2) is None
    assert faults.active("disk-full", OTHER) is None
    assert faults.active("slow-machine", KUBE_1) is None


def test_a_fault_of_an_environment_affects_all_its_machines() -> None:
    faults = Faults()
    faults.inject("slow-machine", "lab", parameters={"factor": 3})
    fault = faults.active("slow-machine", KUBE_2)
    assert fault is not None
    assert fault.number("factor") == 3
    assert fault.number("latency_ms") == 0
    assert faults.active("slow-machine", OTHER) is None


def test_a_fault_selects_pods_by_name_prefix() -> None:
    faults = Faults()
    faults.inject("pod-crash-loop", "lab", pod="web")
    assert faults.active("pod-crash-loop", KUBE_2, "web-7d4-x")
    assert faults.active("pod-crash-loop", KUBE_2, "db-1") is None
    assert faults.active("pod-crash-loop", KUBE_2) is None


def test_only_consume_uses_up_the_count() -> None:
    faults = Faults()
    faults.inject("create-error", "lab", count=2)
    assert faults.active("create-error", KUBE_1)
    assert [faults.consume("create-error", KUBE_1) is not None for _ in range(3)] == [True, True, False]
    assert list(faults.all()) == []


def test_a_duration_replaces_the_default_count() -> None:
    clock = Clock()
    faults = Faults(clock)
    faults.inject("ssh-drop", "lab", "kube-1", duration=5)
    assert all(faults.consume("ssh-drop", KUBE_1) for _ in range(4))
    clock.now += 5
    assert faults.consume("ssh-drop", KUBE_1) is None


def test_faults_are_cleared_by_id_by_environment_or_all() -> None:
    faults = Faults()
    first = faults.inject("disk-full", "lab", "kube-1")
    faults.inject("disk-full", "lab", "kube-2")
    faults.inject("disk-full", "other")
    assert faults.clear(first.id) == 1
    assert faults.clear(environment="lab") == 1
    assert faults.active("disk-full", OTHER)
    assert faults.clear() == 1


def test_listeners_are_notified_of_injected_and_cleared_faults() -> None:
    faults = Faults()
    counts: list[int] = []
    faults.listen(lambda: counts.append(len(list(faults.all()))))
    faults.inject("api-away", "lab", "kube-1")
    faults.clear()
    assert counts == [1, 0]


def test_faults_survive_a_restart_of_the_world() -> None:
    faults = Faults()
    faults.inject("create-error", "lab", parameters={"fault": "no host"}, count=3)
    again = Faults()
    again.load(faults.dump())
    assert again.dump() == faults.dump()
    assert again.inject("disk-full", "lab").id == 2


@pytest.mark.parametrize(
    ("kind", "machine", "pod", "parameters", "message"),
    [
        ("flood", "", "", {}, "unknown fault flood"),
        ("disk-full", "", "web", {}, "not to pod"),
        ("quota-exceeded", "kube-1", "", {}, "not to machine"),
        ("machine-vanished", "", "", {}, "must be named"),
        ("disk-full", "", "", {"size": 1}, "no parameter"),
        ("clock-skew", "", "", {"seconds": "many"}, "must be a number"),
        ("slow-machine", "", "", {"factor": -5.0}, "cannot be below 0"),
    ],
)
def test_invalid_faults_are_refused_with_a_reason(
    kind: str, machine: str, pod: str, parameters: dict[str, float | str], message: str
) -> None:
    with pytest.raises(UnknownFault, match=message):
        Faults().inject(kind, "lab", machine, pod, parameters)


def test_every_kind_can_be_injected_with_its_defaults() -> None:
    faults = Faults()
    for kind in KINDS.values():
        faults.inject(kind.name, "lab", "kube-1" if kind.scopes == ("machine",) else "")
    assert len(list(faults.all())) == len(KINDS)
