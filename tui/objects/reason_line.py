"""Says in one sentence why an object is broken, where people look first."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING

from core.api.objects import Target
from tui.state.context import Context, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, wrap_text

if TYPE_CHECKING:
    from core.api.live.diagnosis import Diagnosis

_REST = 0.4
"""Seconds that the cursor has to stay on an object, so that nothing is asked about those that it passes."""

_REFRESH = 15.0


class ReasonLine(StripLine):
    """Takes no room until it has a reason; the page of `why` tells the rest."""

    DEFAULT_CSS = "ReasonLine { display: none; padding: 0 1; }"

    def __init__(self, context: Context) -> None:
        super().__init__(context.glyphs)
        self._shared = context
        self._target: Target | None = None

    def explain(self, target: Target | None) -> None:
        """Explain another object; None if there is none to explain."""
        if target == self._target:
            return
        self._target = target
        self.display = False
        if target is None:
            self.workers.cancel_group(self, "reason")
        else:
            start_worker(self, partial(self._follow, target), "reason")

    async def _follow(self, target: Target) -> None:
        await asyncio.sleep(_REST)
        while True:
            try:
                self._show_reason(await self._shared.ask().diagnosis.explain(target))
            except Exception as error:
                self._show_text((Span("no reason known: ", "dim"),), describe_error(error))
            await asyncio.sleep(_REFRESH)

    def _show_reason(self, found: Diagnosis) -> None:
        if found.health == "good":
            self.display = False
        else:
            self._show_text(
                (self.glyphs.mark("failed" if found.health == "bad" else "degraded"), Span(" ")), found.reason
            )

    def _show_text(self, head: Line, text: str) -> None:
        self.show(lambda width: wrap_text(head, self.glyphs.fold(text), width))
        self.display = True
