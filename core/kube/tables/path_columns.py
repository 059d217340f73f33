"""The user's own columns, whose values a JSONPath selects in the whole object."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from core.agent.common.quantities import parse_quantity
from core.api.tables import Column, LiveRow, PathColumn, SortKey, TableShape
from core.kube.tables.columns import AGE, NONE, age_column, joined, text


def cell_text(values: Sequence[Any]) -> str:
    """What a path selected, on one line: separated by commas as in kubectl, and all but text as JSON."""
    texts = (
        value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, separators=(",", ":"))
        for value in values
        if value is not None
    )
    return " ".join(joined(texts).split())


def with_path_columns(shape: TableShape, paths: Sequence[PathColumn]) -> TableShape:
    """Add columns for rows with `path_cells` before the age; one with the title of another replaces it."""
    if not paths:
        return shape
    added = {path.title: _column(path, index) for index, path in enumerate(paths)}
    columns = [added.pop(column.title, column) for column in shape.columns]
    at = next((number for number, column in enumerate(columns) if column.title == AGE.title), len(columns))
    return replace(shape, columns=(*columns[:at], *added.values(), *columns[at:]))


def _column(path: PathColumn, index: int) -> Column:
    if path.type == "age":
        return age_column(path.title, lambda row: _moment(row.path_cells[index]), wide=path.wide)
    if path.type == "number":
        return _number_column(path, index)
    return text(path.title, lambda row: str(row.path_cells[index]), wide=path.wide)


def _number_column(path: PathColumn, index: int) -> Column:
    """A column of numbers or quantities; several in one cell count as their sum."""

    def amount(live: LiveRow, now: float = 0) -> float | None:
        try:
            return sum(map(parse_quantity, live.row.path_cells[index].split(",")))
        except ValueError:
            return None

    def sort(live: LiveRow) -> SortKey:
        total = amount(live)
        return (1,) if total is None else (0, total)

    def shown(live: LiveRow, now: float) -> str:
        return str(live.row.path_cells[index]) or NONE

    return Column(path.title, shown, sort, path.wide, right=True, amount=amount)


def _moment(cell: str) -> datetime | None:
    """The first time in a cell; None if it has none."""
    try:
        moment = datetime.fromisoformat(cell.partition(",")[0])
    except ValueError:
        return None
    return moment if moment.tzinfo else moment.replace(tzinfo=UTC)
