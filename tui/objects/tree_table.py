"""A table whose rows are the lines of a tree."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from core.api.tables import LiveRow
from tui.widgets.glyphs import Glyphs, State
from tui.widgets.table import Column, Table, natural_key


class TreeTable(Table[Any]):
    """Each line stands below its parent, which can be collapsed, and which stays when a filter finds the line.

    Healthy pods are collapsed at first, unless the `whole` tree of one object is shown.
    """

    def __init__(
        self, columns: Sequence[Column[LiveRow]], state: Callable[[Any], State], glyphs: Glyphs, *, whole: bool
    ) -> None:
        name = replace(columns[0], text=self._name, sort=_place)
        super().__init__([name, *columns[1:]], state)
        self._glyphs = glyphs
        self._whole = whole
        self._closed: set[str] = set()
        self._parents: set[str] = set()
        self._sorted: list[str] = []

    def fold(self, row: Any, opened: bool) -> str:
        """Expand or collapse a line; if it is so already, go to its first child or to its parent."""
        branch = row.key in self._parents
        if branch and opened == (row.key in self._closed) and not self._filters:
            self._closed ^= {row.key}
            self.arrange()
            return str(row.key)
        if not opened:
            return str(row.parent or row.key)
        below = (self.number_of(row.key) or 0) + 1
        return str(self[below].key if branch and below < len(self) else row.key)

    def narrow(
        self, matches: Callable[[Any], bool] | None, only_faults: bool = False, *, further: bool = False
    ) -> None:
        super().narrow(matches, only_faults)

    def sort_by(self, number: int, descending: bool = False) -> None:
        """The order of a tree is its own."""
        super().sort_by(0)

    def arrange(self) -> None:
        """Show the lines that no collapsed one hides, or with a filter those that it finds and what they are below."""
        rows = self._rows
        known = [key for key in self._sorted if key in rows]
        self._sorted = sorted([*known, *(rows.keys() - set(known))], key=self._ties.__getitem__)
        self._parents = {row.parent for row in rows.values()}
        self._show(self._found() if self._filters else list(self._unfolded()))

    @property
    def _filters(self) -> bool:
        return self.matches is not None or self.only_faults

    def _take(self, row: Any) -> bool:
        if not self._whole and row.key not in self._rows and row.what == "Pod" and row.health in ("good", "done"):
            self._closed.add(row.key)
        return super()._take(row)

    def _unfolded(self) -> Iterator[str]:
        hidden: float = float("inf")
        for key in self._sorted:
            depth = self._rows[key].depth
            if depth < hidden:
                hidden = depth + 1 if key in self._closed else float("inf")
                yield key

    def _found(self) -> list[str]:
        wanted: set[str] = set()
        for key in reversed(self._sorted):
            if key in wanted or self._passes(self._rows[key]):
                wanted |= {key, self._rows[key].parent}
        return [key for key in self._sorted if key in wanted]

    def _name(self, row: Any, now: float) -> str:
        """The name behind its indentation and an arrow, if there is something below it."""
        opened = self._filters or row.key not in self._closed
        arrow = (self._glyphs.opened if opened else self._glyphs.closed) if row.key in self._parents else " "
        return f"{'  ' * row.depth}{arrow} {row.name}"


def _place(row: Any) -> tuple[tuple[str, ...]]:
    return (tuple(natural_key(part) for part in row.place),)
