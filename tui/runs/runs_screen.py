"""The list of an environment's runs."""

from __future__ import annotations

from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.status import DeploymentStatus
from tui.dialogs.table_page import TablePage
from tui.dialogs.text import TextScreen
from tui.runs.run_screen import RunScreen
from tui.runs.runs_table import KEYS, RunRow, runs_table
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.conflict import difference
from tui.widgets.table_lines import TableLines
from tui.widgets.text import Span


class RunsScreen(TablePage[None], inherit_bindings=False):
    """Shows the newest run first; each can be opened with its report, its document and the changes in it."""

    NAME = "runs"
    KEYS = KEYS

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="runs.close"),
        Binding("y", "document", "Deployed document", id="runs.document"),
        Binding("x", "difference", "Changes in the document", id="runs.difference"),
        Binding("r", "read", "Reload", id="runs.read"),
    ]

    def __init__(self, shared: SharedState, environment: str) -> None:
        super().__init__(shared)
        self._environment = environment

    def on_mount(self) -> None:
        title = Span(f" Deployments of {self._environment}", "title")
        self.show_heading((title,))
        self.lines.placeholder = "not deployed yet"
        self.lines.show_table(runs_table())
        self.action_read()

    @property
    def selected(self) -> DeploymentStatus | None:
        """The run under the cursor."""
        row = self.lines.selected
        return row.deployment if row is not None else None

    def action_read(self) -> None:
        start_worker(self, self._read, "runs")

    async def _read(self) -> None:
        try:
            deployments = await self.shared.backend().runs.list(self._environment)
        except Exception as error:
            self.show_notice(describe_error(error))
            return
        self.lines.update_rows({row.key: row for row in map(RunRow, deployments)})

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        self.app.push_screen(RunScreen(self.shared, self._environment, event.row.deployment))

    def action_document(self) -> None:
        run = self.selected
        if run is not None:
            title = f"document of deployment {run.number}"
            self.app.push_screen(TextScreen(self.shared, title, lambda: self._document(run.number), "yaml"))

    def action_difference(self) -> None:
        run = self.selected
        if run is None:
            return

        async def read() -> str:
            before = await self._document(run.number - 1) if run.number > 1 else ""
            return difference(before, await self._document(run.number)) or "the document did not change"

        self.app.push_screen(TextScreen(self.shared, f"changes of deployment {run.number}", read, "diff"))

    async def _document(self, number: int) -> str:
        return (await self.shared.backend().runs.record(self._environment, number)).document
