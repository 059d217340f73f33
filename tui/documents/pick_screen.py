"""The list of a cloud's choices for a field, with a filter."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Input

from core.api.home.choices import CloudChoices
from tui.documents.cloud_fields import CloudOption, filter_options, option_line, quota_lines
from tui.state.shared import SharedState
from tui.widgets.containers import Stack
from tui.widgets.dialog import Dialog
from tui.widgets.line_list import LineList
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span


class PickScreen(Dialog[str | None], inherit_bindings=False):
    """Ends with the chosen name, with the typed text if no name matches it, or with None."""

    DEFAULT_CSS = """
    PickScreen {
        align: center middle;
        & #pick {
            width: 96; max-width: 96%; height: auto; max-height: 90%; padding: 0 1;
            background: $surface; border: round $border-focused;
            border-title-color: $tone-strong; border-title-style: bold;
        }
        & Input, & Input:focus { height: 1; border: none; padding: 0; background: $cursor-resting; }
        & LineList { margin: 1 0; }
        &.-ascii #pick { border: ascii $border-focused; }
    }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "cancel", "Cancel", id="pick.drop"),
        Binding("up", "move(-1)", "One line up", id="pick.up"),
        Binding("down", "move(1)", "One line down", id="pick.down"),
        Binding("pageup", "move(-10)", "Ten lines up", id="pick.page-up"),
        Binding("pagedown", "move(10)", "Ten lines down", id="pick.page-down"),
    ]

    def __init__(
        self, shared: SharedState, field: str, offered: Sequence[CloudOption], choices: CloudChoices, at: str = ""
    ) -> None:
        super().__init__()
        self._shared = shared
        self._field = field
        self._all = self.rows = offered
        self._choices = choices
        self._at = at

    def compose(self) -> ComposeResult:
        glyphs = self._shared.glyphs
        hint = "words of the name, or KEY=VALUE of its metadata" if self._field == "image" else "words of the name"
        with Stack(id="pick") as frame:
            frame.border_title = self._field.replace("_", " ")
            frame.border_subtitle = "type to filter, enter selects, esc cancels"
            yield Input(placeholder=hint, compact=True)
            yield LineList(glyphs)
            yield StripLine(glyphs)

    def on_mount(self) -> None:
        self.set_class(self._shared.glyphs.ascii, "-ascii")
        self.query_one(StripLine).show_lines(quota_lines(self._field, self._choices, self._shared.glyphs))
        self.view.styles.height = min(len(self.rows), 14)
        self.view.show(self._build_lines)
        suitable = next((number for number, row in enumerate(self.rows) if not row.shortfall), 0)
        self.view.cursor = next((number for number, row in enumerate(self.rows) if row.value == self._at), suitable)
        self.query_one(Input).focus()

    @property
    def view(self) -> LineList:
        """The list of choices."""
        return self.query_one(LineList)

    def on_input_changed(self, event: Input.Changed) -> None:
        event.stop()
        before = self.rows[self.view.cursor] if self.view.cursor < len(self.rows) else None
        self.rows = filter_options(self._all, event.value)
        self.view.show(self._build_lines)
        self.view.cursor = self.rows.index(before) if before in self.rows else 0

    def on_input_submitted(self, event: Input.Submitted) -> None:
        event.stop()
        self.dismiss(self.rows[self.view.cursor].value if self.rows else event.value.strip() or None)

    def on_line_list_line_chosen(self) -> None:
        if self.rows:
            self.dismiss(self.rows[self.view.cursor].value)

    def action_move(self, by: int) -> None:
        self.view.cursor += by

    def action_cancel(self) -> None:
        self.dismiss(None)

    def _build_lines(self, width: int) -> list[Line]:
        glyphs = self._shared.glyphs
        if not self.rows:
            return [(Span("no matching name in the cloud; press enter to use the text as an id", "dim"),)]
        return [option_line(row, width, glyphs) for row in self.rows]
