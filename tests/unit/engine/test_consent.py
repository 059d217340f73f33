"""Which names accept which losses, and what a run does with a loss that nobody accepted."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import pytest

from core.engine.consent import DESTRUCTION, Consent, accepting_options, names_to_accept
from core.engine.graph_run import Result
from core.engine.lock import acquire
from core.engine.plan import plan, plan_losses
from core.engine.run import Run, RunRequest, Stage
from core.engine.step import Graph, Loss, Step
from core.store import Store
from core.support.errors import Refusal, Transient, Unreachable
from tests.unit.engine.doubles import Time, World, stage

CLUSTER = Loss("cluster", "alpha", "cluster alpha is removed")
CLAIM = Loss("claim", "alpha/default/ledger", "claim default/ledger is deleted")
OTHER = Loss("cluster", "alpha-2", "cluster alpha-2 is removed")


def accepting(*names: str) -> Consent:
    return Consent(frozenset(names))


def losing(step: Step, *answers: Sequence[Loss] | Exception) -> Step:
    """The step with these answers about its losses, one after another; the last one is repeated."""
    left = list(answers)

    async def losses() -> Sequence[Loss]:
        answer = left.pop(0) if len(left) > 1 else left[0]
        if isinstance(answer, Exception):
            raise answer
        return answer

    return replace(step, losses=losses)


async def run(store: Store, consent: Consent, *stages: Stage) -> Result:
    return await Run(store, RunRequest("lab", "deploy", "one"), stages, policy=Time().policy()).execute(consent)


def warnings(store: Store) -> list[str]:
    lines = store.lines.after(store.deployments.list("lab")[0].id)
    return [line.text for line in lines if line.level == "warning"]


def test_a_loss_is_accepted_with_the_one_above_it() -> None:
    assert names_to_accept([CLAIM, OTHER, CLUSTER, CLAIM]) == ["alpha", "alpha-2"]
    assert accepting("alpha").missing([CLAIM, OTHER, CLUSTER]) == [OTHER]
    assert accepting(CLAIM.name).missing([CLAIM, CLUSTER]) == [CLUSTER]
    assert replace(accepting("alpha"), planned=(CLUSTER,)).missing([CLAIM]) == []


def test_a_name_is_no_wildcard() -> None:
    assert accepting("alpha", "alpha/default", "").missing([CLAIM]) == [CLAIM]
    claim, secret = Loss("claim", "alpha/shop/secret", ""), Loss("object", "alpha/shop/secret/token", "")
    assert accepting(claim.name).missing([claim, secret]) == [secret]


def test_the_options_can_be_pasted_into_a_shell() -> None:
    odd = Loss("object", "beta/shop/role/a $b", "")
    assert accepting_options([odd, CLAIM, CLUSTER]) == "--accept-loss alpha --accept-loss 'beta/shop/role/a $b'"


async def test_a_plan_of_losses_probes_no_other_step(world: World) -> None:
    world.made.add("done")
    steps = [world.step("a"), losing(world.step("b", "a"), [CLAIM]), losing(world.step("done"), [CLUSTER])]
    assert [loss for step in await plan_losses(Graph.of(steps)) for loss in step.losses] == [CLAIM]
    assert sorted(world.log) == ["probe b", "probe done"]


async def test_losses_that_cannot_be_determined_are_a_loss(world: World) -> None:
    (planned,) = await plan(Graph.of([losing(world.step("a"), Unreachable("the API is away"))]))
    assert planned.losses == (Loss("unknown", "a", 'what "make a" would lose is unknown: the API is away'),)


@pytest.mark.parametrize("consent", [DESTRUCTION, accepting(CLAIM.name)])
async def test_an_allowed_loss_is_reported_once(store: Store, world: World, consent: Consent) -> None:
    result = await run(store, consent, stage(losing(world.step("a", fails=[Transient("busy")]), [CLAIM])))
    assert result.state == "succeeded"
    assert warnings(store).count(f"lost for good: {CLAIM.name}: {CLAIM.text}") == 1


async def test_a_loss_that_appears_in_a_later_stage_stops_its_step_and_those_that_need_it(
    store: Store, world: World
) -> None:
    later = stage(losing(world.step("b"), [CLAIM]), world.step("c", "b"), world.step("d"))
    result = await run(store, accepting("beta"), stage(world.step("a")), later)
    assert world.made == {"a", "d"}
    assert result.failed[0].text.endswith("deploy with `--accept-loss alpha/default/ledger`")


async def test_every_attempt_needs_consent(store: Store, world: World) -> None:
    result = await run(store, accepting(), stage(losing(world.step("a", fails=[Transient("busy")]), [], [CLAIM])))
    assert (result.state, world.log.count("apply a"), world.made) == ("failed", 1, set())


@pytest.mark.parametrize(("consent", "applied"), [(accepting(), False), (accepting("a"), True), (DESTRUCTION, True)])
async def test_a_step_with_unknown_losses_needs_consent_too(
    store: Store, world: World, consent: Consent, applied: bool
) -> None:
    await run(store, consent, stage(losing(world.step("a"), Unreachable("the API is away"))))
    assert ("apply a" in world.log) == applied
    assert any("the API is away" in text for text in warnings(store))


async def test_a_step_waits_until_its_losses_are_known(store: Store, world: World) -> None:
    result = await run(store, accepting(), stage(losing(world.step("a"), Unreachable("the API is away"), [])))
    assert result.state == "succeeded"


@pytest.mark.parametrize("obstacle", ["lock", "version"])
async def test_nothing_stays_prepared_for_a_run_that_is_refused(store: Store, obstacle: str) -> None:
    if obstacle == "lock":
        acquire(store, "lab")
    base = 7 if obstacle == "version" else None
    request = RunRequest("lab", "deploy", "one", base, prepare=lambda: store.values.set("lab", "alpha", "request", 1))
    with pytest.raises(Refusal, match="a run by" if obstacle == "lock" else "deployed in the meantime"):
        await Run(store, request, []).execute()
    assert (store.values.all("lab", "alpha"), store.deployments.list("lab")) == ({}, [])
