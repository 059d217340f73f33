"""The preview of a deployment: steps, estimated duration, risks."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from core.api.home.runs import PlanStep, Preview, Quorum
from core.cluster.spec.membership import cluster_voters, tolerance
from core.model.environment import Environment
from core.model.schema.machine_names import machines
from core.support.spelling import counted


def preview_of(
    environment: Environment, deployed: Environment | None, steps: tuple[PlanStep, ...], *, simulated: bool
) -> Preview:
    """The preview of a plan."""
    quorums = tuple(_quorums(environment, deployed))
    return Preview(
        environment.name, steps, quorums, estimate(steps), tuple(_risks(steps, quorums, deployed)), simulated
    )


def estimate(steps: Sequence[PlanStep]) -> float | None:
    """The estimated seconds of the busiest target, since targets run in parallel; None if unknown."""
    sums: dict[str, float] = defaultdict(float)
    for step in steps:
        sums[step.target] += step.seconds or 0
    return max(sums.values(), default=0) or None


def _quorums(environment: Environment, deployed: Environment | None) -> Iterator[Quorum]:
    before = _voters(deployed) if deployed is not None else {}
    after = _voters(environment)
    for cluster in dict.fromkeys((*before, *after)):
        old, new = before.get(cluster, ()), after.get(cluster, ())
        if old != new:
            joining = tuple(name for name in new if name not in old)
            leaving = tuple(name for name in old if name not in new)
            yield Quorum(cluster, len(old), len(new), tolerance(len(old)), tolerance(len(new)), joining, leaving)


def _voters(environment: Environment) -> dict[str, tuple[str, ...]]:
    return {cluster.name: cluster_voters(machines(cluster), cluster.etcd.voters) for cluster in environment.clusters()}


def _risks(steps: Sequence[PlanStep], quorums: Sequence[Quorum], deployed: Environment | None) -> Iterator[str]:
    if deployed is not None:
        for quorum in quorums:
            if quorum.tolerates_after < quorum.tolerates_before:
                yield f"etcd of {quorum.cluster} will tolerate the loss of {quorum.tolerates_after}, not of " + str(
                    quorum.tolerates_before
                )
    yield from dict.fromkeys(text for step in steps for text in step.advice)
    yield from (f"the run would fail at {step.title}" for step in steps if step.refused)
    unseen = [step.trouble for step in steps if step.trouble and not step.refused]
    if unseen:
        yield f"{counted(len(unseen), 'step')} could not be probed: the plan may be longer, and lose more"
        yield f"the first cause: {unseen[0]}"
