"""The tab with the latest run of the selected environment."""

from __future__ import annotations

from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.status import DeploymentStatus, EnvironmentStatus
from core.progress.run_view import RunView
from core.support.errors import NotFound
from tui.dialogs.pane_tab import PaneTab
from tui.runs.report import newest
from tui.runs.run_pane import RunPane
from tui.state.shared import SharedState, describe_error
from tui.state.tree import TreeLine
from tui.widgets.background_work import start_worker
from tui.widgets.batches import batches
from tui.widgets.messages import Notice, SelectionChanged


class DeploymentTab(PaneTab):
    """Follows a run in progress, whoever started it; a finished one is read from the database."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("r", "screen.act('deploy')", "Run again", id="deployment.again"),
    ]

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared, id="deployment")
        self._environment = ""
        self._status: EnvironmentStatus | None = None
        self._following = False
        self._was_running = False

    def compose(self) -> ComposeResult:
        yield RunPane(self.shared, latest=True)

    @property
    def run_pane(self) -> RunPane:
        """The widget that shows the run."""
        return self.query_one(RunPane)

    @property
    def target(self) -> Widget:
        return self.run_pane.target

    def show_line(self, line: TreeLine | None, restart: bool = False) -> None:
        name = line.environment.environment if line is not None else ""
        running = line is not None and line.branch.running
        started = running and not self._was_running and not self._following
        status, self._status = self._status, line.environment if line is not None else None
        self._was_running = running
        if name != self._environment or restart or started:
            self._environment = name
            self.run_pane.show_run(name, None, f"reading the runs of {name}" if name else "no environment is selected")
            self._read()
        elif status is not self._status:
            self._update()

    def on_run_pane_keys_changed(self) -> None:
        self.KEYS = self.run_pane.keys
        self.post_message(SelectionChanged())

    def on_show(self) -> None:
        # A hidden tab gets no updates.
        self._update()

    def _update(self) -> None:
        """Show the latest run, unless it is already shown."""
        if not self._following:
            self._read(self.run_pane.run)

    def _read(self, current_run: RunView | None = None) -> None:
        if self._environment:
            self._following = True
            start_worker(self, partial(self._follow, self._environment, current_run), "run")

    def tick(self) -> None:
        run = self.run_pane.run
        if run is not None and run.running:
            self.run_pane.tick()
        elif run is not None:
            self.run_pane.show_heading()

    async def _follow(self, environment: str, current_run: RunView | None) -> None:
        """Show the latest run until it ends; the `known` one is already shown."""
        try:
            deployment = newest(await self.shared.backend().runs.list(environment))
            if deployment is None:
                key = self.shared.key("action.deploy", "D")
                self.run_pane.show_run(
                    environment, None, f"{environment} has not been deployed yet: press {key} to deploy"
                )
            elif current_run is None or deployment != current_run.deployment:
                show = self._follow_live if deployment.ended is None else self._show_record
                await show(environment, deployment)
                await self._show_endpoints(environment)
        except NotFound:
            # A destruction ends by removing the environment with its runs.
            self.run_pane.show_run(environment, None, f"there is no environment {environment}")
        except Exception as error:
            self.post_message(Notice(f"cannot read the run of {environment}: {describe_error(error)}"))
        self._following = False

    async def _follow_live(self, environment: str, deployment: DeploymentStatus) -> None:
        """Follow a run until it ends; its steps come from the events, its result from the database."""
        run = RunView(deployment)
        self.run_pane.show_run(environment, run)
        async for events in batches(self.shared.backend().runs.events(environment)):
            self.run_pane.changed(run.apply(events))
        runs = await self.shared.backend().runs.list(environment)
        ended = next((run for run in runs if run.number == deployment.number), deployment)
        # The record of a killed run lacks the steps that had not started.
        if run.incomplete or not run.steps or not (run.saw_end or ended.state == "interrupted"):
            await self._show_record(environment, ended)
        else:
            run.end(ended)
            self.run_pane.changed()

    async def _show_endpoints(self, environment: str) -> None:
        run = self.run_pane.run
        if run is not None and run.state == "succeeded" and run.deployment.action != "destroy":
            self.run_pane.show_endpoints(await self.shared.backend().environments.endpoints(environment))

    async def _show_record(self, environment: str, deployment: DeploymentStatus) -> None:
        record = await self.shared.backend().runs.record(environment, deployment.number)
        self.run_pane.show_run(environment, RunView.recorded(deployment, record))
