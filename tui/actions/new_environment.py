"""Creates an environment: asks for machines or a cloud, has the backend inspect them, and opens its proposal."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from core.api.home.init import InitRequest
from tui.actions.drafts import open_form
from tui.documents.init_dialogs import InitDialogs

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def new(screen: MainView, destinations: Sequence[str] = ()) -> None:
    """Guide the user from the first dialog to the form of a new environment.

    After an error or a closed question, the first dialog reappears with the user's input.
    """
    request: InitRequest | None = InitRequest("site" if destinations else "lab", tuple(destinations))
    dialogs = InitDialogs(screen.app, screen.shared)
    while request and (request := await dialogs.ask_where(request)):
        if text := await dialogs.propose(request):
            await open_form(screen, f"New environment {request.environment}", text, None)
            return
