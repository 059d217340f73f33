"""Leaving the console, with a question if runs are in progress."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.status import LIVE_RUN
from tui.main.base_screen import BaseScreen
from tui.state.shared import describe_error
from tui.widgets.messages import Notice


async def quit_console(screen: BaseScreen) -> None:
    """End the console; ask first if runs are in progress."""
    running = await _live_runs(screen)
    if running:
        from tui.main.quit_screen import QuitScreen

        answer = await screen.app.push_screen_wait(QuitScreen(screen.shared, running))
        if answer in ("stay", None) or (answer == "stop" and not await _cancel_runs(screen, running)):
            return
    screen.app.exit()


async def _live_runs(screen: BaseScreen) -> Sequence[str]:
    """The environments with a run in progress, read from the database because the statuses may be out of date."""
    if screen.shared.api is None:
        return screen.statuses.running
    try:
        listed = await screen.shared.api.environments.list()
    except Exception:
        # An unreachable database must not prevent the user from leaving; the known statuses are the next best source.
        return screen.statuses.running
    return [status.environment for status in listed if status.status in LIVE_RUN]


async def _cancel_runs(screen: BaseScreen, running: Sequence[str]) -> bool:
    """Cancel the runs; on an error, report it and return False, which keeps the console open."""
    try:
        for environment in running:
            await screen.shared.backend().runs.cancel(environment)
    except Exception as error:
        screen.show_notice(Notice(describe_error(error)))
        return False
    return True
