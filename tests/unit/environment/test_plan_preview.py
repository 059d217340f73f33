"""Previews of plans: how long, which votes, what is worth a second look."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.api.home.runs import PlanStep
from core.backend.runs.plan_steps import plan_steps
from core.backend.runs.preview import estimate, preview_of
from core.engine.plan import PlannedStep
from core.engine.step import Change, Report, Step
from core.model.document import parse
from core.model.environment import Environment
from core.model.phases import Phase


def environment(workers: int) -> Environment:
    return parse(f"""
environment: lab
provider: {{kind: simulated}}
components:
  - {{kind: KubernetesCluster, name: alpha, version: "1.36", workers: {{count: {workers}, max: 6}}}}
""")


def planned(id: str, target: str, phase: Phase, *changes: Change, trouble: str = "") -> PlannedStep:
    async def probe() -> Sequence[Change]:
        return changes

    async def apply(pending: Sequence[Change], report: Report) -> None:
        raise AssertionError("a preview applies nothing")

    return PlannedStep(Step(id, "alpha", target, phase, f"{phase} of {target}", probe, apply), changes, trouble)


CREATE = Change("create", "machine kube-5", after="10.0.0.15")
DELETE = Change("delete", "machine kube-4", before="there")


def test_machines_are_worked_on_beside_each_other() -> None:
    def step(target: str, seconds: float | None) -> PlanStep:
        return PlanStep(target, "alpha", target, "create", "", "", (), seconds)

    assert estimate([step("a", 3), step("a", 4), step("b", 6), step("c", None)]) == 7
    assert estimate([step("a", None)]) is None


def test_the_votes_before_and_after_are_told() -> None:
    steps = [planned("x", "kube-5", Phase.CREATE, CREATE)]
    preview = preview_of(environment(4), environment(2), plan_steps(steps, {"create": 3.0}), simulated=True)
    quorum = preview.quorums[0]
    assert (quorum.voters_before, quorum.voters_after, quorum.tolerates_before, quorum.tolerates_after) == (3, 5, 1, 2)
    assert quorum.joining == ("kube-4", "kube-5")
    assert preview.seconds == 3.0
    assert preview.risks == ()
    assert preview.simulated


def test_a_smaller_quorum_and_what_could_not_be_seen_are_risks() -> None:
    steps = [
        planned("x", "kube-4", Phase.DELETE_MACHINE, DELETE),
        planned("y", "kube-2", Phase.ETCD, trouble="no answer"),
        planned("z", "kube-3", Phase.ETCD),
    ]
    preview = preview_of(environment(1), environment(4), plan_steps(steps, {}), simulated=False)
    assert [step.id for step in preview.steps] == ["x", "y"]
    assert preview.risks == (
        "etcd of alpha will tolerate the loss of 1, not of 2",
        "1 step could not be probed: the plan may be longer, and lose more",
        "the first cause: no answer",
    )


def test_a_step_s_advice_is_a_risk() -> None:
    step = replace(planned("x", "alpha", Phase.PREPARE_UPGRADE, CREATE), advice=("an API ends",))
    preview = preview_of(environment(2), environment(2), plan_steps([step], {}), simulated=False)
    assert preview.risks == ("an API ends",)


def test_a_secret_s_difference_is_never_told() -> None:
    secret = Change("create", "token", before="", after="very secret", secret=True)
    preview = preview_of(
        environment(2), None, plan_steps([planned("x", "kube-1", Phase.AUTHORITIES, secret)], {}), simulated=False
    )
    assert preview.steps[0].changes[0].diff == ()
    assert preview.quorums[0].voters_before == 0
