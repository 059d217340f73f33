"""The tab bar of the pane."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.style import Style
from textual.events import Click
from textual.message import Message

from tui.widgets.glyphs import Glyphs
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Coloured, Line, Span, truncate, width_of

_MIN_TITLE = 3
"""A title is shortened to this number of cells at the least, or omitted."""


def _shortenings(titles: Sequence[str], *, evenly: bool) -> Iterator[tuple[int, list[int]]]:
    """Ever narrower gaps and lengths of titles; unless `evenly`, the first ones stay whole at the cost of the last."""
    lengths = list(map(len, titles))
    yield from ((gap, lengths) for gap in (2, 1, 0))
    for number in reversed(range(0 if evenly else len(titles))):
        for letters in (*range(lengths[number] - 1, _MIN_TITLE, -1), 0):
            yield 0, (lengths := [*lengths[:number], letters, *lengths[number + 1 :]])
    yield from ((0, [letters] * len(titles)) for letters in range(max(lengths), _MIN_TITLE - 1, -1))
    yield 0, [0] * len(titles)


class TabLine(StripLine):
    """Numbered titles on one line; that of the open tab is reversed."""

    DEFAULT_CSS = "TabLine { height: 1; }"

    @dataclass
    class TabClicked(Message):
        """A title was clicked."""

        number: int
        is_namespace: bool = False

    def __init__(self, titles: Sequence[str], glyphs: Glyphs, *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self._titles = titles
        self._active = 0
        self._shown: dict[int, Line] = {}
        self._namespaces: tuple[Sequence[str], int | None] | None = None

    def show_namespaces(self, namespaces: tuple[Sequence[str], int | None] | None) -> None:
        """Show favourite namespaces and the digit of the current one while digits choose them; None shows the tabs."""
        if namespaces != self._namespaces:
            self._namespaces = namespaces
            self.show(self._build_lines)

    def show_tabs(self, active: int) -> None:
        """Mark the tab with this number (from 0) as open."""
        self._active = active
        self.show(self._build_lines)

    def rename(self, titles: Sequence[str]) -> None:
        """Replace the titles."""
        if titles != self._titles:
            self._titles = titles
            self.show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        """If the titles do not fit, others than the open one are shortened."""
        active: int | None = self._active
        titles, first = self._titles, 1
        if self._namespaces is not None:
            titles, active, first = ("all", *self._namespaces[0]), self._namespaces[1], 0
        for gap, lengths in _shortenings(titles, evenly=self._namespaces is not None):
            self._shown = {
                number: self._title(number + first, title, lengths[number], gap, active=number == active)
                for number, title in enumerate(titles)
            }
            if sum(map(width_of, self._shown.values())) <= width:
                break
        else:
            self._shown = {active or 0: (*self._shown[active or 0], Span(self.glyphs.ellipsis, "dim"))}
        return [tuple(span for title in self._shown.values() for span in title)]

    def on_click(self, event: Click) -> None:
        x = event.x - self.styles.padding.left
        for number, title in self._shown.items():
            x -= width_of(title)
            if x < 0:
                self.post_message(self.TabClicked(number, is_namespace=self._namespaces is not None))
                return

    def _title(self, digit: int, title: str, letters: int, gap: int, *, active: bool) -> Line:
        if active:
            return (Coloured(f" {digit} {title} ", "title", Style(reverse=True)), Span(" " * (gap - 1)))
        title = truncate(title, min(len(title), letters), self.glyphs.ellipsis)
        return (Span(f" {digit}"), Span(f" {title}{' ' * gap}" if title else " ", "dim"))
