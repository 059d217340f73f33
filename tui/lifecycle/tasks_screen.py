"""The queue and the earlier tasks of an environment on a server."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.home.foreground import Outcome
from core.api.status import EnvironmentStatus
from core.api.team.tasks import ACTIVE, Task
from core.support.errors import Refusal
from tui.lifecycle.asking import (
    confirm,
    require_role,
)
from tui.lifecycle.list_page import ListPage, Row, number_column, text_column, time_column
from tui.lifecycle.report_screen import STATES, Progress, ReportScreen
from tui.runs.run_screen import RunScreen
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.table import Column, Table
from tui.widgets.table_lines import TableLines


def _subject(task: Task) -> str:
    return f"{task.action} {task.target}".strip()


def _table() -> Table[Row[Task]]:
    columns: list[Column[Row[Task]]] = [
        number_column("TASK", lambda task: task.id),
        text_column("ACTION", _subject, stays=True, names=True),
        text_column("STATE", lambda task: task.state, shows_state=True, stays=True),
        text_column("BY", lambda task: task.owner),
        time_column("ASKED", lambda task: task.created),
        text_column("RESULT", lambda task: " ".join(task.message.split())),
    ]
    return Table(columns, lambda row: STATES[row.record.state])


class TasksScreen(ListPage[Task], inherit_bindings=True):
    """Lists an environment's tasks. `show_run` shows the run in progress on the main screen."""

    NAME = "tasks"
    KEYS = (("enter", "Report"), ("m", "Stages"), ("K", "Cancel the task"), ("esc", "Back"))
    EMPTY = "the server has had no task for this environment"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("m", "stages", "Stages of its run", id="tasks.stages"),
        Binding("K", "cancel", "Cancel the task", id="tasks.cancel"),
    ]

    def __init__(
        self, shared: SharedState, environment: EnvironmentStatus, show_run: Callable[[str], Awaitable[None]]
    ) -> None:
        super().__init__(shared, f"Tasks of {environment.environment} on {environment.server}", _table())
        self._status, self._show_run = environment, show_run

    async def read(self) -> Mapping[str, Task]:
        return {str(task.id): task for task in await self.shared.backend().team.tasks(self._status.environment)}

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        self.attempt("Report", partial(self._follow, event.row.record))

    def action_stages(self) -> None:
        self.with_one("Stages", self._show_stages)

    def action_cancel(self) -> None:
        self.with_one("Cancel the task", self._cancel)

    async def _follow(self, task: Task) -> None:
        progress, team = Progress(task.environment, self.shared.clock), self.shared.backend().team

        async def read() -> None:
            try:
                async for line in team.report(task.environment, task.id):
                    if isinstance(line, Task):
                        progress.finish(Outcome(line.state, line.message, line.simulated), line.ended)
                    else:
                        progress.add(line)
            except Exception as error:
                progress.finish(Outcome("unknown", describe_error(error)))

        progress.outcome = Outcome(task.state, "")
        reading = start_worker(self, read, "report")
        heading = f"Task {task.id} of {task.environment}: {_subject(task)}"
        await self.app.push_screen_wait(ReportScreen(self.shared, heading, progress, partial(self._cancel, task)))
        reading.cancel()

    async def _show_stages(self, task: Task) -> None:
        runs = {run.number: run for run in await self.shared.backend().runs.list(task.environment)}
        if task.run is None or task.run not in runs:
            raise Refusal(f"task {task.id} has begun no run, so it has only a report")
        if runs[task.run].ended is None:
            await self._show_run(task.environment)
            self.dismiss(None)
        else:
            self.app.push_screen(RunScreen(self.shared, task.environment, runs[task.run]))

    async def _cancel(self, task: Task) -> None:
        if task.state not in ACTIVE:
            raise Refusal(f"task {task.id} has ended")
        if (identity := self.shared.permissions.identity) and identity.name != task.owner:
            require_role(self.shared, self._status, "cancel")
        text = f"{task.owner} has asked for `{_subject(task)}` in {task.environment}. What it has done so far stays."
        if await confirm(self, f"Cancel task {task.id}?", text, "Cancel the task"):
            state = (await self.carry_out(self.shared.backend().team.cancel_task(task.environment, task.id))).state
            self.show_notice(f"task {task.id} is {'cancelled' if state == 'cancelled' else 'being stopped'}", "ready")
