"""The screen with a finished run."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.status import DeploymentStatus
from core.progress.run_view import RunView
from tui.dialogs.page import Page
from tui.runs.run_pane import RunPane
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.key_strip import KeyStrip
from tui.widgets.text import Line


class RunScreen(Page[None], inherit_bindings=False):
    """Shows the recorded steps and report of a run."""

    NAME = "run"
    KEYS = (("esc", "Back"),)
    HEADED = False

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="run.close"),
    ]

    def __init__(self, shared: SharedState, environment: str, deployment: DeploymentStatus) -> None:
        super().__init__(shared)
        self._environment = environment
        self._deployment = deployment

    def body(self) -> Iterable[Widget]:
        yield RunPane(self.shared, latest=False).add_class("page-body")

    def on_mount(self) -> None:
        self.query_one(RunPane).stages.focus()
        start_worker(self, self._read, "run")

    async def _read(self) -> None:
        try:
            record = await self.shared.backend().runs.record(self._environment, self._deployment.number)
        except Exception as error:
            self.show_notice(describe_error(error))
            return
        self.query_one(RunPane).show_run(self._environment, RunView.recorded(self._deployment, record))

    def keys(self, width: int) -> Line:
        return self.hint_line([*self.query_one(RunPane).keys, *self.KEYS], width)

    def on_run_pane_keys_changed(self) -> None:
        self.query_one(KeyStrip).show_keys(lambda width: [self.keys(width)])
