"""The report of an order or of a server's task, as it arrives."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import replace
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.home.foreground import Outcome
from core.api.status import ReportLine
from core.api.team.tasks import ACTIVE
from tui.dialogs.page import Page
from tui.runs.report import STATES as RUN_STATES
from tui.runs.report_lines import ReportLines
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.glyphs import TONE_OF, State
from tui.widgets.key_strip import KeyStrip
from tui.widgets.text import Line, Span

STATES: Mapping[str, State] = {**RUN_STATES, "queued": "planned", "refused": "failed"}

_RUNNING = Outcome("running", "")


class Progress:
    """A `Printer` that collects a report for a page to show. `begun` is set by its first line or by its end."""

    def __init__(self, environment: str, clock: Callable[[], float]) -> None:
        self._environment = environment
        self.lines: list[ReportLine] = []
        self.outcome = _RUNNING
        self.begun, self.changed = asyncio.Event(), asyncio.Event()
        self._clock, self._loop = clock, asyncio.get_running_loop()

    @property
    def state(self) -> State:
        return STATES.get(self.outcome.state, "unknown")

    @property
    def is_active(self) -> bool:
        return self.outcome.state in ACTIVE

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        # The backend calls this on its own thread.
        self._loop.call_soon_threadsafe(self.add, ReportLine(0, self._clock(), component, level, text, machine))

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        self._loop.call_soon_threadsafe(self.finish, Outcome(state, message, simulated))

    def add(self, line: ReportLine) -> None:
        self.outcome = _RUNNING if self.is_active else self.outcome
        self.lines.append(replace(line, id=len(self.lines), component=line.component or self._environment))
        self.begun.set()
        self.changed.set()

    def finish(self, outcome: Outcome, time: float | None = None) -> None:
        """Add the outcome as the last line."""
        self.outcome = outcome
        level = {"succeeded": "info", "cancelled": "warning"}.get(outcome.state, "error")
        text = f"simulated: {outcome.message}" if outcome.simulated else outcome.message
        self.add(ReportLine(0, time or self._clock(), "", level, text))


class ReportScreen(Page[None], inherit_bindings=False):
    """Shows a report as it arrives. Closing the page stops nothing; `cancel` asks the user, and then stops the work."""

    NAME = "report"
    KEYS = (("K", "Cancel"), ("f", "Warnings"), ("esc", "Back, without stopping it"))

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="report.close"),
        Binding("K", "cancel", "Cancel", id="report.cancel"),
        Binding("f", "failures", "Only warnings and errors, or everything", id="report.failures"),
    ]

    def __init__(
        self, shared: SharedState, heading: str, progress: Progress, cancel: Callable[[], Awaitable[None]]
    ) -> None:
        super().__init__(shared)
        self._heading, self._progress, self._cancel = heading, progress, cancel

    def body(self) -> Iterable[Widget]:
        yield ReportLines(self.shared.glyphs).add_class("page-body")

    def keys(self, width: int) -> Line:
        return self.hint_line(self.KEYS if self._progress.is_active else [self.KEYS[1], ("esc", "Back")], width)

    def on_mount(self) -> None:
        self.query_one(ReportLines).focus()
        start_worker(self, self._follow, "report")

    async def _follow(self) -> None:
        progress = self._progress
        while True:
            progress.changed.clear()
            state = self.shared.glyphs.mark(progress.state), Span(f" {progress.outcome.state}", TONE_OF[progress.state])
            self.show_heading((Span(f" {self._heading}   ", "title"), *state))
            self.query_one(ReportLines).add(progress.lines)
            self.query_one(KeyStrip).show_keys(lambda width: [self.keys(width)])
            await progress.changed.wait()

    def action_failures(self) -> None:
        report = self.query_one(ReportLines)
        report.show_only_failures(not report.only_failures)

    def action_cancel(self) -> None:
        if self._progress.is_active:
            start_opening(self, self._stop, "Cancel")
        else:
            self.show_notice("there is nothing to cancel: it has ended", "unknown")

    async def _stop(self) -> None:
        try:
            await self._cancel()
        except Exception as error:
            self.show_notice(describe_error(error))
