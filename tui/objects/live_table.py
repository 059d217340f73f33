"""Builds tables of live objects from the backend's columns and the console's additions."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache, partial

from core.api.live.derived import CONTAINERS
from core.api.live.releases import RELEASE_OBJECTS
from core.api.live.trees import TreeRow
from core.api.tables import Column as LiveColumn
from core.api.tables import Health, LiveRow, SortKey, SourceState, TableQuery, TableShape
from tui.objects.tree_table import TreeTable
from tui.objects.usage_columns import Usages, usage_columns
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
_SEARCHED = frozenset({"POD", "VERBS", "BOUND TO"})
_NAME = "NAME"
_NAMESPACE = "NAMESPACE"
_AGE = "AGE"
_OBJECT = "OBJECT"
_PROSE = "MESSAGE"
_SHORT_TITLES = {"LAST SEEN": "SEEN"}
"""Short titles for columns with narrow values."""

_CLUSTER = "CLUSTER"
_USEFUL = (
    *("PORTS", "REQUESTS", "CPU", "MEMORY", "%CPU/R", "%MEM/R", "LIMITS", "PROBES"),
    *("CAPACITY", "PORT(S)", "HOSTS", "SCHEDULE"),
)
_STAYING = (
    _AGE,
    "%CPU/L",
    "%CPU",
    "READY",
    "%MEM/L",
    "%MEM",
    "RESTARTS",
    "KIND",
    "POD",
    _NAMESPACE,
    _CLUSTER,
    "TYPE",
    _OBJECT,
    "VERBS",
    "PHASE",
    "STATUS",
)
_OWN = "a column of the user's own"
_WORTH = {title: worth for worth, title in enumerate(("IP", "", *_USEFUL, _OWN, *_STAYING))}
"""The order in which columns leave a narrow table; "" stands for all others. Signs of trouble stay longest."""

_CONTAINER_WORTH = {_AGE: _WORTH[""], "KIND": _WORTH["PORTS"], "IMAGE": _WORTH["REQUESTS"]}
"""Adjusted priorities for the table of containers, which users open for probes, limits and images."""

_CONTAINER_SETTINGS = ("REQUESTS", "LIMITS", "PROBES", "PORTS")


def live_table(
    shape: TableShape, query: TableQuery, usages: Usages, glyphs: Glyphs, settings: ViewSettings | None = None
) -> Table[LiveRow]:
    """Create an empty table: the name comes first; several clusters are named, several namespaces also grouped."""
    columns = [_ranked(_column(column), shape) for column in shape.columns]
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
        columns.insert(1, _ranked(_column(LiveColumn(_CLUSTER, lambda row, now: str(row.cluster), _by_cluster)), shape))
    if shape.reserved is not None:
        ages = next((number for number, column in enumerate(columns, 1) if column.title == _AGE), len(columns))
        columns[ages:ages] = [_ranked(column, shape) for column in usage_columns(shape, usages, glyphs)]

    def state(row: LiveRow) -> State:
        return STATE_OF[shape.health(row)]

    table: Table[LiveRow] = (
        TreeTable(columns, state, glyphs, whole=bool(query.fields))
        if shape.tree
        else Table(_as_set(columns, settings) if settings else columns, state)
    )
    table.is_finished = lambda row: shape.health(row) == "done"
    if shape.kind.built_in == "Event":
        _newest_first(table)
    elif not shape.tree and (number := column_number(table.columns, _NAMESPACE)) is not None:
        table.sort_by(number)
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
        replace(column, worth=max(column.worth, _WORTH[_OWN])) if column.title in own else column for column in columns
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
    parts += [column.text(row, 0) for column in table.columns if column.shows_state or column.title in _SEARCHED]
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
    sort = column.sort if column.right or column.ages else _naturally(column.sort)
    if column.title == _NAME:
        sort = _by_name
    elif column.title == _NAMESPACE:
        sort = partial(_by_namespace, column)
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
        amount=column.amount,
        seconds=column.seconds,
        brief=column.title == "RESTARTS",
    )


def _ranked(column: Column[LiveRow], shape: TableShape) -> Column[LiveRow]:
    """The column with its priority, which decides when it is dropped from a narrow table."""
    worths = _WORTH | _CONTAINER_WORTH if shape.kind == CONTAINERS else _WORTH
    worth = worths.get(column.title, 0 if column.wide else _WORTH[""])
    if shape.kind == CONTAINERS and column.title in _CONTAINER_SETTINGS:
        column = replace(column, sparse=True)
    return replace(column, worth=worth, stays=worth > _WORTH[_OWN])


def _naturally(sort: Callable[[LiveRow], SortKey]) -> Callable[[LiveRow], SortKey]:
    """A column's sort key with the numbers in its texts in numeric order; the bytes of an address are so already."""
    return lambda row: key if (key := sort(row)) and isinstance(key[-1], bytes) else _natural(key)


@lru_cache(maxsize=4096)
def _natural(key: SortKey) -> SortKey:
    """Cached, because thousands of rows have the same few states and nodes."""
    return tuple([natural_key(part) if isinstance(part, str) else part for part in key])


def _by_name(row: LiveRow) -> SortKey:
    """The sort key for the name column. Containers sort in the order in which they start."""
    return row.place if isinstance(row, TreeRow) else (natural_key(row.name), row.namespace)


def _by_namespace(column: LiveColumn, row: LiveRow) -> SortKey:
    return _shared_key(column.text(row, 0))


@lru_cache(maxsize=4096)
def _shared_key(text: str) -> SortKey:
    """One key for all rows of a namespace, because tables open in this order."""
    return (natural_key(text),)


def _by_cluster(row: LiveRow) -> tuple[str]:
    return (str(row.cluster),)


def _newest_first(table: Table[LiveRow]) -> None:
    ages = next((number for number, column in enumerate(table.columns) if column.ages), None)
    if ages is not None:
        table.sort_by(ages)
