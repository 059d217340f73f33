"""Starts orders and shows their progress: a run in the Deployment tab, any other order on a report screen."""

from __future__ import annotations

from dataclasses import replace

from core.api.home.foreground import Outcome
from core.api.home.losses import NotAccepted, names_to_accept
from core.api.home.orders import Order
from core.support.errors import Refusal
from tui.actions.consent import accept_losses
from tui.actions.main_view import MainView
from tui.lifecycle.asking import (
    confirm,
)
from tui.lifecycle.report_screen import STATES, Progress, ReportScreen
from tui.state.shared import describe_error
from tui.widgets.background_work import show_wait, start_worker
from tui.widgets.messages import Notice


def _start(screen: MainView, title: str, environment: str, order: Order) -> tuple[Progress, list[Exception]]:
    """Start an order; return its progress and a list that receives its error.

    A notice reports the outcome, on whichever screen is open by then.
    """
    progress, errors = Progress(environment, screen.shared.clock), list[Exception]()

    async def follow() -> None:
        try:
            outcome = await screen.shared.backend().orders.run(environment, order, progress)
        except Exception as error:
            errors.append(error)
            outcome = Outcome("refused" if isinstance(error, Refusal) else "failed", describe_error(error))
        progress.end(outcome.state, outcome.message, simulated=outcome.simulated)
        # The user may be away when a long order fails.
        lasting = outcome.state == "failed"
        screen.show_notice(Notice(f"{title}: {outcome.message}", STATES[outcome.state], lasting=lasting))

    start_worker(screen.app.screen_stack[0], follow, "orders", exclusive=False)
    return progress, errors


async def report_order(screen: MainView, title: str, environment: str, order: Order) -> None:
    """Start an order that has no stages, and show its report until the user closes it."""

    async def cancel() -> None:
        if await confirm(screen, f"{title}: cancel it?", "What it has done so far stays.", "Cancel it"):
            await screen.shared.backend().orders.cancel(environment, order)

    progress, _ = _start(screen, title, environment, order)
    progress.line("", "", "info", "started; it goes on if you quit the console")
    await screen.app.push_screen_wait(ReportScreen(screen.shared, title, progress, cancel))


async def run_order(screen: MainView, title: str, environment: str, order: Order) -> bool:
    """Start an order and show its run. Returns False if the run needs further losses, and the user declines them.

    Raises:
        Trouble: the run could not begin.
    """
    show_wait(f"{environment}: starting the run", can_cancel=False)
    progress, errors = _start(screen, title, environment, order)
    await progress.begun.wait()
    for error in errors:
        accepted = await accept_refused(screen, environment, error)
        return accepted is not None and await run_order(screen, title, environment, replace(order, accepted=accepted))
    # A restore may have brought back an environment that the tree does not have yet.
    if screen.status_of(environment) is None:
        screen.action_retry()
    await screen.show_run(environment)
    # The first line says whom a server's task waits for, while the tab still shows another run.
    screen.show_notice(Notice(f"{title}: {progress.lines[0].text}", progress.state, lambda: len(progress.lines) == 1))
    return True


async def accept_refused(screen: MainView, environment: str, error: Exception) -> tuple[str, ...] | None:
    """Ask the user to accept the losses that a refusal names; returns their names, or None if the user declines.

    Any other error is raised again.
    """
    if not (isinstance(error, NotAccepted) and error.losses):
        raise error
    return tuple(names_to_accept(error.losses)) if await accept_losses(screen, environment, error.losses) else None
