"""Sets the count of workers, gateways or replicas, in one run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.actions import action
from core.actions.declared import SCALING_OF
from core.api.home.losses import names_to_accept
from core.api.home.runs import PlanStep
from core.support.errors import Refusal
from tui.actions.consent import accept_losses
from tui.actions.main_view import MainView
from tui.actions.run_question import confirm_run, with_plan
from tui.dialogs.ask import AskScreen
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.state.console_actions import Offer
from tui.widgets.background_work import show_wait
from tui.widgets.messages import Notice


@dataclass(frozen=True, slots=True)
class _Count:
    noun: str
    present: int
    least: int
    most: int

    def problem(self, text: str) -> str:
        if self.least <= int(text) <= self.most:
            return ""
        fix = "; for more, raise `max` in the document" if int(text) > self.most and self.noun != "replicas" else ""
        return f"enter {self.least} to {self.most}{fix}"


async def set_count(screen: MainView, offer: Offer) -> None:
    """Ask for the count, and scale to it."""
    count = _count_of(offer)
    limits = f"{count.present} now; {count.least} to {count.most} are possible"
    field = Field("count", count.noun.capitalize(), "number", str(count.present), help=limits, check=count.problem)
    values = await screen.app.push_screen_wait(AskScreen(screen.shared, Question(offer.title, [], "Continue"), [field]))
    if values is not None and values["count"] == count.present:
        screen.show_notice(Notice(f"{offer.target}: the count is {count.present} already", "unknown"))
    elif values is not None:
        await _scale(screen, offer, count, int(values["count"] or 0))


def _count_of(offer: Offer) -> _Count:
    # Imported late, because it imports pydantic, which a console with only a kubeconfig does not need.
    from core.model.schema.pod import MAX_REPLICAS

    component, noun = offer.selection.component, offer.action.id.removeprefix("set-")
    assert component is not None, "this action is only offered for components"
    if pool := next((pool for pool in component.pools if pool.name == offer.selection.part), None):
        return _Count(noun, pool.count, 0, pool.max)
    present = getattr(component, noun)
    return _Count(noun, present, min(1, present), getattr(component, f"{noun}_max", MAX_REPLICAS))


async def _scale(screen: MainView, offer: Offer, count: _Count, wanted: int) -> None:
    runs, environment = screen.shared.backend().runs, offer.selection.environment.environment
    order = environment, offer.selection.place, offer.action.id, wanted
    steps: list[PlanStep] = []

    async def planned() -> Question:
        steps.extend(await _checked_steps(screen, offer, wanted, "up" if wanted > count.present else "down"))
        change = f"{count.noun}: {count.present} now, then {wanted}"
        asked = Question(offer.title, [(change, "strong")], f"Scale to {wanted}", defaults_to_no=wanted < count.present)
        return with_plan(asked, steps)

    if not await confirm_run(screen, offer.title, planned):
        return
    losses = [loss for step in steps for loss in step.losses]
    if await accept_losses(screen, environment, losses):
        show_wait(f"{environment}: starting the run", can_cancel=False)
        await runs.set_count(*order, names_to_accept(losses))
        await screen.show_run(environment)


async def _checked_steps(screen: MainView, offer: Offer, wanted: int, direction: str) -> Sequence[PlanStep]:
    """The steps of the scaling.

    Raises `Refusal` if a guardrail denies this direction, or the run is certain to fail.
    """
    selection, name = offer.selection, offer.action.id
    if reason := action(f"{SCALING_OF[name]}-{direction}").refusal(selection):
        raise Refusal(reason)
    steps = await screen.shared.backend().runs.action_steps(
        selection.environment.environment, selection.place, name, wanted
    )
    if refused := [step.trouble for step in steps if step.refused]:
        raise Refusal(refused[0])
    return steps
