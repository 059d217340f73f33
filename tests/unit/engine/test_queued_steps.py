"""Queued steps apply their changes one after another; those without changes do not wait."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

import pytest

from core.engine.step import Graph, Report, Step
from core.support.errors import Trouble
from tests.unit.engine.conftest import RunSteps
from tests.unit.engine.doubles import World


def queue(steps: Sequence[Step]) -> list[Step]:
    """The steps, each behind the one before."""
    return [steps[0], *(replace(step, behind=frozenset({ahead.id})) for ahead, step in pairwise(steps))]


async def test_one_after_another_and_none_after_a_failure(world: World, run_steps: RunSteps) -> None:
    bad = world.step("b", fails=[Trouble("no room", where="m-b", fix="make room")])
    result = await run_steps(*queue([world.step("a"), bad, world.step("c"), world.step("d")]))
    assert [entry for entry in world.log if entry.startswith("apply")] == ["apply a", "apply b"]
    assert {name: ending.outcome for name, ending in result.step_results.items()} == {
        "a": "done",
        "b": "failed",
        "c": "skipped",
        "d": "skipped",
    }
    assert result.step_results["d"].text == "not started: b failed"


async def test_a_step_without_changes_is_probed_once_and_lets_no_other_pass(world: World, run_steps: RunSteps) -> None:
    """b has nothing to change and ends while a is at work; c still waits for a."""
    world.made.add("b")
    seen: list[bool] = []

    async def work(report: Report) -> None:
        for _ in range(50):
            await asyncio.sleep(0)
        seen.append("apply c" in world.log)

    result = await run_steps(*queue([world.step("a", act=work), world.step("b"), world.step("c")]))
    assert (seen, result.counts) == ([False], {"done": 2, "unchanged": 1})
    assert world.log.count("probe b") == 1


def test_steps_behind_each_other_are_refused(world: World) -> None:
    first, second = world.step("a", "b"), replace(world.step("b"), behind=frozenset({"a"}))
    with pytest.raises(ValueError, match="steps wait for each other: a, b"):
        Graph.of([first, second])
