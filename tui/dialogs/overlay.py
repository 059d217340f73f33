"""The base class of dialogs that show text in a frame."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult

from tui.state.shared import SharedState
from tui.widgets.dialog import Dialog
from tui.widgets.line_view import LineView
from tui.widgets.text import Line


class Overlay(Dialog[None], inherit_bindings=False):
    """A subclass returns the lines and binds its keys, one of them to `dismiss`."""

    TITLE_AND_HINT: ClassVar[tuple[str, str]]
    """The title and subtitle of the frame."""

    DEFAULT_CSS = """
    Overlay {
        align: center middle;
        & LineView {
            max-width: 96%; padding: 1 2;
            background: $surface; border: round $border-focused;
            border-title-color: $tone-strong; border-title-style: bold;
        }
        &.-ascii LineView { border: ascii $border-focused; }
    }
    """

    def __init__(self, shared: SharedState) -> None:
        super().__init__()
        self.shared = shared

    def compose(self) -> ComposeResult:
        view = LineView(self.shared.glyphs)
        view.border_title, view.border_subtitle = self.TITLE_AND_HINT
        yield view

    def on_mount(self) -> None:
        self.set_class(self.shared.glyphs.ascii, "-ascii")
        self.query_one(LineView).focus()
        self.show()

    def show(self) -> None:
        """Show the lines as they are now."""
        self.query_one(LineView).show(self.build_lines)

    def build_lines(self, width: int) -> list[Line]:
        """The lines for a width in cells."""
        raise NotImplementedError
