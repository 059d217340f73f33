"""The base class of full screens with a heading, a body, notices and keys."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.screen import Screen, ScreenResultType
from textual.widget import Widget

from tui.state.key_hints import hint_line
from tui.state.shared import SharedState
from tui.widgets.containers import UniformContainer
from tui.widgets.glyphs import State
from tui.widgets.messages import Notice
from tui.widgets.notice_line import NoticeLine
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line


class Page(Screen[ScreenResultType], UniformContainer, inherit_bindings=False):
    """A subclass returns the body and binds its keys, one of them to `close`.

    The ids of its strips begin with `NAME`; without `HEADED`, the body contains its own heading.
    """

    NAME: ClassVar[str]
    KEYS: ClassVar[Sequence[tuple[str, str]]] = ()
    HEADED: ClassVar[bool] = True
    HOLDS_EDITS: ClassVar[bool] = False
    """Whether only the user may close it, because typed work would be lost."""

    DEFAULT_CSS = """
    Page {
        background: $background;
        & .page-strip { height: 1; background: $panel; }
        & .page-body { padding: 0 1; border: round $border-focused; }
        &.-ascii .page-body { border: ascii $border-focused; }
    }
    """

    def __init__(self, shared: SharedState) -> None:
        super().__init__()
        self.shared = shared

    def compose(self) -> ComposeResult:
        glyphs = self.shared.glyphs
        if self.HEADED:
            yield StripLine(glyphs, id=f"{self.NAME}-heading").add_class("page-strip")
        yield from self.body()
        yield NoticeLine(glyphs)
        yield StripLine(glyphs, id=f"{self.NAME}-keys").add_class("page-strip")

    def on_mount(self) -> None:
        self.set_class(self.shared.glyphs.ascii, "-ascii")
        self.query_one(f"#{self.NAME}-keys", StripLine).show(lambda width: [self.keys(width)])

    def keys(self, width: int) -> Line:
        """The line with key hints."""
        return hint_line(self.KEYS, width)

    def body(self) -> Iterable[Widget]:
        """The widgets of the body; the framed one has the class `page-body`."""
        raise NotImplementedError

    def show_heading(self, line: Line) -> None:
        """Replace the heading."""
        self.query_one(f"#{self.NAME}-heading", StripLine).show_lines([line])

    def show_notice(self, text: str, state: State = "failed") -> None:
        """Show a notice until the next key that goes back."""
        self.query_one(NoticeLine).show_notice(text, state)

    @on(Notice)
    def _on_notice(self, event: Notice) -> None:
        event.stop()
        self.show_notice(event.text, event.state)

    def action_close(self) -> None:
        if not self.query_one(NoticeLine).dismiss():
            self.dismiss(None)
