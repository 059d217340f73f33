"""Takes back an action on live objects, after showing what that changes."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING

from core.api.live.writing import REVERT, Undoable
from core.api.objects import ClusterRef
from tui.actions.writing.confirming import with_guardrails
from tui.compare.preview_screen import PreviewScreen
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_PATIENCE = 5.0


async def undo_latest(screen: MainView) -> Notice | None:
    """Undo this console's latest action that is not undone yet, so that each repetition goes one further back."""
    await _await_operations(screen)
    for kept in await screen.shared.backend().undo.find():
        if kept.is_own and not kept.is_undone and kept.action != REVERT:
            return await undo(screen, kept)
    return Notice("this console has nothing to undo; earlier actions are in :journal", "unknown")


async def _await_operations(screen: MainView) -> None:
    """Right after `+`, the user means that scaling, which may not have ended yet. A drain is not waited for."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_PATIENCE):
            while screen.operations.running or any(worker.group == "actions" for worker in screen.app.workers):
                await asyncio.sleep(0.02)


async def undo(screen: MainView, kept: Undoable) -> Notice | None:
    """Undo one action; None if the user decides against it."""
    api, title = screen.shared.backend().undo, f"Undo {kept.action} of {kept.subject}"
    heading = f"Undo {kept.action} ({datetime.fromtimestamp(kept.time):%a %H:%M}): {kept.subject}"
    page = await PreviewScreen.of(screen.shared, heading, "Undo", await api.preview(kept.id))
    if not await screen.app.push_screen_wait(page.at(ClusterRef(kept.environment, kept.cluster))):
        return None
    finished = await with_guardrails(screen, title, "Undo", partial(api.perform, kept.id))
    return Notice(finished.text, "ready") if finished else None
