"""A table whose rows are the lines of a tree."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from core.api.tables import LiveRow
from tui.widgets.glyphs import Glyphs, State
from tui.widgets.table import Column, Table, natural_key


class TreeTable(Table[Any]):
    """Each line is below its parent, which can be collapsed and stays visible when a filter matches the line.

    Healthy pods are collapsed at first, unless the `whole` tree of one object is shown.
    """

    def __init__(
        self, columns: Sequence[Column[LiveRow]], state: Callable[[Any], State], glyphs: Glyphs, *, whole: bool
    ) -> None:
        name = replace(columns[0], text=self._name, sort=_tree_order)
        super().__init__([name, *columns[1:]], state)
        self._glyphs = glyphs
        self._whole = whole
        self._collapsed: set[str] = set()
        self._parents: set[str] = set()
        self._sorted: list[str] = []

    def set_expanded(self, row: Any, opened: bool) -> str:
        """Expand or collapse a line; if it is so already, go to its first child or to its parent."""
        branch = row.key in self._parents
        if branch and opened == (row.key in self._collapsed) and not self._filters:
            self._collapsed ^= {row.key}
            self.arrange()
            return str(row.key)
        if not opened:
            return str(row.parent or row.key)
        below = (self.number_of(row.key) or 0) + 1
        return str(self[below].key if branch and below < len(self) else row.key)

    def narrow(
        self, matches: Callable[[Any], bool] | None, only_faults: bool = False, *, incremental: bool = False
    ) -> None:
        super().narrow(matches, only_faults)

    def sort_by(self, number: int, descending: bool = False) -> None:
        """A tree keeps its own order."""
        super().sort_by(0)

    def reverse(self) -> None:
        """A tree keeps its own order."""

    def arrange(self) -> None:
        """Show the lines without a collapsed ancestor, or with a filter its matches and their ancestors."""
        rows = self._rows
        sorted_keys = [key for key in self._sorted if key in rows]
        self._sorted = sorted([*sorted_keys, *(rows.keys() - set(sorted_keys))], key=self._ties.__getitem__)
        self._parents = {row.parent for row in rows.values()}
        self._show(self._matching() if self._filters else list(self._expanded()))

    @property
    def _filters(self) -> bool:
        return self.matches is not None or self.only_faults

    def _upsert(self, row: Any) -> bool:
        if not self._whole and row.key not in self._rows and row.what == "Pod" and row.health in ("good", "done"):
            self._collapsed.add(row.key)
        return super()._upsert(row)

    def _expanded(self) -> Iterator[str]:
        hidden: float = float("inf")
        for key in self._sorted:
            depth = self._rows[key].depth
            if depth < hidden:
                hidden = depth + 1 if key in self._collapsed else float("inf")
                yield key

    def _matching(self) -> list[str]:
        matching_keys: set[str] = set()
        for key in reversed(self._sorted):
            if key in matching_keys or self._passes(self._rows[key]):
                matching_keys |= {key, self._rows[key].parent}
        return [key for key in self._sorted if key in matching_keys]

    def _name(self, row: Any, now: float) -> str:
        """The name behind its indentation and an arrow, if there is something below it."""
        opened = self._filters or row.key not in self._collapsed
        arrow = (self._glyphs.opened if opened else self._glyphs.closed) if row.key in self._parents else " "
        return f"{'  ' * row.depth}{arrow} {row.name}"


def _tree_order(row: Any) -> tuple[tuple[str, ...]]:
    return (tuple(natural_key(part) for part in row.place),)
