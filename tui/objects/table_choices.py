"""The dialogs that choose the columns and the namespaces of a table of live objects."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.tables import LiveRow, TableQuery
from tui.dialogs.choose import Choice, ChooseScreen
from tui.state.shared import SharedState
from tui.widgets.table import Table


def columns_dialog(shared: SharedState, table: Table[LiveRow]) -> ChooseScreen:
    """A dialog with all columns except the first, which cannot be hidden."""
    choices = [Choice(column.title, column.title) for column in table.columns[1:]]
    visible_titles = frozenset(column.title for column in table.columns) - table.hidden
    return ChooseScreen(shared, "Columns", choices, chosen=visible_titles)


async def list_namespaces(shared: SharedState, query: TableQuery) -> list[str]:
    """The namespaces of all clusters of the query, sorted."""
    names_by_cluster = [await shared.backend().tables.namespaces(cluster) for cluster in query.clusters]
    return sorted({name for names in names_by_cluster for name in names})


def favourites_dialog(shared: SharedState, favourites: Sequence[str]) -> ChooseScreen:
    """A dialog in which a digit chooses all namespaces or a favourite; its values are the digits."""
    titles = ("all namespaces", *favourites)
    choices = [Choice(str(digit), title, key=str(digit)) for digit, title in enumerate(titles)]
    return ChooseScreen(shared, "Favourite namespaces; :ns NAME adds one", choices)


def namespaces_dialog(shared: SharedState, query: TableQuery, names: Sequence[str]) -> ChooseScreen:
    """A dialog with these namespaces, in which those of the query are selected."""
    chosen = frozenset(query.namespaces) or frozenset(names)
    return ChooseScreen(shared, "Namespaces", [Choice(name, name) for name in names], chosen=chosen)
