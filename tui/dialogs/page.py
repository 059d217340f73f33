"""The base class of full screens with a heading, a body, notices and keys."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import ClassVar, Self

from textual import on
from textual.app import ComposeResult
from textual.screen import ScreenResultType
from textual.widget import Widget

from tui.state.key_hints import hint_line, rebound
from tui.state.shared import SharedState
from tui.widgets.containers import UniformContainer
from tui.widgets.dialog import StackedScreen
from tui.widgets.glyphs import State
from tui.widgets.key_strip import KeyStrip
from tui.widgets.messages import Notice
from tui.widgets.notice_line import NoticeLine
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line
from tui.widgets.untrusted_text import plain_title


class Page(StackedScreen[ScreenResultType], UniformContainer, inherit_bindings=False):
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
        & .page-body { border-title-color: $tone-strong; border-title-style: bold; }
        &.-ascii .page-body { border: ascii $border-focused; }
    }
    """

    def __init__(self, shared: SharedState) -> None:
        super().__init__()
        self.shared = shared
        self.place = ""

    def compose(self) -> ComposeResult:
        glyphs = self.shared.glyphs
        if self.HEADED:
            yield StripLine(glyphs, id=f"{self.NAME}-heading").add_class("page-strip")
        yield from self.body()
        yield NoticeLine(glyphs, self.shared.clock)
        yield KeyStrip(glyphs, id=f"{self.NAME}-keys").add_class("page-strip")

    def on_mount(self) -> None:
        self.set_class(self.shared.glyphs.ascii, "-ascii")
        self.query_one(KeyStrip).show_keys(lambda width: [self.keys(width)])
        pages = [page for page in self.app.screen_stack if isinstance(page, Page) and page.place]
        self.place = self.place or (pages[-1].place if pages else "")
        for frame in self.query(".page-body") if self.place else ():
            frame.border_title = plain_title(self.place)

    def at(self, *places: object) -> Self:
        """Name the page's clusters or environment on its frame. By default, a page shows those of the page below it."""
        self.place = ", ".join(dict.fromkeys(map(str, places)))
        return self

    def keys(self, width: int) -> Line:
        """The line with key hints."""
        return self.hint_line(self.KEYS, width)

    def hint_line(self, hints: Iterable[tuple[str, str]], width: int) -> Line:
        """Format hints that name default keys, with the keys that the user has instead."""
        return hint_line(rebound(hints, self, self.shared.keys), width)

    def body(self) -> Iterable[Widget]:
        """The widgets of the body; the framed one has the class `page-body`."""
        raise NotImplementedError

    def show_heading(self, line: Line) -> None:
        """Replace the heading."""
        self.query_one(f"#{self.NAME}-heading", StripLine).show_lines([line])

    def show_notice(self, text: str, state: State = "failed") -> None:
        """Show a notice above the keys."""
        self.query_one(NoticeLine).show_notice(Notice(text, state))

    @on(Notice)
    def _on_notice(self, event: Notice) -> None:
        event.stop()
        self.query_one(NoticeLine).show_notice(event)

    def action_close(self) -> None:
        self.dismiss(None)
