"""The question before a run, which has the summary of its plan."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.home.runs import PlanStep
from core.progress.plan_summary import NOTHING, plan_summary
from core.support.errors import Refusal, Trouble
from tui.actions.affected import describe_affected
from tui.actions.deploying import Deployment
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.question import Question
from tui.dialogs.questions import question as question_of
from tui.state.console_actions import Offer
from tui.widgets.text import Tone

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_SOURCE = re.compile(r" – https://\S+$")


async def confirm_run(screen: MainView, title: str, planned: Callable[[], Awaitable[Question]]) -> bool:
    """Open a question at once, so that it takes the keys; it can be confirmed when `planned` has completed it."""
    waiting = Question(title, [("comparing the machines with the document…", "dim")], "", defaults_to_no=True)
    dialog = ConfirmScreen(screen.shared, waiting, complete=planned)
    answer = await screen.app.push_screen_wait(dialog)
    if dialog.error is not None:
        raise dialog.error
    return answer


async def confirm_deployment(screen: MainView, offer: Offer, deployment: Deployment) -> bool:
    """Ask before a deployment. Its title does not say what it does, so Enter alone restarts nothing either."""
    asked = question_of(offer)

    async def planned() -> Question:
        try:
            plan = await deployment.plan()
        except Trouble as trouble:
            return _without_plan(asked, trouble)
        cautious = replace(asked, defaults_to_no=_does(plan.steps, "Restarts"))
        return with_plan(cautious, plan.steps, (*plan.notes, *plan.risks))

    return await confirm_run(screen, asked.title, planned)


async def confirm_action(screen: MainView, offer: Offer) -> bool:
    """Ask before an action on a component.

    Raises:
        Trouble: the action would be refused.
    """
    api, order = screen.shared.backend(), (offer.selection.environment.environment, offer.selection.place)

    async def planned() -> Question:
        try:
            steps = await api.runs.action_steps(*order, offer.action.id, None)
        except Trouble as trouble:
            if isinstance(trouble, Refusal):
                # This raises it again, unless the action only has to wait in a server's queue.
                await api.runs.losses(*order, offer.action.id)
            return _without_plan(question_of(offer, await describe_affected(api, offer)), trouble)
        return with_plan(question_of(offer, await describe_affected(api, offer, steps)), steps)

    return await confirm_run(screen, question_of(offer).title, planned)


def with_plan(question: Question, steps: Sequence[PlanStep], warnings: Sequence[str] | None = None) -> Question:
    """Add the summary and the warnings, without their sources; Enter alone then removes and loses nothing."""
    texts = [_SOURCE.sub("", text) for text in (_warnings(steps) if warnings is None else warnings)]
    if not steps:
        nothing: tuple[str, Tone] = ("Nothing to do on the machines.", "text")
        return replace(question, sentences=[nothing, *question.sentences], warnings=texts)
    is_risky = question.defaults_to_no or any(step.trouble for step in steps) or _does(steps, "Removes", "Loses")
    return replace(question, summary=plan_summary(steps), warnings=texts, defaults_to_no=is_risky)


def _without_plan(question: Question, trouble: Trouble) -> Question:
    """Say that there is no plan; a run may be the way to repair what prevents one."""
    sentences: list[tuple[str, Tone]] = [(f"What it would do is unknown: {trouble}", "warn"), *question.sentences]
    return replace(question, sentences=sentences, defaults_to_no=True)


def _does(steps: Sequence[PlanStep], *verbs: str) -> bool:
    """Whether the summary names something for one of these verbs."""
    return any(verb in verbs and not phrase.startswith(NOTHING) for verb, phrase in plan_summary(steps).items())


def _warnings(steps: Sequence[PlanStep]) -> list[str]:
    refusals = (f"the run would fail: {step.trouble}" for step in steps if step.refused)
    return list(dict.fromkeys((*refusals, *(advice for step in steps for advice in step.advice))))
