"""Plans contain the changes of all probes, and change nothing."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from core.engine.plan import plan
from core.engine.step import Change, Graph, Loss, Report, Step
from core.model.phases import Phase
from core.support.errors import Unreachable
from tests.unit.engine.doubles import World


async def test_a_plan_has_every_step_in_order_with_its_changes(world: World) -> None:
    world.made.add("a")
    planned = await plan(Graph.of([world.step("b", "a"), world.step("a")]))
    assert [(planned_step.step.id, planned_step.changes, planned_step.trouble) for planned_step in planned] == [
        ("a", (), ""),
        ("b", (Change("create", "thing b"),), ""),
    ]
    assert sorted(world.log) == ["probe a", "probe b"]


async def test_a_failed_probe_is_reported_and_the_plan_continues(world: World) -> None:
    steps = [
        world.step("a", probe_fails=[Unreachable("no answer", where="kube-1")]),
        world.step("b", probe_fails=[KeyError("token=abcdef")]),
        world.step("c"),
    ]
    planned = await plan(Graph.of(steps))
    assert [planned_step.trouble for planned_step in planned] == ["kube-1: no answer", "KeyError: 'token=[hidden]'", ""]
    assert len(planned[2].changes) == 1


async def test_only_steps_with_changes_give_advice(world: World) -> None:
    async def advice() -> Sequence[str]:
        return ["think twice"]

    async def failing() -> Sequence[str]:
        raise Unreachable("no answer")

    world.made.add("b")
    steps = [replace(world.step(name), advice=advice) for name in ("a", "b")]
    planned = await plan(Graph.of([*steps, replace(world.step("c"), advice=failing)]))
    assert [(planned_step.advice, planned_step.trouble, len(planned_step.changes)) for planned_step in planned] == [
        (("think twice",), "", 1),
        ((), "", 0),
        ((), "no answer", 1),
    ]


async def test_only_steps_with_changes_lose_something(world: World) -> None:
    loss = Loss("claim", "alpha/default/ledger", "claim default/ledger is deleted with its data")

    async def losses() -> Sequence[Loss]:
        return [loss]

    world.made.add("b")
    planned = await plan(Graph.of(replace(world.step(name), losses=losses) for name in ("a", "b")))
    assert [planned_step.losses for planned_step in planned] == [(loss,), ()]


async def test_a_probe_that_hangs_ends_at_its_deadline() -> None:
    async def hang() -> Sequence[Change]:
        return await asyncio.Future()

    async def untouched(changes: Sequence[Change], report: Report) -> None:
        raise AssertionError("a plan applied something")

    step = Step("a", "alpha", "m-a", Phase.CREATE, "make a", hang, untouched, deadline=0.02)
    assert (await plan(Graph.of([step])))[0].trouble == "the probe did not finish within 0 s"


async def test_the_number_of_parallel_probes_is_limited() -> None:
    running, most = 0, 0

    async def probe() -> Sequence[Change]:
        nonlocal running, most
        running += 1
        most = max(most, running)
        await asyncio.sleep(0)
        running -= 1
        return ()

    async def untouched(changes: Sequence[Change], report: Report) -> None:
        raise AssertionError("a plan applied something")

    steps = [Step(str(number), "a", "m", Phase.CREATE, "t", probe, untouched) for number in range(20)]
    await plan(Graph.of(steps), limit=3)
    assert most == 3
