"""Opens and reads the log view in tests."""

from __future__ import annotations

from core.api.logs import LogQuery
from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tui.logs.log_lines import LogLines
from tui.widgets.search_query import parse_query

WEB = ("lab", "alpha", "web")


def log_of(driven: Driven) -> LogLines:
    return driven.main.query_one(LogLines)


async def open_logs(driven: Driven, *line: str) -> None:
    await driven.select(*line)
    await driven.press("l")
    await driven.until(lambda: driven.main.pane.tab == "logs" and "GET /cart" in driven.content)


def query_of(fake: FakeBackend) -> LogQuery:
    """The latest log query."""
    query = fake.live.called("logs")[-1][1]
    assert isinstance(query, LogQuery)
    return query


def matching_lines(query: str, *texts: str) -> list[int]:
    parsed = parse_query(query)
    assert parsed is not None
    return parsed.matching_lines(texts, 0)
