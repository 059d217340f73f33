"""A plan as JSON and as lines of text."""

from __future__ import annotations

import shutil
import sys
import textwrap
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any

from core.api.home.losses import WRITES_SINCE, accepting_options, fate, loss_lines
from core.api.home.plans import Plan
from core.api.home.reports import ACTION_SYMBOLS
from core.api.home.runs import SIMULATED, PlanStep
from core.cli.output import can_redraw, say
from core.cli.running import REFUSED, print_json, stop
from core.progress.opened_ports import opening_lines
from core.progress.plan_summary import for_reading, machines_first, plan_summary

if TYPE_CHECKING:
    from core.api.team.tasks import StoredPlan

NO_CHANGES = "no changes: everything matches the document"
_KEEPING = "With `gondolier rollback --keep-data`, only the version goes back."


def print_plan(environment: str, plan: Plan, *, as_json: bool) -> None:
    """Print the steps; a server's id for the plan follows on standard error, because the JSON is a list."""
    if as_json:
        print_json(plan_json(plan))
    for line in () if as_json else shown_plan(environment, plan):
        say(line)
    if plan.id is not None:
        say(f"note: this is plan {plan.id}; `gondolier deploy {environment} --plan {plan.id}` deploys it", err=True)


def stop_if_refused(plan: Plan) -> None:
    """Exit with the code of a refusal if a run of this plan is certain to fail."""
    if refused := [step.id for step in plan.steps if step.refused]:
        stop(REFUSED, f"refused: a run would fail at {', '.join(refused)}")


def noted_plan(stored: StoredPlan) -> Plan:
    """The steps of a server's plan, after what else there is to know was said on standard error."""
    notes = [f"warning: {warning}" for warning in stored.warnings]
    if stored.stale:
        notes.append(f"warning: plan {stored.id} is stale: {stored.stale}")
    elif stored.needs_approval and not stored.approved_by:
        notes.append(f"note: it needs a second person's `gondolier approve {stored.environment} {stored.id}`")
    for note in notes:
        say(note, err=True)
    return Plan(stored.steps, stored.simulated, None if stored.stale else stored.id)


def plan_json(plan: Plan) -> list[dict[str, Any]]:
    """The steps as `plan --json` prints them."""
    steps = [asdict(step) | {"simulated": plan.simulated} for step in plan.steps]
    return [{key: value for key, value in step.items() if key != "seconds"} for step in steps]


def shown_plan(environment: str, plan: Plan, *, brief: bool = False) -> list[str]:
    """The plan's lines for standard output.

    A terminal gets a summary first; with `brief`, a plan that does not fit on it is reduced to its notable steps.
    """
    if not (plan.steps and sys.stdout.isatty()):
        return plan_lines(plan) or [NO_CHANGES]
    size = shutil.get_terminal_size()
    summary = _summary_lines(environment, plan, size.columns)
    lines = [*summary, "", *plan_lines(replace(plan, steps=tuple(map(for_reading, machines_first(plan.steps)))))]
    if len(lines) < size.lines or not can_redraw():
        return lines
    if not brief:
        # Repeat the summary, because its first copy has scrolled off the screen.
        return [*lines, "", *summary]
    notable = tuple(
        replace(for_reading(step), changes=()) for step in plan.steps if step.trouble or step.advice or step.losses
    )
    hint = f"--verbose or `gondolier plan {environment}` shows each step with its diff."
    return [*summary, hint, *plan_lines(Plan(notable, simulated=False)), ""]


def _summary_lines(environment: str, plan: Plan, width: int) -> list[str]:
    # No number of steps: a run also counts those that it only checks, and those that earlier changes make necessary.
    lines = [f"Plan of {environment}{', simulated' if plan.simulated else ''}"]
    for verb, phrase in plan_summary(plan.steps).items():
        label = f"  {verb:<10}"
        lines += textwrap.wrap(
            phrase, max(width, 30), initial_indent=label, subsequent_indent=" " * len(label), break_on_hyphens=False
        )
    return lines


def plan_lines(plan: Plan) -> list[str]:
    """The plan as text, grouped by machine, with its losses at the end; empty if there is nothing to do."""
    lines = [SIMULATED] if plan.simulated and plan.steps else []
    for target in dict.fromkeys(step.target for step in plan.steps):
        lines += [target, *(line for step in plan.steps if step.target == target for line in _step_lines(step))]
    return lines + _closing_lines(plan)


def _step_lines(step: PlanStep) -> list[str]:
    lines = [f"  {step.title}  ({step.id})"]
    if step.trouble:
        lines.append(f"    {'refused:' if step.refused else '?'} {step.trouble}")
    lines += [f"    ! {text}" for text in step.advice]
    lines += [f"    > {text}" for text in opening_lines(step.opens or (), step.closes)]
    for change in step.changes:
        hidden = "  (content hidden)" if change.secret else ""
        lines.append(f"    {ACTION_SYMBOLS[change.action]} {change.action} {change.subject}{hidden}")
        lines += [f"        {line}" for line in change.diff]
    return lines


def _closing_lines(plan: Plan) -> list[str]:
    lines = []
    if losses := [loss for step in plan.steps for loss in step.losses]:
        listed = (f"  {line}" for line in loss_lines(losses))
        lines += ["", f"{fate(losses).upper()}:", *listed]
        if all(loss.text.startswith(WRITES_SINCE) for loss in losses):
            lines.append(_KEEPING)
        lines.append(f"To accept this without a question: {accepting_options(losses)}")
    if any(step.trouble and not step.refused for step in plan.steps):
        lines += ["", "The steps marked with ? could not be checked: what they would change or lose is unknown."]
    return lines
