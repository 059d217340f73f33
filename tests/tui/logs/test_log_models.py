"""Log models: the buffer, queries, rows and formatting."""

from __future__ import annotations

import json
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.logs import LogQuery, LogSource
from tests.tui.fakes.data import ALPHA, LOG, NOON, X2, record
from tests.tui.logs.helpers import matching_lines
from tui.logs.buffer import LogBuffer, LogEntry
from tui.logs.feed import SINCE, LogFeed
from tui.logs.heading import LogStatus, log_heading, no_heading
from tui.logs.line_style import LineStyle, log_row, shown_text, time_text
from tui.logs.records import RecordFormatter
from tui.logs.rows import LineFinder, LogRows
from tui.logs.search import LogSearch
from tui.state.log_settings import TIMES
from tui.widgets.cells import count_rows, row_breaks
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.json_lines import expand
from tui.widgets.search_query import QueryError, parse_query
from tui.widgets.text import Line, plain, width_of


def lines(*texts: str) -> list[LogEntry]:
    return [LogEntry("web-1", NOON, text) for text in texts]


def buffer_with(*texts: str, limit: int = 1000) -> LogBuffer:
    buffer = LogBuffer(limit)
    buffer.extend(lines(*texts))
    return buffer


# Buffer


def test_the_buffer_keeps_the_newest_lines_with_their_numbers() -> None:
    buffer = buffer_with("a", "b", "c", limit=3)
    assert buffer.extend(lines("d", "e")) == 2
    assert (buffer.first, buffer.end, buffer.dropped, len(buffer)) == (2, 5, 2, 3)
    assert buffer[3] == LogEntry("web-1", NOON, "d")
    with pytest.raises(IndexError):
        buffer[1]
    buffer.clear()
    assert (buffer.first, buffer.end) == (0, 0)


def test_the_buffer_also_limits_the_length_of_its_lines() -> None:
    buffer = LogBuffer(100, 10)
    assert buffer.extend(lines("a" * 4, "b" * 4)) == 0
    assert buffer.extend(lines("c" * 4)) == 1
    assert buffer.extend(lines("d" * 40)) == 2
    assert buffer.texts == ["d" * 40]


# Queries


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("timeout", [0, 1]),
        ("Timeout", [1]),
        ("!timeout", [2, 3, 4]),
        ("/t[io]me/", [0, 1]),
        ("/.*again/", [1]),
        ("!/^a/", [1, 2, 3, 4]),
        (".level=ERROR", [2]),
        (".status>=500", [2]),
        (".status<500", [3]),
        (".user.id~^a", [3]),
        (".level!=error", [3]),
        ('"status": 503', [2]),
        ("user=eve", [4]),
        (".user=eve", [4]),
        ("!.status>=500", [0, 1, 3, 4]),
    ],
)
def test_a_query_finds_the_matching_lines(query: str, expected: list[int]) -> None:
    texts = (
        "a timeout",
        "Timeout again",
        '{"level": "error", "status": 503}',
        '{"level": "info", "status": "200", "user": {"id": "ada"}}',
        "user=eve msg=hello",
    )
    assert matching_lines(query, *texts) == expected


@pytest.mark.parametrize("query", ["/[/", ".status>many", ".a~["])
def test_an_invalid_query_explains_the_error(query: str) -> None:
    with pytest.raises(QueryError, match=r"is not a (valid pattern|number)"):
        parse_query(query)


def test_an_empty_text_is_no_query() -> None:
    assert parse_query("") is None
    assert parse_query("!") is None


def test_a_search_follows_added_and_dropped_lines() -> None:
    buffer = buffer_with("x", "hit", "y", "hit", limit=4)
    search = LogSearch(buffer)
    search.search_for(parse_query("hit"))
    assert search.matches == [1, 3]
    buffer.extend(lines("hit", "z"))
    search.appended(2)
    assert search.matches == [3, 4]
    assert (search.step(3, 1), search.step(4, 1), search.step(3, -1)) == (4, 3, 4)
    assert (search.nearest(2), search.nearest(5), search.place(4)) == (3, 4, (2, 2))


def test_filters_combine_and_limit_the_search() -> None:
    buffer = buffer_with("probe timeout", "timeout a", "b", "timeout c")
    search = LogSearch(buffer)
    for text in ("!probe", "timeout"):
        search.search_for(parse_query(text))
        search.narrow()
    assert search.line_filter is not None
    assert search.line_filter(0) == [1, 3]
    search.search_for(parse_query("c"))
    assert search.matches == [3]
    buffer.extend(lines("timeout probe c", "timeout cc"))
    search.appended(2)
    assert search.matches == [3, 5]
    search.search_for(parse_query("timeout"))
    search.narrow()
    assert search.line_filter is None
    assert search.matches == [0, 1, 3, 4, 5]


# Rows


def rows(buffer: LogBuffer, width: int = 0, find_lines: LineFinder | None = None) -> LogRows:
    log_rows = LogRows(buffer)
    log_rows.arrange(find_lines, (lambda text: count_rows(text, width)) if width else None)
    return log_rows


def test_a_row_is_a_line_or_a_part_of_a_wrapped_line() -> None:
    buffer = buffer_with("short", "x" * 25, "end")
    assert rows(buffer).count == 3
    wrapped = rows(buffer, 10)
    assert wrapped.count == 5
    assert [wrapped.at(row) for row in range(5)] == [(0, 0), (1, 0), (1, 1), (1, 2), (2, 0)]
    assert wrapped.row_of(2) == 4


@given(
    st.lists(st.lists(st.integers(0, 35), max_size=9), max_size=9),
    st.sampled_from([0, 10]),
    st.booleans(),
)
def test_updated_rows_equal_newly_built_ones(batches: list[list[int]], width: int, narrowed: bool) -> None:
    buffer = LogBuffer(12)

    def even(first: int) -> list[int]:
        return [number for number in range(first, buffer.end) if len(buffer[number].text) % 2 == 0]

    grown = rows(buffer, width, even if narrowed else None)
    for batch in batches:
        before = grown.count
        dropped = buffer.extend(lines(*("x" * length for length in batch)))
        added, removed = grown.appended(len(batch), dropped)
        assert grown.count == before + added - removed
    fresh = rows(buffer, width, even if narrowed else None)
    assert [grown.at(row) for row in range(grown.count)] == [fresh.at(row) for row in range(fresh.count)]


# Formatting


def format_row(entry: LogEntry, style: LineStyle | None = None, width: int = 80, part: int = 0) -> Line:
    return log_row(entry, style or LineStyle(), UNICODE, part=part, marked=False, width=width, now=NOON + 90)


def test_severity_sets_the_tone_of_text_json_and_klog_lines() -> None:
    tones = [format_row(LogEntry("a", NOON, text))[-1].tone for text in (
        "ERROR boom", "warn: slow", "no errors here", "E0923 12:00:00.1 main.go] x", "debug x", '{"level":"fatal"}',
        '{"msg":"an error"}',
    )]  # fmt: skip
    assert tones == ["bad", "warn", "text", "bad", "dim", "bad", "text"]


def logged(text: str) -> LogEntry:
    """A line as it is kept after a program has written this text."""
    return RecordFormatter().entries([record(X2, 1, text)])[0]


@pytest.mark.parametrize(
    ("raw", "text"),
    [
        ("\x1b[31mred\x1b[0m\tand\x07\x1b]0;title\x07bell", "red and bell"),
        ("progress 10%\rprogress 100%\r", "progress 100%"),
        ("downloading\r\x1b[2Kdone", "done"),
        ("100 of 100\r 99", " 99 of 100"),
        ("cafe\u0301", "café"),
    ],
)
def test_a_line_is_kept_as_a_terminal_shows_it(raw: str, text: str) -> None:
    assert logged(raw).text == text


def test_an_ascii_terminal_shows_and_highlights_replacements() -> None:
    query = parse_query("3")
    assert query is not None
    assert query.places is not None
    line = log_row(LogEntry("a", 0, "naïve → 3"), LineStyle(times="none", highlights=[(query.places, "match")]), ASCII,
                   part=0, marked=False, width=80, now=0)  # fmt: skip
    assert [(span.text, span.tone) for span in line[1:]] == [("na?ve -> ", "text"), ("3", "match")]


def test_short_names_of_sources_keep_the_distinguishing_parts() -> None:
    style = LineStyle()
    style.choose_names(["web-6c9f-x2/site", "web-6c9f-k8/site", ""])
    assert style.shown_names == {"web-6c9f-x2/site": "x2", "web-6c9f-k8/site": "k8"}
    style.choose_names(["lab/beta/web-c254z6f8bc-f4tvl/site", "demo/alpha/web-xblpndpbs7-w7ktm/site"])
    assert list(style.shown_names.values()) == ["lab/beta/f4tvl", "demo/alpha/w7ktm"]
    style.choose_names(["web-c254z6f8bc-f4tvl/site", "api-gateway-xblpndpbs7-w7ktm/site", "db-0/site"])
    assert list(style.shown_names.values()) == ["web-f4tvl", "api-gateway-w7ktm", "db-0"]
    style.choose_names(["web-1/site", "db-0/engine", "db-0/backup"], 80)
    assert list(style.shown_names.values()) == ["web-1", "db-0/engine", "db-0/backup"]
    style.choose_names(["web-6c9f-x2/site"])
    assert style.name_width == 0
    style.names = "full"
    style.choose_names(["web-6c9f-x2/site"])
    assert style.name_width == 16


@given(st.text("aé漢 x", max_size=60), st.integers(60, 90))
def test_the_rows_of_a_wrapped_line_add_up_to_the_line(text: str, width: int) -> None:
    style = LineStyle(wrap=True)
    entry = logged(text)
    clean, text_width = entry.text, style.text_width(width)
    parts = [format_row(entry, style, width, part) for part in range(count_rows(clean, text_width))]
    assert "".join(plain(part)[style.prefix_width :] for part in parts) == clean
    assert max(width_of(part) for part in parts) <= width


def test_lines_wrap_between_words_if_possible() -> None:
    text = 'ERROR upstream timed out error="context deadline exceeded" ' + "x" * 70
    ends = [0, *row_breaks(text, 40), len(text)]
    assert [text[start:end] for start, end in pairwise(ends)] == [
        'ERROR upstream timed out error="context ',
        'deadline exceeded" ' + "x" * 21,
        "x" * 40,
        "x" * 9,
    ]


def test_search_matches_take_priority_over_other_highlights() -> None:
    style = LineStyle()
    query, term = parse_query("timeout"), parse_query("/time|order/")
    assert query is not None
    assert term is not None
    assert query.places is not None
    assert term.places is not None
    style.highlights = [(query.places, "match"), (term.places, "term-a")]
    line = format_row(LogEntry("a", NOON, "WARN timeout order=1"), style)
    assert [(span.text, span.tone) for span in line if span.tone in ("match", "term-a")] == [
        ("timeout", "match"),
        ("order", "term-a"),
    ]


def test_all_time_formats() -> None:
    entry = LogEntry("a", NOON, "x")
    by_format = {
        times: plain(format_row(entry, LineStyle(times=times))) for times in ("time", "date", "utc", "age", "none")
    }
    assert by_format["utc"] == "  2026-09-23T10:40:00.000Z x"
    assert by_format["age"] == "    1m x"
    assert by_format["none"] == "  x"
    assert plain(format_row(LogEntry("a", 0, "x"), LineStyle(times="age"))) == "       x"


@pytest.mark.parametrize("text", ["word " * 30, json.dumps({"msg": "word " * 30}), "\x1b[31m" + "字" * 90])
def test_a_wrapped_line_shows_its_time_once_in_every_format(text: str) -> None:
    for times in TIMES:
        style = LineStyle(times=times, wrap=True)
        first, second = (plain(format_row(logged(text), style, 80, part)) for part in (0, 1))
        time = time_text(NOON + 1, times, NOON + 90)
        assert first.startswith(f"  {time} ".rstrip())
        assert not second[: style.prefix_width].strip()


def test_json_is_summarized_and_expanded_also_after_other_text() -> None:
    text = '{"time":"now","severity":"warn","message":"two words","a":{"b":1},"c":""}'
    assert shown_text(logged(text), LineStyle()) == 'WARN two words a={"b":1} c=""'
    assert shown_text(logged(text), LineStyle(json=False)) == text
    assert expand('req {"a": 1}') == ["req", "{", '  "a": 1', "}"]
    assert expand("{broken") == ["{broken"]


# Feeds


def test_records_become_lines_and_events_become_separators() -> None:
    names = RecordFormatter()
    entries = names.entries([*LOG, record(X2, 9, "no such container", "lost")])
    assert entries[0] == LogEntry("web-6c9f7d4b5-x2kqp/site", NOON + 1, "INFO  GET /cart 200 12ms")
    assert entries[3] == LogEntry("web-6c9f7d4b5-k8wzn/site", NOON + 4, "restarted (exit 137, OOMKilled)", rule=True)
    assert entries[-1].text == "lost: no such container"
    assert len(names.pods) == 2


def test_names_include_the_cluster_if_there_are_several() -> None:
    entries = RecordFormatter(with_cluster=True).entries(LOG)
    assert {entry.source.partition("/web-")[0] for entry in entries} == {"lab/alpha"}


def test_a_lost_cluster_is_reported_until_it_returns_or_is_read_again() -> None:
    names, alpha = RecordFormatter(), LogSource(ALPHA, "", "", "")
    (rule,) = names.entries([record(alpha, 1, "no answer", "lost")])
    assert (rule.source, rule.text, names.lost_source) == ("lab/alpha", "lost: no answer", "lab/alpha")
    assert names.entries([record(alpha, 9, "after 8 s", "back")])[0].text == "is back after 8 s"
    assert names.lost_source == ""
    names.entries([record(alpha, 1, "no answer", "lost")])
    names.reset_outages()
    assert names.lost_source == ""


def test_a_separator_shows_source_and_time() -> None:
    entry = LogEntry("web-k8/site", NOON, "restarted (exit 1)", rule=True)
    style = LineStyle(times="utc", shown_names={"web-k8/site": "k8"})
    assert plain(format_row(entry, style)).rstrip("─") == "─── k8 restarted (exit 1) 2026-09-23T10:40:00.000Z "
    assert plain(format_row(entry, LineStyle(times="none"))).rstrip("─") == "─── web-k8/site restarted (exit 1) "
    long = LogEntry("a", NOON, "lost: " + "x" * 100, rule=True)
    parts = [plain(format_row(long, LineStyle(wrap=True, times="none"), part=part)) for part in (0, 1, 2, 3)]
    assert "".join(part.strip("─ ") for part in parts) == "a lost: " + "x" * 100


def test_a_feed_describes_its_selection() -> None:
    feed, five = LogFeed("web", LogQuery(tail=500)), SINCE[2]
    assert feed.scope_text() == "all containers"
    assert (
        feed.with_since(five).previous.with_part("site").scope_text()
        == "container site   before the restart   since 5 m"
    )
    assert (feed.with_since(five).query.tail, feed.with_since(SINCE[0]).query.tail) == (None, 500)
    assert [feed.with_since(option).since for option in SINCE] == list(SINCE)


def test_the_heading_shows_the_state_of_the_log() -> None:
    feed = LogFeed("web")

    def words(reading: LogStatus, style: LineStyle | None = None) -> str:
        return "\n".join(plain(line) for line in log_heading(feed, reading, style or LineStyle(), 120, UNICODE))

    assert "2 lines, 1 older dropped" in words(LogStatus(lines=2, shown=2, dropped=1))
    assert "paused, 1,214 new below" in words(LogStatus(unseen=1214))
    assert "following" in words(LogStatus())
    assert "◌ lab/alpha lost, reconnecting" in words(LogStatus(lost_source="lab/alpha"))
    assert "Logs of web (3 pods)" in words(LogStatus(pods=3))
    assert "ended" in words(LogStatus(ended=True))
    assert "✖ gone" in words(LogStatus(ended=True, trouble="gone"))
    query, probe = parse_query("timeout"), parse_query("!probe")
    assert query is not None
    assert probe is not None
    assert "find: timeout 3 of 17" in words(LogStatus(query=query, place=(3, 17)))
    assert "raw JSON   wrapped   2 marked" in words(LogStatus(marks=2), LineStyle(json=False, wrap=True))
    assert "find: timeout 3 of 17  only matches" in words(LogStatus(query=query, place=(3, 17), only=(query,)))
    assert "only !probe   find: timeout" in words(LogStatus(query=query, only=(probe,)))


def test_the_hint_about_lines_with_logs_wraps_in_a_narrow_pane() -> None:
    lines = [plain(line) for line in no_heading(76)]
    assert max(map(len, lines)) <= 76
    assert " ".join(lines).endswith("a Docker host or one of its applications")


def test_a_long_container_name_does_not_displace_the_state() -> None:
    feed = LogFeed("calico-kube-controllers-vf9mjsdbsg-kjqpb").with_part("calico-kube-controllers")
    (line,) = log_heading(feed, LogStatus(lines=8, shown=8), LineStyle(), 76, UNICODE)
    assert plain(line).endswith("● following 8 lines")
