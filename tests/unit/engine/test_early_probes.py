"""Early probes: when their results are used, and when a step is probed again."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

import pytest

from core.engine.run import RunRequest
from core.engine.step import Change, Report, Step
from core.environment.restricted_deployment import after_plan
from core.model.phases import Phase
from core.store import Store
from tests.unit.engine.doubles import Act, Time, World, stage
from tests.unit.engine.runs import run

ORDER = RunRequest("lab", "deploy", "one", owner="ann")


async def test_a_run_without_changes_probes_all_steps_in_parallel(store: Store) -> None:
    """Each probe waits until all have started, so sequential probes would never finish."""
    started: list[str] = []
    all_begun = asyncio.Event()

    def step(name: str, *requires: str) -> Step:
        async def probe() -> Sequence[Change]:
            started.append(name)
            if len(started) == 3:
                all_begun.set()
            await all_begun.wait()
            return ()

        async def apply(changes: Sequence[Change], report: Report) -> None:
            raise AssertionError("there is nothing to do")

        return Step(
            name, "alpha", f"m-{name}", Phase.CREATE, f"make {name}", probe, apply, requires=frozenset(requires)
        )

    async with asyncio.timeout(20):
        result = await run(store, ORDER, [stage(step("a"), step("b", "a"), step("c", "b"))])
    assert (result.counts, started) == ({"unchanged": 3}, ["a", "b", "c"])


async def test_dependants_of_a_changed_step_are_probed_again(store: Store, world: World) -> None:
    """The early probe of c finds no difference, but must not be used, although b is unchanged."""
    world.made = {"b", "c"}
    steps = stage(world.step("a", act=_discard(world, "c")), world.step("b", "a"), world.step("c", "b"))
    result = await run(store, ORDER, [steps])
    assert [result.step_results[name].outcome for name in "abc"] == ["done", "unchanged", "done"]
    assert world.log == ["probe a", "apply a", "probe a", "probe b", "probe c", "apply c", "probe c"]


async def test_an_early_probe_is_discarded_after_a_later_change(store: Store, world: World) -> None:
    """The probe of a is slow, so b and c are probed before a is known to differ."""
    world.made = {"b", "c"}
    plain = world.step("a", act=_discard(world, "c"))

    async def slow() -> Sequence[Change]:
        while "probe c" not in world.log:
            await asyncio.sleep(0)
        return await plain.probe()

    slow_a = Step("a", "alpha", "m-a", Phase.CREATE, "make a", slow, plain.apply)
    result = await run(store, ORDER, [stage(slow_a, world.step("b", "a"), world.step("c", "b"))])
    assert [result.step_results[name].outcome for name in "abc"] == ["done", "unchanged", "done"]
    assert "c" in world.made


async def test_a_failed_early_probe_counts_as_the_first_attempt(store: Store, world: World) -> None:
    steps = stage(world.step("a", probe_fails=[OSError("not now")]), world.step("b", "a"))
    world.made = {"a", "b"}
    result = await run(store, ORDER, [steps], policy=Time().policy())
    assert result.counts == {"unchanged": 2}
    assert world.log.count("probe a") == 2


def _discard(world: World, name: str) -> Act:
    async def act(report: Report) -> None:
        world.made.discard(name)

    return act


@pytest.mark.parametrize(
    ("planned", "probed"),
    [([], ""), (["pod"], "pod ports"), (["pod", "node"], "node pod ports"), (["gone"], "node pod ports")],
)
async def test_a_run_after_a_plan_probes_what_may_differ(
    store: Store, world: World, planned: list[str], probed: str
) -> None:
    """The step of the ports is none of an application, but follows one."""
    world.made = {"node", "pod", "ports"} - {*planned}
    steps = [world.step("node"), replace(world.step("pod", "node"), phase=Phase.WORKLOAD), world.step("ports", "pod")]
    await run(store, ORDER, [stage(*after_plan(planned, steps))])
    assert {line.removeprefix("probe ") for line in world.log if line.startswith("probe")} == {*probed.split()}
    assert world.made == {"node", "pod", "ports"}
