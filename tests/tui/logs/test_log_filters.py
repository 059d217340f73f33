"""Patterns without slashes, stack traces, and the names of containers."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import X2, record
from tests.tui.logs.helpers import WEB, log_of, matching_lines, open_logs
from tui.dialogs.text import TextScreen
from tui.logs.buffer import LogBuffer, LogEntry
from tui.logs.line_style import LineStyle
from tui.logs.search import LogSearch
from tui.logs.traces import Traces
from tui.widgets.json_lines import expand
from tui.widgets.search_query import parse_query

JAVA = ["ERROR no order", "java.io.IOException: boom", " at a.B.c(B.java:1)", "Caused by: a.Full", " ... 3 more"]
PYTHON = ["Traceback (most recent call last):", '  File "a.py", line 1', "    pay()", "ValueError: boom"]
GO = ["panic: boom", "", "goroutine 1 [running]:", "main.(*Shop).Pay(0x0)", " /src/main.go:8 +0x1d"]


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("ERROR|health", [0, 1]),
        ("!error|health", [2]),
        ("^get.*200$", [1]),
        (r"5\d\d", [0]),
        ("5[0-9]3", [0]),
        ("[ERROR]", [0]),
        ("GET | 404", [2]),
        ("a.*(b)+c", [2]),
        ("ERROR|", []),
        ("(ERROR|he", []),
    ],
)
def test_a_pattern_needs_no_slashes_and_text_stays_text(query: str, expected: list[int]) -> None:
    assert matching_lines(query, "[ERROR] 503", "GET /health 200", "GET | 404 a.*(b)+c") == expected


def filtered(entries: list[LogEntry], query: str, limit: int = 100) -> list[str]:
    search = LogSearch(buffer := LogBuffer(limit))
    buffer.extend(entries)
    search.search_for(parse_query(query))
    search.narrow()
    assert search.line_filter is not None
    return [buffer[number].text for number in search.line_filter(buffer.first)]


@pytest.mark.parametrize("trace", [JAVA, PYTHON, GO])
def test_a_filter_keeps_or_hides_a_trace_as_a_whole(trace: list[str]) -> None:
    texts = ["GET /health", *trace, " INFO health"]
    entries = [entry for text in texts for entry in (LogEntry("a", 1, text), LogEntry("b", 1, "health"))]
    assert filtered(entries, "boom") == filtered(entries, "!health") == trace
    assert all("health" in text for text in filtered(entries, f"!{trace[0]}"))
    assert filtered(entries, trace[-1], limit=4) == trace[-1:]


def test_a_later_line_is_not_part_of_a_trace() -> None:
    assert filtered([LogEntry("a", 1, "ERROR"), LogEntry("a", 9, "  done")], "ERROR") == ["ERROR"]


async def test_the_only_container_is_named_and_a_late_match_brings_its_trace(console: Open, fake: FakeBackend) -> None:
    fake.live.records = [record(replace(X2, container="migrate"), 1, "GET /cart")]
    async with console() as driven:
        await open_logs(driven, *WEB)
        assert "from container migrate" in driven.content
        await driven.press("slash", *"boom", "enter", "x")
        for text in (*PYTHON, "GET /", *JAVA):
            log_of(driven).add([LogEntry("a", 1, text)])
        assert [entry.text for entry in log_of(driven).entries()] == [*PYTHON, *JAVA]
        await driven.press("enter")
        await driven.until(lambda: isinstance(page := driven.app.screen, TextScreen) and page.text == "\n".join(JAVA))


def test_a_replica_that_is_stuck_in_another_container_names_it() -> None:
    (style := LineStyle()).choose_names(["web-1/site", "web-2/migrate"])
    assert list(style.shown_names.values()) == ["1/site", "2/migrate"]


def test_the_full_view_shows_the_lines_of_a_text_in_json() -> None:
    line = json.dumps({"stack": 'Error: "a"\n\tat b\n', "path": "C:\\new", "message": "one line\n"})
    expected = ['  "stack": |', '    Error: "a"', "        at b", r'  "path": "C:\\new",', r'  "message": "one line\n"']
    assert expand(line)[1:-1] == expected


def test_a_padded_level_continues_no_other_line() -> None:
    traces = Traces()
    for number, text in enumerate(("GET /healthz 200", " ERROR db down", "    at pay()")):
        traces.add(number, "web", 0, text)
    assert traces.without_headless([1, 2], 0) == {1, 2}
