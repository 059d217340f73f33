"""The commands `gondolier simulator`: injecting and clearing faults, and stopping the simulator."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.tools.simulator import simulator
from core.engine.lock import acquire
from core.simulator.client import Client
from core.store.store import Store

Run = Callable[[str], tuple[int, str]]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Run]:
    """A function that runs a command in an empty home and returns its exit code and output."""
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))

    def ran(words: str) -> tuple[int, str]:
        result = CliRunner().invoke(simulator, words.split(" "))
        return result.exit_code, result.output

    yield ran
    asyncio.run(Client(tmp_path).stop())


def test_a_fault_without_a_current_target_is_reported(run: Run) -> None:
    code, output = run("inject slow-machine demo/kube-1 factor=2")
    assert code == 0
    assert "demo/kube-1 does not exist yet: the fault takes effect when it does" in output


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("inject disk-full ", "expected ENVIRONMENT or ENVIRONMENT/MACHINE"),
        ("inject disk-full demo/", "expected ENVIRONMENT or ENVIRONMENT/MACHINE"),
        ("inject disk-full demo/kube-1/web", "expected ENVIRONMENT or ENVIRONMENT/MACHINE"),
        ("inject disk-full demo --for -3", "not in the range"),
        ("inject slow-machine demo factor=-5", "factor of slow-machine cannot be below 0"),
        ("clear", "name a fault's NUMBER, or --environment, or --all"),
        ("clear 1 --all", "name a fault's NUMBER, or --environment, or --all"),
        ("clear 999", "fault 999 does not exist"),
    ],
)
def test_faults_without_effect_are_refused(run: Run, words: str, message: str) -> None:
    code, output = run(words)
    assert code != 0
    assert message in output
    assert "ssh-drop" not in output


def test_faults_are_cleared_by_number_or_all_at_once(run: Run) -> None:
    for _ in range(3):
        run("inject disk-full demo")
    assert run("clear 2") == (0, "1 fault cleared\n")
    assert run("clear --all") == (0, "2 faults cleared\n")


def test_the_simulator_does_not_stop_during_a_run(run: Run, tmp_path: Path) -> None:
    run("start")
    with Store(tmp_path) as store:
        for name, kind in (("demo", "simulated"), ("real", "nspawn")):
            store.environments.create(name)
            store.drafts.save(name, f"environment: {name}\nprovider: {{kind: {kind}}}\ncomponents: []\n", "me")
        locks = {name: acquire(store, name) for name in ("demo", "real")}
        code, output = run("stop")
        assert (code, output.split(" (")[0]) == (4, "refused: a run on demo is in progress")
        assert run("stop --force") == (0, "simulator stopped\n")
        run("start")
        locks["demo"].release()
        assert run("stop") == (0, "simulator stopped\n")
