"""The widget for a run: heading with progress bar, stages with a summary, and report."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.message import Message
from textual.widget import Widget

from core.api.status import EndpointStatus, ReportLine
from core.progress.run_view import RunView, StepView, step_text
from tui.runs.report import addresses, run_heading
from tui.runs.report_lines import ReportLines
from tui.runs.stage_lines import StageLines
from tui.runs.summary import Surroundings, web_addresses
from tui.state.shared import SharedState
from tui.widgets.containers import Stack
from tui.widgets.messages import Notice
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span

_KEYS = (("enter", "Open"), ("m", "Stages or report"), ("f", "Warnings"))
"""The keys of every run."""

_HEIGHT_FOR_BOTH = 32
"""From this height on, the report of a run in progress streams below its stages."""


class RunPane(Stack):
    """Shows the stages or the report of a run; the `latest` one ends with what to do next."""

    DEFAULT_CSS = """
    RunPane { height: 1fr; }
    RunPane > StageLines { height: 2fr; margin: 1 0 0 0; }
    RunPane > ReportLines { margin: 1 0 0 0; display: none; }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("m", "switch", "Stages or report", id="run.matrix"),
        Binding("f", "failures", "Only warnings and errors, or everything", id="run.failures"),
        Binding("o", "browse", "Open an address in a browser", id="run.browse"),
        Binding("n", "failed_step", "Details of the next failed step", id="run.failed"),
    ]

    class KeysChanged(Message):
        """Other keys do something now."""

    def __init__(self, shared: SharedState, *, latest: bool) -> None:
        super().__init__()
        self.shared = shared
        self.environment = ""
        self.run: RunView | None = None
        self._latest = latest
        self.instead = ""
        self._failed = 0
        self._announced: list[tuple[str, str]] = []
        self._only_report = False

    def compose(self) -> ComposeResult:
        glyphs = self.shared.glyphs
        yield StripLine(glyphs, id="run-heading")
        yield StageLines(glyphs, self.shared.clock)
        yield ReportLines(glyphs, id="report-lines")

    @property
    def report(self) -> ReportLines:
        """The report."""
        return self.query_one(ReportLines)

    @property
    def stages(self) -> StageLines:
        """The stages and the summary."""
        return self.query_one(StageLines)

    @property
    def target(self) -> Widget:
        """The widget that takes the keys."""
        return self.report if self._only_report else self.stages

    @property
    def keys(self) -> list[tuple[str, str]]:
        """The keys that do something for this run."""
        if self.run is None:
            return []
        failure = [("n", "Next failure")] if self.run.failed else []
        has_address = web_addresses(self.stages.surroundings.endpoints)
        return [*failure, *_KEYS, *([("o", "Open an address")] if has_address else [])]

    def _announce_keys(self) -> None:
        if (keys := self.keys) != self._announced:
            self._announced = keys
            self.post_message(self.KeysChanged())

    def show_run(self, environment: str, run: RunView | None, instead: str = "") -> None:
        """Show the stages of another run or, if `run` is None, the sentence `instead`."""
        self.environment, self.run, self.instead = environment, run, instead
        self.report.clear()
        self.stages.show_run(run, Surroundings(environment, self._latest, keys=self.shared.keys))
        self._only_report = False
        self.changed(run.lines if run is not None else ())

    def show_endpoints(self, endpoints: Sequence[EndpointStatus]) -> None:
        """Add the environment's addresses to the summary."""
        self.stages.surroundings = replace(self.stages.surroundings, endpoints=endpoints)
        self.stages.changed()
        self._announce_keys()

    def changed(self, new_lines: Sequence[ReportLine] = ()) -> None:
        """Update everything after events of the run."""
        self.report.add(new_lines)
        self._arrange()
        self._announce_keys()
        self.tick()

    def tick(self) -> None:
        """Update the times once a second."""
        self.show_heading()
        self.stages.changed()

    def show_heading(self) -> None:
        """Update the heading, which also ages after the run has ended."""
        self.query_one("#run-heading", StripLine).show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        if self.run is None:
            return [(Span(self.instead, "dim"),)]
        return run_heading(self.environment, self.run, width, self.shared.clock(), self.shared.glyphs)

    def _arrange(self) -> None:
        """Show the stages, the report or both, and keep the focus on a visible one."""
        streams = self.run is not None and self.run.running and self.size.height >= _HEIGHT_FOR_BOTH
        focused = next((widget for widget in (self.stages, self.report) if widget.has_focus), None)
        self.stages.display, self.report.display = not self._only_report, self._only_report or streams
        if focused is not None and not focused.display:
            self.target.focus()

    def on_resize(self) -> None:
        self._arrange()

    def on_stage_lines_step_opened(self, event: StageLines.StepOpened) -> None:
        event.stop()
        self._open(event.step)

    def action_switch(self) -> None:
        self._only_report = not self._only_report
        self._arrange()
        self.target.focus()

    def action_failures(self) -> None:
        self.report.show_only_failures(not (self.report.only_failures and self._only_report))
        if not self._only_report:
            self.action_switch()

    def action_failed_step(self) -> None:
        failed = self.run.failed if self.run is not None else []
        if not failed:
            self.post_message(Notice("no step of this run has failed", "unknown"))
            return
        self._open(failed[self._failed % len(failed)])
        self._failed += 1

    def action_browse(self) -> None:
        from tui.dialogs.choose import Choice, ChooseScreen

        in_report = addresses(self.run.lines if self.run is not None else ())
        urls = web_addresses(self.stages.surroundings.endpoints)
        # The report has the paths of catalogue applications, and the same applications in narrower scopes.
        urls |= {url: source for url, source in in_report.items() if url not in urls}
        if len(urls) > 1:
            choices = [Choice(url, url, source) for url, source in urls.items()]
            self.app.push_screen(ChooseScreen(self.shared, "Open in a browser", choices), self._browse)
        elif urls:
            self._browse(list(urls))
        else:
            self.post_message(Notice("the report contains no web address", "unknown"))

    def _browse(self, chosen: Sequence[str] | None) -> None:
        for address in chosen or ():
            self.app.open_url(address)

    def _open(self, step: StepView) -> None:
        from tui.dialogs.text import TextScreen

        run = self.run
        assert run is not None

        async def read() -> str:
            return step_text(step, run.lines)

        title = f"{step.subject}: {step.kind.name}"
        self.app.push_screen(TextScreen(self.shared, title, read, "describe"))
