"""The plan of an environment: the steps that a deployment would take."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.home.runs import Preview
from tui.dialogs.page import Page
from tui.runs.plan import KEYS, PlanRow, plan_heading, plan_rows
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.line_list import LineList
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, fit


class PlanScreen(Page[bool], inherit_bindings=False):
    """Shows the steps with their diffs and changes nothing; ends with True if the user wants to deploy."""

    NAME = "plan"
    KEYS = KEYS

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="plan.close"),
        Binding("D", "deploy", "Deploy", id="plan.deploy"),
        Binding("enter,space", "open", "Expand or collapse a step", id="plan.open"),
        Binding("a", "open_all", "Expand or collapse all steps", id="plan.open-all"),
        Binding("r", "read", "Reload", id="plan.read"),
    ]

    def __init__(self, shared: SharedState, environment: str, read: Callable[[], Awaitable[Preview]]) -> None:
        super().__init__(shared)
        self._read_plan = read
        self._environment = environment
        self._preview: Preview | None = None
        self._error = ""
        self._opened: frozenset[str] = frozenset()
        self._rows: Sequence[PlanRow] = ()

    def body(self) -> Iterable[Widget]:
        yield LineList(self.shared.glyphs, id="plan").add_class("page-body")

    def on_mount(self) -> None:
        self.view.focus()
        self.action_read()

    @property
    def view(self) -> LineList:
        """The lines of the plan."""
        return self.query_one("#plan", LineList)

    def action_deploy(self) -> None:
        self.dismiss(self._preview is not None and bool(self._preview.steps))

    def action_read(self) -> None:
        self._preview, self._error = None, ""
        self._show()
        start_worker(self, self._read, "plan")

    def action_open(self) -> None:
        step = self._rows[self.view.cursor].step if self.view.cursor < len(self._rows) else ""
        if step:
            self._opened ^= {step}
            self._show()

    def action_open_all(self) -> None:
        steps = frozenset(row.step for row in self._rows if row.step)
        self._opened = frozenset() if self._opened >= steps else steps
        self._show()

    async def _read(self) -> None:
        try:
            self._preview = await self._read_plan()
        except Exception as error:
            self._error = describe_error(error)
        self._show()

    def _show(self) -> None:
        heading = self.query_one("#plan-heading", StripLine)
        heading.show(lambda width: [plan_heading(self._environment, self._preview, width)])
        self.view.show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        self._rows = plan_rows(self._preview, self._error, self._opened, width, self.shared.glyphs)
        return [fit(row.line, width, self.shared.glyphs.ellipsis) for row in self._rows]
