"""The table of a tree: collapsed lines, filters that keep ancestors, and the commands that open it."""

from __future__ import annotations

import pytest

from core.api.live.trees import TreeRow
from core.api.objects import ClusterRef
from core.api.tables import Health, TableQuery
from core.kube.tables.kinds import DEPLOYMENT, POD
from core.kube.trees.listing import _COLUMNS
from tests.tui.fakes.data import ALPHA
from tests.tui.fakes.live_data import deployment, pod
from tui.objects.live_table import STATE_OF, _column
from tui.objects.object_view import tree_view, view_of_command
from tui.objects.tree_table import TreeTable
from tui.state.command_parser import parse_command
from tui.widgets.glyphs import UNICODE


def _rows(health: Health = "good") -> list[TreeRow]:
    web, replica = deployment("web"), pod("web-1")
    top = TreeRow("d", ALPHA, DEPLOYMENT, web.row, "", ("web",), "Deployment", health="good")
    inside = TreeRow("p", ALPHA, POD, replica.row, "d", ("web", "web-1"), "Pod", health=health)
    return [
        TreeRow("c", ALPHA, POD, replica.row, "p", ("web", "web-1", "site"), "container", "site", health=health),
        inside,
        top,
    ]


def _table(rows: list[TreeRow], *, whole: bool = False) -> TreeTable:
    table = TreeTable([_column(column) for column in _COLUMNS], lambda row: STATE_OF[row.health], UNICODE, whole=whole)
    table.apply({row.key: row for row in rows})
    return table


def _lines(table: TreeTable) -> list[str]:
    return [table.columns[0].text(table[number], 0) for number in range(len(table))]


def test_healthy_pods_are_collapsed_unless_the_tree_is_that_of_one_object() -> None:
    assert _lines(_table(_rows())) == ["▾ web", "  ▸ web-1"]
    assert _lines(_table(_rows("bad"))) == ["▾ web", "  ▾ web-1", "      site"]
    assert _lines(_table(_rows(), whole=True)) == ["▾ web", "  ▾ web-1", "      site"]


def test_lines_are_expanded_and_collapsed() -> None:
    table = _table(_rows())
    rows_by_key = {row.key: row for row in _rows()}
    assert table.set_expanded(rows_by_key["p"], True) == "p"
    assert len(table) == 3
    assert table.set_expanded(rows_by_key["p"], True) == "c", "an expanded line goes to its first child"
    assert table.set_expanded(rows_by_key["c"], False) == "p"
    assert table.set_expanded(rows_by_key["d"], False) == "d"
    assert _lines(table) == ["▸ web"]


def test_a_filter_keeps_the_ancestors_of_its_matches() -> None:
    table = _table(_rows())
    table.narrow(lambda row: row.name == "site")
    assert _lines(table) == ["▾ web", "  ▾ web-1", "      site"]
    table.narrow(lambda row: row.name == "web")
    assert _lines(table) == ["▾ web"]
    table.narrow(None)
    assert _lines(table) == ["▾ web", "  ▸ web-1"]


@pytest.mark.parametrize(
    ("text", "query"),
    [
        ("tree", TableQuery((), "tree")),
        ("tree deploy shop app=web", TableQuery((), "tree deploy", ("shop",), "app=web")),
        ("xray -n shop", TableQuery((), "tree", ("shop",))),
        ("tree @lab/alpha", TableQuery((ALPHA,), "tree")),
    ],
)
def test_the_first_word_of_the_command_is_a_kind(text: str, query: TableQuery) -> None:
    command = parse_command(text, [ALPHA])
    assert view_of_command(command, command.clusters or ()).query == query


def test_the_tree_of_an_object_can_be_bookmarked() -> None:
    view = tree_view(deployment("web").target)
    command = parse_command(view.command, [ClusterRef("lab", "alpha")])
    assert view_of_command(command, command.clusters or ()).query == view.query
