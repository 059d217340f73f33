"""Builds tables of live objects from the backend's columns and the console's additions."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from core.api.live.releases import RELEASE_OBJECTS
from core.api.tables import Column as LiveColumn
from core.api.tables import Health, LiveRow, SourceState, TableQuery, TableShape
from tui.objects.tree_table import TreeTable
from tui.objects.usage_columns import Usages, usage_columns
from tui.widgets.glyphs import Glyphs, State
from tui.widgets.health import age
from tui.widgets.table import Column, Table, natural_key

STATE_OF: Mapping[Health, State] = {
    "good": "ready",
    "busy": "working",
    "warn": "degraded",
    "bad": "failed",
    "done": "unknown",
    "unknown": "stale",
}

_STATE_COLUMNS = ("STATUS", "READY", "TYPE", "PHASE")
_NAME = "NAME"
_NAMESPACE = "NAMESPACE"
_AGE = "AGE"
_OBJECT = "OBJECT"
_PROSE = "MESSAGE"
_SHORT_TITLES = {"LAST SEEN": "SEEN"}
"""Short titles for columns with narrow values."""


def live_table(shape: TableShape, query: TableQuery, usages: Usages, glyphs: Glyphs) -> Table[LiveRow]:
    """Create an empty table: the name comes first; clusters and namespaces are shown if there are several."""
    columns = [_column(column) for column in shape.columns]
    columns.sort(key=lambda column: column.title != _NAME)
    if any(column.prose for column in columns):
        # The last columns before the prose are the first to be omitted.
        columns = [replace(column, stays=column.stays and column.title != _NAMESPACE) for column in columns]
        columns.sort(key=lambda column: (column.prose, column.title == _NAMESPACE))
    # What a Kustomization or an Application applies is usually in other namespaces than itself.
    one_namespace = len(query.namespaces) == 1 and shape.kind != RELEASE_OBJECTS
    if one_namespace or not shape.kind.namespaced:
        columns = [column for column in columns if column.title != _NAMESPACE]
    if len(query.clusters) > 1:
        columns.insert(1, Column("CLUSTER", lambda row, now: str(row.cluster), lambda row: (str(row.cluster),)))
    if shape.reserved is not None:
        ages = next((number for number, column in enumerate(columns, 1) if column.title == _AGE), len(columns))
        columns[ages:ages] = usage_columns(shape, usages, glyphs)

    def state(row: LiveRow) -> State:
        return STATE_OF[shape.health(row)]

    if shape.tree:
        return TreeTable(columns, state, glyphs, whole=bool(query.fields))
    table = Table(columns, state)
    if shape.kind.built_in == "Event":
        _newest_first(table)
    return table


def search_text(row: LiveRow, table: Table[LiveRow]) -> str:
    """The text that filters search: name, namespace, cluster and state."""
    parts = [row.name, row.namespace, str(row.cluster)]
    parts += [column.text(row, 0) for column in table.columns if column.shows_state]
    if row.kind.built_in == "Event":
        parts += [column.text(row, 0) for column in table.columns if column.title in ("OBJECT", "REASON", "MESSAGE")]
    return " ".join(parts)


def staleness(sources: Sequence[SourceState], now: float) -> str:
    """Describe lost sources of a table, with their age and the next retry; empty if everything is current."""
    lost = [source for source in sources if source.since is not None]
    if not lost:
        return ""
    source = lost[0]
    others = f" and {len(lost) - 1} more" if len(lost) > 1 else ""
    retry = f", retrying in {max(int(source.retry - now), 0)} s" if source.retry is not None else ""
    since = source.since if source.since is not None else now
    state = f"stale {age(now - since)}" if source.synced else "cannot be read"
    return f"{source.cluster}{others} {state}{retry}: {source.trouble.removeprefix(f'{source.cluster}: ')}"


def _column(column: LiveColumn) -> Column[LiveRow]:
    sort = column.sort
    if column.title == _NAME:
        sort = _by_name
    return Column(
        _SHORT_TITLES.get(column.title, column.title),
        column.text,
        sort,
        wide=column.wide,
        right=column.right,
        ages=column.ages,
        shows_state=column.title in _STATE_COLUMNS,
        prose=column.title == _PROSE,
        names=column.title == _OBJECT,
        stays=column.title in (_NAMESPACE, *_STATE_COLUMNS, _AGE, _OBJECT),
        amount=column.amount,
        seconds=column.seconds,
    )


def _by_name(row: LiveRow) -> tuple[str, str]:
    return (natural_key(row.name), row.namespace)


def _newest_first(table: Table[LiveRow]) -> None:
    ages = next((number for number, column in enumerate(table.columns) if column.ages), None)
    if ages is not None:
        table.sort_by(ages)
