"""Hides the output of chart templates, in plans and in live runs' diffs, from readers who may not deploy."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

import msgspec

from core.api.home.runs import PlanChange, PlanStep
from core.api.team.tasks import StoredPlan
from core.engine.events import ApplyStarted, Event
from core.engine.step import Loss
from core.environment.kinds import TEMPLATED
from core.model.ports.opening import Opening
from core.server.access.callers import Caller
from core.support.redact import redact
from core.support.spelling import counted

_WITHHELD = "the reason may contain secrets, and is shown to those who may deploy"
_NOTE = "what a chart has made of real secrets is shown to those who may deploy"


def shown_plan(reader: Caller, plan: StoredPlan) -> StoredPlan:
    """The plan without the output of templates, unless they were rendered without secrets or the reader may deploy."""
    if plan.blind or reader.may("deploy", plan.environment):
        return plan
    steps = tuple(_without_output(step) if is_rendered(step) else step for step in plan.steps)
    return replace(plan, steps=steps, losses=_without_reasons(plan.losses))


def shown_losses(reader: Caller, environment: str, losses: Sequence[Loss]) -> Sequence[Loss]:
    return losses if reader.may("deploy", environment) else _without_reasons(losses)


def shown_event(reader: Caller, environment: str, event: Event) -> Event:
    """A run's event with the secrets in its diff withheld, unless the reader may deploy.

    A run renders with the real secrets, no matter who planned it.
    """
    if not isinstance(event, ApplyStarted) or reader.may("deploy", environment):
        return event
    return msgspec.structs.replace(event, diff=_NOTE if _is_release(event.step) else redact(event.diff))


def _is_release(step: str) -> bool:
    return step.rpartition("/")[2] in TEMPLATED


def is_rendered(step: PlanStep) -> bool:
    """Whether templates decide what the step does.

    They receive secrets, and can write them anywhere and in any form.
    """
    return step.phase in TEMPLATED


def _without_output(step: PlanStep) -> PlanStep:
    trouble, changes = step.trouble and f"it failed; {_WITHHELD}", tuple(_subjects(step.changes))
    # A template can put a secret into a host name, a network, or the number of a port.
    hidden = (Opening(f"ports of {step.component} (hidden)", "", None, "", "", ()),)
    opens, closes = step.opens and hidden, step.closes and hidden
    losses = _without_reasons(step.losses)
    return replace(step, trouble=trouble, changes=changes, advice=(_NOTE,), losses=losses, opens=opens, closes=closes)


def _subjects(changes: Sequence[PlanChange]) -> Iterator[PlanChange]:
    """The changes reduced to the names of existing objects and the numbers of new objects and hooks.

    Existing names are no secret, whereas a template has just generated the new ones.
    """
    for change in changes:
        if change.action in ("update", "delete"):
            yield PlanChange(change.action, change.subject, change.secret or bool(change.diff), ())
    for action, noun in (("create", "object"), ("run", "hook")):
        if count := sum(change.action == action for change in changes):
            yield PlanChange(action, counted(count, noun), True, ())


def _without_reasons(losses: Iterable[Loss]) -> tuple[Loss, ...]:
    """The losses, without the text of a release's unknown loss.

    Such a loss has its step's id as its name, and that step's error in its text.
    """
    return tuple(
        replace(loss, text=f"what this release would lose is unknown; {_WITHHELD}")
        if loss.kind == "unknown" and _is_release(loss.name)
        else loss
        for loss in losses
    )
