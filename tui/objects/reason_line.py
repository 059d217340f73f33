"""Says in one sentence why an object is broken, in the overview and below tables."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING

from core.api.objects import Target
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, wrap_text

if TYPE_CHECKING:
    from core.api.live.diagnosis import Diagnosis

_CURSOR_DELAY = 0.4
"""Seconds that the cursor has to stay on an object, so that moving past objects sends no requests."""

_REFRESH = 15.0


class ReasonLine(StripLine):
    """Hidden until it has a reason; the page of `why` has the details."""

    DEFAULT_CSS = "ReasonLine { display: none; padding: 0 1; }"

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared.glyphs)
        self._shared = shared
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
        await asyncio.sleep(_CURSOR_DELAY)
        while True:
            try:
                self._show_reason(await self._shared.backend().diagnosis.explain(target))
            except Exception as error:
                self._show_text((Span("no reason known: ", "dim"),), describe_error(error))
            await asyncio.sleep(_REFRESH)

    def _show_reason(self, diagnosis: Diagnosis) -> None:
        if diagnosis.health == "good":
            self.display = False
        else:
            self._show_text(
                (self.glyphs.mark("failed" if diagnosis.health == "bad" else "degraded"), Span(" ")), diagnosis.reason
            )

    def _show_text(self, prefix: Line, text: str) -> None:
        self.show(lambda width: wrap_text(prefix, self.glyphs.fold(text), width))
        self.display = True
