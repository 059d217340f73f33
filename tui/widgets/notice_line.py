"""Shows the latest notice in full, for as long as it is true and of interest; it never takes a key."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from textual.timer import Timer

from tui.widgets.glyphs import Glyphs, State
from tui.widgets.messages import Notice
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, wrap_text

_SECONDS: Mapping[State, float] = {"ready": 10, "unknown": 10, "degraded": 20}
"""How long notices stay without a key; failures and work in progress have no limit."""

_NOTICING_SECONDS = 1.5
"""A key pressed this soon after a notice appeared was typed before the user could see it."""

_CHECK_INTERVAL = 0.2


class NoticeLine(StripLine):
    """The latest notice: a symbol and what happened; hidden if there is none."""

    DEFAULT_CSS = "NoticeLine { display: none; height: auto; background: $panel; }"

    def __init__(self, glyphs: Glyphs, clock: Callable[[], float], *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self._clock = clock
        self._notice: Notice | None = None
        self._since = 0.0
        self._checks: Timer | None = None

    @property
    def text(self) -> str:
        """The notice that is shown, "" if there is none."""
        return self._notice.text if self._notice else ""

    def show_notice(self, notice: Notice) -> None:
        """Replace the notice."""
        self._notice, self._since = notice, self._clock()
        self.display = True
        self.show(lambda width: self._build_lines(notice, width))
        self.refresh(layout=True)
        self._checks = self._checks or self.set_interval(_CHECK_INTERVAL, self.expire)
        self._checks.resume()

    def dismiss(self) -> None:
        """Hide the notice."""
        self._notice, self.display = None, False
        if self._checks is not None:
            self._checks.pause()

    def withdraw(self, text: str) -> None:
        """Hide the notice if it is this one."""
        if text == self.text:
            self.dismiss()

    def key_pressed(self, key: str) -> None:
        """Hide the notice, because the user has seen it and goes on; a lasting one goes only with Escape."""
        if self._notice is None:
            return
        # A hint concerns only the key before this one.
        is_done = self._notice.state == "unknown" or self._clock() - self._since >= _NOTICING_SECONDS
        if key == "escape" or (is_done and not self._notice.lasting and self._notice.state != "working"):
            self.dismiss()

    def expire(self) -> None:
        """Hide the notice if it is old or no longer true."""
        notice = self._notice
        if notice is None or not self.app.is_running:
            return
        if self._is_old(notice) or (notice.holds is not None and not notice.holds()):
            self.dismiss()

    def _is_old(self, notice: Notice) -> bool:
        return not notice.lasting and self._clock() - self._since > _SECONDS.get(notice.state, float("inf"))

    def _build_lines(self, notice: Notice, width: int) -> list[Line]:
        mark = self.glyphs.mark(notice.state)
        tone = "text" if mark.tone == "dim" else mark.tone
        return wrap_text((Span(" "), mark, Span(" ")), self.glyphs.fold(notice.text), width - 1, tone)
