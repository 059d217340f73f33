"""The steps of a plan as plain data."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from core.api.home.runs import PlanChange, PlanStep
from core.engine.changes import diff_lines
from core.engine.plan import PlannedStep
from core.engine.step import Change
from core.model.phases import Phase
from core.support.redact import redact


def plan_steps(planned: Iterable[PlannedStep], durations: Mapping[str, float]) -> tuple[PlanStep, ...]:
    """The steps that would change something or could not be probed.

    `durations` has the seconds that each phase took in earlier runs.
    """
    return tuple(
        _step(probed, durations.get(probed.step.phase.stored))
        for probed in _with_certain_refusals(planned)
        if probed.changes or probed.trouble
    )


def _with_certain_refusals(planned: Iterable[PlannedStep]) -> Iterator[PlannedStep]:
    """Clear the refusal of each step that follows a change, because that change may remove its cause.

    Creating a namespace or a pull secret does not count as such a change.
    """
    changing: set[str] = set()
    for probed in planned:
        follows_change = bool(changing & (probed.step.dependencies | probed.step.behind))
        if follows_change or (probed.changes and probed.step.phase not in (Phase.NAMESPACE, Phase.REGISTRY_LOGIN)):
            changing.add(probed.step.id)
        yield replace(probed, refused=False) if follows_change else probed


def _step(planned: PlannedStep, seconds: float | None) -> PlanStep:
    step = planned.step
    changes = tuple(_change(change) for change in planned.changes)
    identity = (step.id, step.component, step.target, step.phase.stored, step.title)
    opens = tuple(dict.fromkeys(opening for change in planned.changes for opening in change.opens))
    closes = tuple(dict.fromkeys(opening for change in planned.changes for opening in change.closes))
    return PlanStep(
        *identity, planned.trouble, changes, seconds, planned.advice, planned.losses, planned.refused, opens, closes
    )


def _change(change: Change) -> PlanChange:
    diff = () if change.secret else tuple(line[0] + redact(line[1:]) for line in diff_lines(change))
    return PlanChange(change.action, change.subject, change.secret, diff)
