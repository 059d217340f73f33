"""The base class of dialogs, which show the screen below them dimmed."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import lru_cache, partial
from typing import Self

from rich.segment import Segment
from rich.style import Style
from textual.await_complete import AwaitComplete
from textual.color import Color
from textual.events import Resize, ScreenResume
from textual.geometry import Region, Size
from textual.screen import ModalScreen, ScreenResultType
from textual.strip import Strip

from tui.textual_internals import ConsoleScreen, render_screen


class StackedScreen(ConsoleScreen[ScreenResultType], inherit_bindings=False):
    """A screen that closes only itself, and once; Textual's `dismiss` closes whichever screen is on top."""

    _closing_later: Callable[[], object] | None = None

    def dismiss(self, result: ScreenResultType | None = None) -> AwaitComplete:
        if self.app.screen_stack[-1:] == [self]:
            # Cancel the workers now: Textual does so only after it has removed the widgets that they fill.
            for node in self.walk_children(with_self=True):
                self.workers.cancel_node(node)
            return super().dismiss(result)
        self._closing_later = partial(self.dismiss, result)
        return AwaitComplete()

    def on_screen_resume(self, event: ScreenResume) -> None:
        if self._closing_later is not None:
            self._closing_later()


class Dialog(ModalScreen[ScreenResultType], StackedScreen[ScreenResultType], inherit_bindings=False):
    """Caches the dimmed screen below until that changes; Textual would render and dim it at each repaint."""

    _backdrop: Sequence[Strip] | None = None
    _laid_out = Size(0, 0)

    def on_screen_resume(self, event: ScreenResume) -> None:
        # The children got their styles when they were created, and get new ones when the theme changes.
        event.refresh_styles = False
        self._laid_out = self.app.size

    def on_resize(self, event: Resize) -> None:
        # After its layout, a screen sends itself a resize event with the same size, which would repeat the layout.
        if event.size == self._laid_out:
            event.prevent_default()
        self._laid_out = event.size

    def render_line(self, y: int) -> Strip:
        if self._backdrop is None:
            self._backdrop = self._render_backdrop()
        return self._backdrop[y] if y < len(self._backdrop) else Strip.blank(self.size.width, self.rich_style)

    def refresh(self, *regions: Region, repaint: bool = True, layout: bool = False, recompose: bool = False) -> Self:
        # Regions are passed when the screen below was repainted.
        if regions:
            self._backdrop = None
        return super().refresh(*regions, repaint=repaint, layout=layout, recompose=recompose)

    def notify_style_update(self) -> None:
        self._backdrop = None
        super().notify_style_update()

    def _render_backdrop(self) -> Sequence[Strip]:
        stack, colour = self.app.screen_stack, self.styles.background
        at = stack.index(self)
        if not at or colour.a == 1:
            return ()
        return [_dim_line(line, colour) for line in render_screen(stack[at - 1])]


def _dim_line(strip: Strip, colour: Color) -> Strip:
    return Strip([_dim(segment, colour) for segment in strip], strip.cell_length)


def _dim(segment: Segment, colour: Color) -> Segment:
    style = segment.style
    return Segment(segment.text, style and _dim_style(style.clear_meta_and_links(), colour))


@lru_cache(maxsize=512)
def _dim_style(style: Style, colour: Color) -> Style:
    if colour.a == 0:
        return style
    front, back = (
        None if part is None else (Color.from_rich_color(part) + colour).rich_color
        for part in (style.color, style.bgcolor)
    )
    return style + Style.from_color(front, back)
