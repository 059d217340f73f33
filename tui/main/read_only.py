"""The key that makes an environment or a context read-only, or writable again."""

from __future__ import annotations

from tui.main.base_screen import BaseScreen
from tui.state.shared import describe_error
from tui.widgets.messages import Notice


async def toggle_read_only(screen: BaseScreen, environment: str) -> None:
    """Switch the mode, and say which one it is now."""
    try:
        read_only = await screen.discovery.toggle_read_only(environment)
    except Exception as error:
        screen.show_notice(Notice(describe_error(error)))
        return
    text = "is now read-only: changes are refused" if read_only else "is no longer read-only"
    screen.show_notice(Notice(f"{environment} {text}", "ready"))
    screen.offers_changed()
