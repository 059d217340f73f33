"""Text of any length and script is wrapped, searched and painted in a time that grows with its length."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.live.log_fields import fields
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON, X2, record
from tui.dialogs.text import TextScreen
from tui.logs.line_style import LineStyle, log_row
from tui.logs.records import RecordFormatter
from tui.widgets import cells as measuring
from tui.widgets.cells import cells, count_rows, piece_end, row_breaks, wrap_words
from tui.widgets.glyphs import UNICODE
from tui.widgets.highlighting import lines_with_matches
from tui.widgets.search_query import parse_query
from tui.widgets.text import Span, fit

SCRIPTS = {
    "ascii": "x",
    "json": '{"a": "b c"},',
    "chinese": "漢字と",
    "arrows": "a → b… ",
    "combining": "q\u0308",
    "emoji": "👩🚀 ok ",
}


@pytest.fixture
def measured(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The lengths of all texts whose width is measured from now on."""
    lengths: list[int] = []

    def counted(text: str) -> int:
        lengths.append(len(text))
        return cells(text)

    monkeypatch.setattr(measuring, "cells", counted)
    return lengths


def painted(text: str) -> None:
    """Paint the first, a middle and the last row of a wrapped log line, and the line truncated."""
    entry = RecordFormatter().entries([record(X2, 1, text)])[0]
    style = LineStyle(wrap=True)
    rows = count_rows(entry.text, style.text_width(80))
    for part in (0, rows // 2, rows - 1):
        log_row(entry, style, UNICODE, part=part, marked=False, width=80, now=NOON)
    log_row(entry, LineStyle(), UNICODE, part=0, marked=False, width=80, now=NOON)


@pytest.mark.parametrize("script", SCRIPTS)
@pytest.mark.parametrize(
    "work",
    [
        lambda text: row_breaks(text, 80),
        lambda text: wrap_words(text, 80),
        lambda text: fit((Span(text),), 80, "…"),
        lambda text: lines_with_matches(text, "yaml", parse_query("b"), 80, UNICODE),
        painted,
    ],
    ids=["rows", "sentence", "fit", "reader", "log"],
)
def test_a_line_of_four_times_the_length_takes_four_times_the_work(
    script: str, work: Callable[[str], object], measured: list[int]
) -> None:
    def measured_by(length: int) -> int:
        measured.clear()
        work((SCRIPTS[script] * length)[:length])
        return sum(measured)

    # A square would make it sixteen times.
    assert measured_by(16_000) <= 5 * measured_by(4_000) + 1_000


def test_a_long_word_has_no_fields_and_is_read_once() -> None:
    assert fields("x" * 1_000_000 + " a=1 b=2") == {"a": "1", "b": "2"}


def test_a_pattern_whose_end_is_missing_is_searched_once() -> None:
    query = parse_query("/error.*time\\dout/")
    assert query is not None
    assert query.places is not None
    assert not query.matches("error " * 200_000)
    assert list(query.places("an error time1out time2out " + "error " * 200_000)) == [(3, 26)]


@given(
    st.lists(st.sampled_from(["a", "B", ".", r"\.", r"\w", ".*", " "]), min_size=1).map("".join),
    st.text("aAbB. ", max_size=9),
)
def test_a_pattern_finds_what_the_standard_library_finds(source: str, line: str) -> None:
    query = parse_query(f"/{source}/")
    if query is None or query.text != f"/{source}/" or query.places is None:
        return
    pattern = re.compile(source, re.IGNORECASE if source == source.lower() else 0)
    assert query.matches(line) == (pattern.search(line) is not None)
    assert list(query.places(line)) == [match.span() for match in pattern.finditer(line) if match[0]]


@given(st.text("aé漢\u0301👩 …", max_size=60), st.integers(1, 20))
def test_a_piece_is_the_longest_that_fits(text: str, width: int) -> None:
    end = piece_end(text, 0, width)
    assert cells(text[:end]) <= width
    assert end == len(text) or cells(text[: end + 1]) > width


async def test_no_text_is_laid_out_for_a_width_of_one(console: Open, fake: FakeBackend) -> None:
    widths: list[int] = []
    async with console() as driven:

        async def read() -> str:
            return "x" * 16_000

        screen = TextScreen(driven.main.shared, "long", read)
        build = screen._build_lines
        screen._build_lines = lambda width: widths.append(width) or build(width)
        driven.app.push_screen(screen)
        await driven.until(lambda: driven.app.screen is screen and screen.text != "" and len(widths) > 1)
        assert min(widths) > 20
