"""The widget that shows the stages of a run and its summary."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.message import Message

from core.progress.run_view import RunView, StepView
from tui.runs.stage_rows import RunLine, stage_rows
from tui.runs.summary import Surroundings, summary_rows
from tui.widgets.glyphs import Glyphs
from tui.widgets.line_list import LineList
from tui.widgets.text import Line


class StageLines(LineList):
    """Each stage opens to its steps; the cursor stays on its line while others come and go."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "collapse", "Collapse the stage", id="matrix.left"),
        Binding("right", "expand", "Expand the stage", id="matrix.right"),
        Binding("enter", "open", "Open the stage, step or address", id="matrix.open"),
    ]

    class StepOpened(Message):
        """The user wants to read the details of a step."""

        def __init__(self, step: StepView) -> None:
            super().__init__()
            self.step = step

    def __init__(self, glyphs: Glyphs, clock: Callable[[], float]) -> None:
        super().__init__(glyphs)
        self._clock = clock
        self._run: RunView | None = None
        self.surroundings = Surroundings("")
        self._opened: set[str] = set()
        self._rows: Sequence[RunLine] = ()

    @property
    def selected(self) -> RunLine:
        """The line with the cursor."""
        return self._rows[self.cursor] if self.cursor < len(self._rows) else RunLine(())

    def show_run(self, run: RunView | None, surroundings: Surroundings) -> None:
        """Show another run, with all stages collapsed."""
        self._run, self.surroundings, self._opened, self._rows = run, surroundings, set(), ()
        self.cursor = 0
        self.changed()

    def changed(self) -> None:
        """Repaint what events or time have changed."""
        key = self.selected.key if self.cursor else ""
        self.show(self._build_lines)
        self._move_to(key)

    def _build_lines(self, width: int) -> list[Line]:
        run, now = self._run, self._clock()
        self._rows = ()
        if run is not None:
            summary = summary_rows(run, self.surroundings, width, now, self.glyphs)
            self._rows = [*stage_rows(run, self._opened, now, self.glyphs), *summary[0 if run.steps else 1 :]]
        return [row.line for row in self._rows]

    def _move_to(self, key: str) -> None:
        numbers = (number for number, row in enumerate(self._rows) if key and row.key == key)
        self.cursor = next(numbers, self.cursor)

    def on_line_list_line_chosen(self, event: LineList.LineChosen) -> None:
        event.stop()
        self.action_open()

    def action_open(self) -> None:
        row = self.selected
        if row.step is not None:
            self.post_message(self.StepOpened(row.step))
        elif row.url:
            self.app.open_url(row.url)
        elif row.stage:
            self._opened ^= {row.stage}
            self.changed()

    def action_expand(self) -> None:
        self._opened.add(self.selected.stage)
        self.changed()

    def action_collapse(self) -> None:
        stage = self.selected.stage
        self._move_to(stage)
        self._opened.discard(stage)
        self.changed()
