"""Random histories of one environment lose nothing unannounced; a failure prints its commands with their exit codes."""

from __future__ import annotations

import copy
import os
import shutil
from collections.abc import Callable

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from tests.simulator.histories.history import History, copy_of, prepare
from tests.simulator.histories.sandbox import Sandbox

Begin = Callable[[], History]


@pytest.fixture(scope="module")
def begin(tmp_path_factory: pytest.TempPathFactory) -> Begin:
    """Begins a history with a copy of an environment that is deployed once."""
    directory = tmp_path_factory.mktemp("histories")
    sandbox = Sandbox(directory / "current")
    try:
        model = prepare(sandbox)
    finally:
        sandbox.stop()
    shutil.copytree(sandbox.directory, directory / "beginning")
    return lambda: History(copy_of(directory / "beginning", sandbox.directory), copy.deepcopy(model))


def try_histories(begin: Begin, part: str, histories: int, steps: int) -> None:
    """A history takes seconds, so one that fails is not shrunk. GONDOLIER_CRASH_SEED chooses other histories."""
    chosen = settings(
        max_examples=histories,
        stateful_step_count=steps,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
        report_multiple_bugs=False,
    )
    seeded = seed(f"{os.environ.get('GONDOLIER_CRASH_SEED', '')}{part}")(begin)
    run_state_machine_as_test(seeded, settings=chosen)  # type: ignore[arg-type]


@pytest.mark.timeout(900)
def test_some_histories(begin: Begin) -> None:
    try_histories(begin, "default", histories=4, steps=6)


@pytest.mark.long
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("part", range(20))
def test_many_histories(begin: Begin, part: int) -> None:
    """In parts of ten, because Hypothesis varies earlier examples from then on instead of drawing new ones."""
    try_histories(begin, str(part), histories=10, steps=8)
