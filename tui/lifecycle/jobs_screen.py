"""The runs of an application's jobs."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.jobs import JobRequest, JobRun
from tui.dialogs.text import TextScreen
from tui.lifecycle.asking import confirm
from tui.lifecycle.list_page import ListPage, Row, text_column, time_column
from tui.state.shared import SharedState
from tui.widgets.table import Column, Table
from tui.widgets.table_lines import TableLines

_LOG_SECONDS = 3.0


def _table() -> Table[Row[JobRun]]:
    columns: list[Column[Row[JobRun]]] = [
        time_column("STARTED", lambda run: run.started),
        text_column("APPLICATION", lambda run: run.application),
        text_column("JOB", lambda run: run.job, stays=True),
        text_column("CAUSE", lambda run: run.cause),
        text_column("SECONDS", lambda run: f"{run.ended - run.started:.0f}" if run.ended else ""),
        text_column("IMAGE", lambda run: run.image),
        text_column("RESULT", lambda run: run.outcome, stays=True),
    ]
    return Table(columns, lambda row: "failed" if row.record.has_failed else "ready" if row.record.ended else "working")


class JobsScreen(ListPage[JobRun], inherit_bindings=True):
    """Lists the runs in a pod, on a Docker host, or of one of its applications."""

    NAME = "jobs"
    KEYS = (("enter", "Log"), ("n", "Run again"), ("esc", "Back"))
    EMPTY = "no job has run"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("n", "again", "Run the job again", id="jobs.again"),
    ]

    def __init__(self, shared: SharedState, environment: str, place: str) -> None:
        super().__init__(shared, f"Jobs of {environment}/{place}", _table())
        self._environment, self._place = environment, place

    async def read(self) -> Mapping[str, JobRun]:
        runs = await self.shared.backend().applications.job_runs(self._environment, self._place)
        return {run.name: run for run in runs}

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        self.attempt("Log", partial(self._show_log, event.row.record))

    def action_again(self) -> None:
        self.with_one("Run again", self._run_again)

    async def _show_log(self, run: JobRun) -> None:
        async def read() -> str:
            return await self.shared.backend().applications.job_log(self._environment, self._place, run.name)

        interval = None if run.ended else _LOG_SECONDS
        self.app.push_screen(TextScreen(self.shared, f"log of {run.name}", read, interval=interval))

    async def _run_again(self, run: JobRun) -> None:
        if run.is_command:
            self.show_notice("this was a command, not a job of the document", "unknown")
        elif await confirm(self, f"Run job {run.job} of {run.application}?", "It gets the running version.", "Run"):
            await self.carry_out(self._start(run))
            self.show_notice(f"job {run.job} has started", "ready")

    async def _start(self, run: JobRun) -> None:
        """A job goes on when its terminal is left."""
        place = f"{self._place.partition('/')[0]}/{run.application}"
        async with self.shared.backend().applications.run(self._environment, place, JobRequest(run.job)):
            pass
