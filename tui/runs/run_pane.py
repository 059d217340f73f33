"""The widget for a run: heading with progress bar, matrix of machines and phases, report."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from core.api.status import ReportLine
from tui.runs.matrix import matrix_header
from tui.runs.matrix_lines import MatrixLines
from tui.runs.report import addresses, run_heading
from tui.runs.report_lines import ReportLines
from tui.runs.run_view import RunView, StepView, step_text
from tui.state.shared import SharedState
from tui.widgets.containers import Stack
from tui.widgets.messages import Notice
from tui.widgets.strip_line import StripLine
from tui.widgets.text import EMPTY, Line


class RunPane(Stack):
    """Shows a run; failures and their causes remain visible in the heading."""

    DEFAULT_CSS = """
    RunPane { height: 1fr; }
    RunPane > ReportLines { margin: 1 0 0 0; }
    RunPane > #run-head { margin: 1 0 0 0; }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("m", "matrix", "Machines or report", id="run.matrix"),
        Binding("f", "failures", "Only warnings and errors, or everything", id="run.failures"),
        Binding("o", "browse", "Open an address from the report in a browser", id="run.browse"),
        Binding("n", "failed_step", "Details of the next failed step", id="run.failed"),
    ]

    def __init__(self, shared: SharedState) -> None:
        super().__init__()
        self.shared = shared
        self.environment = ""
        self.run: RunView | None = None
        self._failed = 0

    def compose(self) -> ComposeResult:
        glyphs = self.shared.glyphs
        yield StripLine(glyphs, id="run-heading")
        yield StripLine(glyphs, id="run-head")
        yield MatrixLines(glyphs)
        yield ReportLines(glyphs, id="report-lines")

    @property
    def report(self) -> ReportLines:
        """The report."""
        return self.query_one(ReportLines)

    @property
    def matrix(self) -> MatrixLines:
        """The matrix of machines and phases."""
        return self.query_one(MatrixLines)

    def show_run(self, environment: str, run: RunView | None) -> None:
        """Show another run; None if the environment was never deployed."""
        self.environment, self.run = environment, run
        self.report.clear()
        self.matrix.show_run(run)
        if run is not None:
            self.report.add(run.lines)
        self.changed()

    def changed(self, new_lines: Sequence[ReportLine] = ()) -> None:
        """Update everything after events of the run."""
        self.report.add(new_lines)
        self.matrix.changed()
        self.tick()

    def tick(self) -> None:
        """Update the heading once a second."""
        self.query_one("#run-heading", StripLine).show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        return run_heading(self.environment, self.run, width, self.shared.clock(), self.shared.glyphs)

    def _build_header(self, width: int) -> list[Line]:
        if self.run is None or not self.run.steps:
            return [EMPTY]
        return matrix_header(self.matrix.columns, self.matrix.chosen, self.shared.glyphs)

    def on_matrix_lines_view_changed(self, event: MatrixLines.ViewChanged) -> None:
        event.stop()
        self.query_one("#run-head", StripLine).show(self._build_header)

    def on_matrix_lines_field_opened(self, event: MatrixLines.FieldOpened) -> None:
        event.stop()
        self._open(event.steps)

    def action_matrix(self) -> None:
        (self.report if self.matrix.has_focus else self.matrix).focus()

    def action_failures(self) -> None:
        self.report.show_only_failures(not self.report.only_failures)

    def action_failed_step(self) -> None:
        failed = self.run.failed if self.run is not None else []
        if not failed:
            self.post_message(Notice("no step of this run has failed", "unknown"))
            return
        self._open([failed[self._failed % len(failed)]])
        self._failed += 1

    def action_browse(self) -> None:
        from tui.dialogs.choose import Choice, ChooseScreen

        urls = addresses(self.run.lines if self.run is not None else ())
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

    def _open(self, steps: Sequence[StepView]) -> None:
        from tui.dialogs.text import TextScreen

        run = self.run
        assert run is not None

        async def read() -> str:
            return "\n\n".join(step_text(step, run.lines) for step in steps)

        title = f"{steps[0].target}: {steps[0].phase}"
        self.app.push_screen(TextScreen(self.shared, title, read, "describe"))
