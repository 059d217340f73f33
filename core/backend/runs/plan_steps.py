"""The steps of a plan as data and as lines of text."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from core.api.home.runs import SIMULATED, PlanChange, PlanStep
from core.engine.changes import ACTION_SYMBOLS, diff_lines
from core.engine.consent import accepting_options, loss_lines
from core.engine.plan import PlannedStep
from core.engine.step import Change, Loss
from core.support.redact import redact


def plan_steps(planned: Iterable[PlannedStep], durations: Mapping[str, float]) -> tuple[PlanStep, ...]:
    """The steps that would do something, or could not be probed; `durations` are seconds of a phase in former runs."""
    return tuple(_step(each, durations.get(each.step.phase)) for each in planned if each.changes or each.trouble)


def steps_as_json(steps: Iterable[PlanStep], *, simulated: bool) -> list[dict[str, Any]]:
    """The steps as `plan --json` prints them."""
    found = [asdict(step) | {"simulated": simulated} for step in steps]
    return [{key: value for key, value in step.items() if key != "seconds"} for step in found]


def _step(planned: PlannedStep, seconds: float | None) -> PlanStep:
    step = planned.step
    changes = tuple(_change(change) for change in planned.changes)
    known = (step.id, step.component, step.target, step.phase, step.title)
    return PlanStep(*known, planned.trouble, changes, seconds, planned.advice, planned.losses)


def _change(change: Change) -> PlanChange:
    diff = () if change.secret else tuple(line[0] + redact(line[1:]) for line in diff_lines(change))
    return PlanChange(change.action, change.subject, change.secret, diff)


def step_lines(steps: Sequence[dict[str, Any]]) -> list[str]:
    """The plan as text, grouped by machine, with its losses at the end; empty where nothing is to be done."""
    lines: list[str] = [SIMULATED] if any(step["simulated"] for step in steps) else []
    for target in dict.fromkeys(step["target"] for step in steps):
        lines.append(target)
        for step in steps:
            if step["target"] == target:
                lines += _text(step)
    return lines + _losses(steps)


def _losses(steps: Sequence[dict[str, Any]]) -> list[str]:
    losses = [Loss(**loss) for step in steps for loss in step["losses"]]
    lines = []
    if losses:
        listed = (f"  {line}" for line in loss_lines(losses))
        lines += ["", "LOST FOR GOOD:", *listed, f"To accept this without a question: {accepting_options(losses)}"]
    if any(step["trouble"] for step in steps):
        lines += ["", "The steps marked with ? could not be checked: what they would change or lose is unknown."]
    return lines


def _text(step: dict[str, Any]) -> list[str]:
    lines = [f"  {step['title']}  ({step['id']})"]
    if step["trouble"]:
        lines.append(f"    ? {step['trouble']}")
    lines += [f"    ! {text}" for text in step["advice"]]
    for change in step["changes"]:
        hidden = "  (content hidden)" if change["secret"] else ""
        lines.append(f"    {ACTION_SYMBOLS[change['action']]} {change['action']} {change['subject']}{hidden}")
        lines += [f"        {line}" for line in change["diff"]]
    return lines
