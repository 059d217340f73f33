"""Server-side tables, for all kinds without typed rows."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from core.api.objects import Kind
from core.api.tables import Column, Health, LiveRow, SortKey, TableShape
from core.kube.client.decoding import ColumnDefinition
from core.kube.tables.columns import AGE, NAME, NAMESPACE
from core.support.periods import parse_duration
from core.support.quantities import parse_quantity

_NUMBERS = frozenset({"integer", "number"})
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


def server_shape(kind: Kind, definitions: Sequence[ColumnDefinition]) -> TableShape:
    """The layout of a server-side table: its columns, except that name and age are calculated from the metadata."""
    server_columns = [_column(definition) for definition in definitions if not _is_in_metadata(definition)]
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


def _column(definition: ColumnDefinition) -> Column:
    def text(live: LiveRow, now: float) -> str:
        return _text(_cell(live, definition.name))

    def sort(live: LiveRow) -> SortKey:
        cell = _cell(live, definition.name)
        if isinstance(cell, int | float):
            return (0, cell, "")
        return (1, 0, _text(cell))

    timed = definition.type == "date"

    def amount(live: LiveRow, now: float) -> float | None:
        """The cell as a number, or its first part: of "2/3" the 2."""
        try:
            return (parse_duration if timed else parse_quantity)(text(live, now).partition("/")[0])
        except ValueError:
            return None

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
