"""Server-side tables, for all kinds without typed rows."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any

from core.agent.common.periods import parse_duration
from core.agent.common.quantities import parse_quantity
from core.api.objects import Kind
from core.api.tables import Column, Health, LiveRow, SortKey, TableShape
from core.kube.client.decoding import ColumnDefinition
from core.kube.tables.columns import AGE, NAME, NAMESPACE, NONE

_NUMBERS = frozenset({"integer", "number"})
_TIMED = re.compile(r"(duration|interval|timeout|period|ttl|seen)$", re.IGNORECASE)
_RATIO = re.compile(r"(\d{1,18})/(\d{1,18})")
_HEALTHS: dict[str, Health] = {
    "Active": "good",
    "Approved": "good",
    "Bound": "good",
    "Available": "good",
    "Ready": "good",
    "True": "good",
    "Pending": "busy",
    "Terminating": "busy",
    "Released": "warn",
    "Failed": "bad",
    "Lost": "bad",
    "False": "bad",
}
"""The health for common values of the columns "Status" and "Ready"."""


def server_shape(kind: Kind, definitions: Sequence[ColumnDefinition], rows: Collection[LiveRow] = ()) -> TableShape:
    """The layout of a server-side table: its columns, except that name and age are calculated from the metadata."""
    server_columns = [
        _column(definition, _holds_durations(definition, rows))
        for definition in definitions
        if not _is_in_metadata(definition)
    ]
    columns = [*([NAMESPACE] if kind.namespaced else []), NAME, *server_columns, AGE]
    status_column = next(
        (definition.name for definition in definitions if definition.name in ("Status", "Ready")), None
    )

    def health(live: LiveRow) -> Health:
        if live.row.metadata.deletion_timestamp is not None:
            return "busy"
        return "good" if status_column is None else _HEALTHS.get(str(_cell(live, status_column)), "unknown")

    return TableShape(kind, tuple(columns), health)


def merged_columns(tables: Iterable[Sequence[ColumnDefinition]]) -> Sequence[ColumnDefinition]:
    """The columns of several tables of one kind, each once."""
    columns: dict[str, ColumnDefinition] = {}
    for table in tables:
        columns |= {column.name: column for column in table if column.name not in columns}
    return tuple(columns.values())


def _is_in_metadata(definition: ColumnDefinition) -> bool:
    return definition.format == "name" or definition.name.lower() in ("name", "age")


def _holds_durations(definition: ColumnDefinition, rows: Iterable[LiveRow]) -> bool:
    """Whether a column holds durations, so that "5m" means minutes rather than thousandths.

    Servers declare most durations as strings.
    """
    cells = {_text(_cell(live, definition.name)) for live in rows}
    return (
        definition.type == "date"
        or (definition.type not in _NUMBERS and _TIMED.search(definition.name) is not None)
        or any(_parsed(parse_duration, cell) and _parsed(parse_quantity, cell) is None for cell in cells)
    )


def _parsed(parse: Callable[[str], float], text: str) -> float | None:
    try:
        return parse(text) if text.removeprefix("-")[:1].isdigit() else None
    except ValueError:
        return None


def _column(definition: ColumnDefinition, timed: bool) -> Column:
    def text(live: LiveRow, now: float) -> str:
        return _text(_cell(live, definition.name))

    def amount(live: LiveRow, now: float) -> float | None:
        """The cell as a number, or its first part: of "2/3" the 2."""
        return _parsed(parse_duration if timed else parse_quantity, text(live, now).partition("/")[0].removesuffix("%"))

    def sort(live: LiveRow) -> SortKey:
        """The sort key of a cell: amounts, then texts, then empty cells.

        Ratios sort by their shortfall, as in `columns.ratio`.
        """
        cell = text(live, 0)
        ratio = _RATIO.fullmatch(cell)
        number = int(ratio[1]) - int(ratio[2]) if ratio else amount(live, 0)
        return (cell in ("", NONE), number is None, number or 0, cell)

    right, wide = definition.type in _NUMBERS, definition.priority > 0
    return Column(definition.name.upper(), text, sort, wide=wide, right=right, amount=amount, seconds=timed)


def _cell(live: LiveRow, name: str) -> Any:
    """The cell in this column, None if the table of the object's cluster lacks it."""
    index = live.row.places.get(name)
    return None if index is None else live.row.cells[index]


def _text(cell: Any) -> str:
    if cell is None:
        return ""
    if isinstance(cell, list | tuple):
        return ",".join(str(entry) for entry in cell)
    return str(cell)
