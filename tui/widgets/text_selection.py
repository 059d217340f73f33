"""The text between the cell where the mouse was pressed and the one where it is."""

from __future__ import annotations

from collections.abc import Callable

from textual.geometry import Offset, clamp

from tui.widgets.cells import piece_end
from tui.widgets.text import Continuation, Line, plain


class TextSelection:
    """A selection that keeps each line as it was first shown, so that a log or table stands still under the mouse.

    Offsets are counted from the first visible cell; `top` is the first visible line.
    """

    def __init__(self, read: Callable[[int], Line], visible: range, line_count: int, start: Offset) -> None:
        self.top = visible.start
        self.scrolled = False
        self._read = read
        self._height = len(visible)
        self._last_top = max(line_count - self._height, self.top)
        self._lines = {number: read(number) for number in visible}
        self._start = self._end = self._cell(start)

    def line(self, number: int) -> Line:
        """A line as the user sees it."""
        if number not in self._lines:
            self._lines[number] = self._read(number)
        return self._lines[number]

    def extend(self, end: Offset) -> None:
        """Extend the selection to this cell. If it is above or below the view, scroll by that distance."""
        top = clamp(self.top + end.y - clamp(end.y, 0, self._height - 1), 0, self._last_top)
        self.scrolled |= top != self.top
        self.top = top
        self._end = self._cell(end)

    def characters(self, number: int) -> tuple[int, int]:
        """The start and end of the selected characters of a line."""
        (first, left), (last, right) = sorted((self._start, self._end))
        if self._start == self._end or not first <= number <= last:
            return 0, 0
        line = self.line(number)
        text, indent = plain(line), len(line[0].text) if _continues(line) else 0
        start = piece_end(text, 0, left) if number == first else 0
        end = len(text)
        if number == last:
            # Either half of a wide character selects it.
            end = min(max(piece_end(text, 0, right + 1), piece_end(text, 0, right) + 1), end)
        return max(start, indent), max(end, indent)

    @property
    def text(self) -> str:
        """The selected text, with wrapped lines in one piece."""
        (first, _), (last, _) = sorted((self._start, self._end))
        texts: list[str] = []
        for number in range(first, last + 1):
            line, (start, end) = self.line(number), self.characters(number)
            texts.append((texts.pop() if texts and _continues(line) else "") + plain(line)[start:end])
        return "\n".join(text.rstrip() for text in texts).rstrip()

    def _cell(self, offset: Offset) -> tuple[int, int]:
        return self.top + clamp(offset.y, 0, self._height - 1), max(offset.x, 0)


def _continues(line: Line) -> bool:
    return bool(line) and isinstance(line[0], Continuation)
