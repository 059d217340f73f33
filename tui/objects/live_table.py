"""Builds tables of live objects from the backend's columns and the console's additions."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from core.api.live.releases import RELEASE_OBJECTS
from core.api.tables import Column as LiveColumn
from core.api.tables import Health, LiveRow, SourceState, TableQuery, TableShape
from tui.objects.tree_table import TreeTable
from tui.objects.usage_columns import USAGE_WORTH, Usages, usage_columns
from tui.themes.view_settings import ViewSettings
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

_CLUSTER = "CLUSTER"
_BY_WORTH = (_AGE, _NAMESPACE, _CLUSTER, "TYPE", _OBJECT, "READY", "PHASE", "STATUS")
"""The columns that stay longest in a narrow table, the most valuable last."""

_USUAL_WORTH, _OWN_WORTH = USAGE_WORTH - 1, USAGE_WORTH + 2
_WORTH = {"IP": 0, "RESTARTS": USAGE_WORTH + 1} | {title: at for at, title in enumerate(_BY_WORTH, _OWN_WORTH + 1)}


def live_table(
    shape: TableShape, query: TableQuery, usages: Usages, glyphs: Glyphs, settings: ViewSettings | None = None
) -> Table[LiveRow]:
    """Create an empty table: the name comes first; clusters and namespaces are shown if there are several."""
    columns = [_column(column) for column in shape.columns]
    columns.sort(key=lambda column: column.title != _NAME)
    if any(column.prose for column in columns):
        # The last columns before the prose are the first to be omitted.
        columns = [replace(column, stays=column.stays and column.title != _NAMESPACE, worth=0) for column in columns]
        columns.sort(key=lambda column: (column.prose, column.title == _NAMESPACE))
    # What a Kustomization or an Application applies is usually in other namespaces than itself.
    one_namespace = len(query.namespaces) == 1 and shape.kind != RELEASE_OBJECTS
    if one_namespace or not shape.kind.namespaced:
        columns = [column for column in columns if column.title != _NAMESPACE]
    if len(query.clusters) > 1:
        columns.insert(1, _column(LiveColumn(_CLUSTER, lambda row, now: str(row.cluster), _by_cluster)))
    if shape.reserved is not None:
        ages = next((number for number, column in enumerate(columns, 1) if column.title == _AGE), len(columns))
        columns[ages:ages] = usage_columns(shape, usages, glyphs)

    def state(row: LiveRow) -> State:
        return STATE_OF[shape.health(row)]

    if shape.tree:
        return TreeTable(columns, state, glyphs, whole=bool(query.fields))
    table = Table(_as_set(columns, settings) if settings else columns, state)
    if shape.kind.built_in == "Event":
        _newest_first(table)
    if settings and (number := column_number(table.columns, settings.sort.removeprefix("-"))) is not None:
        table.sort_by(number, descending=settings.sort.startswith("-"))
    return table


def column_number(columns: Sequence[Column[LiveRow]], title: str) -> int | None:
    """The number of the column with this title, or None."""
    title = _SHORT_TITLES.get(title, title)
    return next((number for number, column in enumerate(columns) if column.title == title), None)


def settings_problem(table: Table[LiveRow], settings: ViewSettings) -> str:
    """A message if the settings name a column that the table does not have, otherwise ""."""
    named = (title for title in (*settings.show, settings.sort.removeprefix("-")) if title)
    unknown = [
        title for title in named if title not in (_NAMESPACE, _CLUSTER) and column_number(table.columns, title) is None
    ]
    available = ", ".join(column.title for column in table.columns)
    return f"views.{settings.kind}: there is no column {unknown[0]}; available: {available}" if unknown else ""


def _as_set(columns: Sequence[Column[LiveRow]], settings: ViewSettings) -> list[Column[LiveRow]]:
    """The columns that the settings list, in their order; the others are left for the wide view."""
    own = {column.title for column in settings.columns}
    columns = [
        replace(column, worth=max(column.worth, _OWN_WORTH)) if column.title in own else column for column in columns
    ]
    if not settings.show:
        return columns
    # These say which object a row is.
    fixed = (title for title in (_CLUSTER, _NAMESPACE) if title not in settings.show)
    numbers = dict.fromkeys((0, *(column_number(columns, title) for title in (*fixed, *settings.show))))
    listed = [replace(columns[number], wide=False) for number in numbers if number is not None]
    return [*listed, *(replace(column, wide=True) for number, column in enumerate(columns) if number not in numbers)]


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
        stays=column.title in _BY_WORTH,
        amount=column.amount,
        seconds=column.seconds,
        worth=_WORTH.get(column.title, 0 if column.wide else _USUAL_WORTH),
    )


def _by_name(row: LiveRow) -> tuple[str, str]:
    return (natural_key(row.name), row.namespace)


def _by_cluster(row: LiveRow) -> tuple[str]:
    return (str(row.cluster),)


def _newest_first(table: Table[LiveRow]) -> None:
    ages = next((number for number, column in enumerate(table.columns) if column.ages), None)
    if ages is not None:
        table.sort_by(ages)
