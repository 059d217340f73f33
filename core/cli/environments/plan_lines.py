"""A plan as JSON and as lines of text."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from core.api.home.losses import accepting_options, loss_lines
from core.api.home.plans import Plan
from core.api.home.reports import ACTION_SYMBOLS
from core.api.home.runs import SIMULATED, PlanStep

NO_CHANGES = "no changes: everything matches the document"


def plan_json(plan: Plan) -> list[dict[str, Any]]:
    """The steps as `plan --json` prints them."""
    steps = [asdict(step) | {"simulated": plan.simulated} for step in plan.steps]
    return [{key: value for key, value in step.items() if key != "seconds"} for step in steps]


def plan_lines(plan: Plan) -> list[str]:
    """The plan as text, grouped by machine, with its losses at the end; empty if there is nothing to do."""
    lines = [SIMULATED] if plan.simulated and plan.steps else []
    for target in dict.fromkeys(step.target for step in plan.steps):
        lines += [target, *(line for step in plan.steps if step.target == target for line in _step_lines(step))]
    return lines + _closing_lines(plan)


def _step_lines(step: PlanStep) -> list[str]:
    lines = [f"  {step.title}  ({step.id})"]
    if step.trouble:
        lines.append(f"    ? {step.trouble}")
    lines += [f"    ! {text}" for text in step.advice]
    for change in step.changes:
        hidden = "  (content hidden)" if change.secret else ""
        lines.append(f"    {ACTION_SYMBOLS[change.action]} {change.action} {change.subject}{hidden}")
        lines += [f"        {line}" for line in change.diff]
    return lines


def _closing_lines(plan: Plan) -> list[str]:
    lines = []
    if losses := [loss for step in plan.steps for loss in step.losses]:
        listed = (f"  {line}" for line in loss_lines(losses))
        lines += ["", "LOST FOR GOOD:", *listed, f"To accept this without a question: {accepting_options(losses)}"]
    if any(step.trouble for step in plan.steps):
        lines += ["", "The steps marked with ? could not be checked: what they would change or lose is unknown."]
    return lines
