"""Opens and reads tables of live objects in tests."""

from __future__ import annotations

from core.api.tables import TableQuery
from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tui.objects.objects_tab import ObjectsTab


def objects_tab(driven: Driven) -> ObjectsTab:
    content = driven.main.pane.content
    assert isinstance(content, ObjectsTab)
    return content


def row_names(driven: Driven) -> list[str]:
    table = objects_tab(driven).lines.table
    return [table[at].name for at in range(len(table))]


def selected_name(driven: Driven) -> str:
    row = objects_tab(driven).lines.selected
    return row.name if row is not None else ""


def last_query(fake: FakeBackend) -> TableQuery:
    query = fake.live.called("listing")[-1][1]
    assert isinstance(query, TableQuery)
    return query


async def open_objects(driven: Driven, *line: str) -> None:
    await driven.select(*line)
    await driven.press("3", "tab")
    await driven.until(lambda: bool(objects_tab(driven).lines.table.total))
    await driven.until(lambda: objects_tab(driven).lines.has_focus)
