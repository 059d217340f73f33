"""Starts deployments and actions, after the user has typed the name of each loss."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.home.losses import fate, loss_lines, names_to_accept
from tui.dialogs.ask import AskScreen
from tui.dialogs.form import Field, confirmation_field
from tui.dialogs.question import Question
from tui.widgets.background_work import show_wait
from tui.widgets.messages import Notice
from tui.widgets.text import Tone

if TYPE_CHECKING:
    from core.api.home.losses import Loss
    from tui.actions.main_view import MainView

_MAX_LISTED = 4
"""Losses that the question describes, at most, so that its fields fit on a small screen."""


async def start_run(
    screen: MainView,
    environment: str,
    place: str = "",
    action: str = "",
    *,
    check: Callable[[], Awaitable[object]] | None = None,
) -> bool:
    """Start and follow a deployment, or an action on a place; returns False if the user does not accept its losses.

    `check` may refuse it at the last moment.
    """
    runs = screen.shared.backend().runs
    show_wait(f"{environment}: checking whether anything would be lost")
    losses = await runs.losses(environment, place, action)
    if not await accept_losses(screen, environment, losses):
        return False
    accepted = names_to_accept(losses)
    show_wait(f"{environment}: starting the run", can_cancel=False)
    if check is not None:
        await check()
    await (runs.act(environment, place, action, accepted) if action else runs.deploy(environment, accepted))
    await screen.show_run(environment)
    return True


async def accept_losses(screen: MainView, environment: str, losses: Sequence[Loss]) -> bool:
    """Whether there are no losses, or the user has typed their names."""
    if losses:
        dialog = AskScreen(screen.shared, loss_question(environment, losses), loss_fields(losses))
        if await screen.app.push_screen_wait(dialog) is None:
            screen.show_notice(Notice(f"{environment}: nothing was changed", "unknown"))
            return False
    return True


def loss_question(environment: str, losses: Sequence[Loss]) -> Question:
    """The question before a run that loses something."""
    lines = loss_lines(losses)
    sentences: list[tuple[str, Tone]] = [(line, "warn") for line in lines[:_MAX_LISTED]]
    if len(lines) > _MAX_LISTED:
        sentences.append((f"and {len(lines) - _MAX_LISTED} more", "dim"))
    sentences.append(("Type each name to accept its loss.", "text"))
    return Question(
        f"{fate(losses).capitalize()} in {environment}", sentences, "Accept and continue", defaults_to_no=True
    )


def loss_fields(losses: Sequence[Loss]) -> list[Field]:
    """A field for each name that has to be typed, with the text of its loss as its help."""
    texts = {loss.name: loss.text for loss in losses}
    return [replace(confirmation_field(name, name, texts[name]), name=name) for name in names_to_accept(losses)]
