"""What a log shows is what is found, copied and saved; the colours of programs stay readable."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rich.color import Color as TerminalColor
from rich.style import Style
from textual.color import Color

from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import X2, record
from tests.tui.logs.helpers import WEB, log_of, open_logs
from tui.logs.buffer import LogBuffer
from tui.logs.line_style import LineStyle, log_row
from tui.logs.records import RecordFormatter
from tui.logs.search import LogSearch
from tui.widgets.glyphs import ASCII, UNICODE, Glyphs
from tui.widgets.highlighting import lines_with_matches
from tui.widgets.program_colours import contrast, themed
from tui.widgets.search_query import parse_query
from tui.widgets.terminal_text import colour_runs
from tui.widgets.text import Coloured, plain
from tui.widgets.tones import tone_styles

WORDS = st.sampled_from(
    [
        *("payment", "Failed", "status=", "500", " ", "[", "%", "{", '"'),
        *("\t", "\r", "\x07", "\x1b[31m", "\x1b[0m", "\x1b[1;38;5;9m", "\x1b[2K"),
        *("ΑΣ", "ς", "İ", "ſ", "K", "é", "e\u0301", "漢字", "→", "…"),
        *("👩\u200d🚀", "\ufe0f", "\u00a0", "\u202e"),
    ]
)
TEXTS = st.lists(WORDS, max_size=12).map("".join)
JSON = st.dictionaries(st.sampled_from(["level", "msg", "time", "code", "at"]), TEXTS | st.integers() | st.none())
LINES = st.lists(
    TEXTS | JSON.map(json.dumps) | JSON.map(lambda fields: json.dumps(fields, ensure_ascii=False)), min_size=1
)


@given(st.data(), LINES, st.booleans(), st.sampled_from([UNICODE, ASCII]))
def test_what_is_found_is_what_is_shown(
    data: st.DataObject, lines: list[str], summarized: bool, glyphs: Glyphs
) -> None:
    buffer = LogBuffer()
    buffer.summarized = summarized
    buffer.extend(RecordFormatter().entries([record(X2, 1, line) for line in lines]))
    style = LineStyle(times="none", json=summarized)

    def shown(number: int) -> list[tuple[str, str]]:
        row = log_row(buffer[number], style, glyphs, part=0, marked=False, width=10_000, now=0)
        return [(span.text, span.tone) for span in row[1:]]

    # Something that is on the screen, typed as it is or in lower case.
    chosen = data.draw(st.integers(0, len(lines) - 1))
    text = buffer.texts[chosen]
    start = data.draw(st.integers(0, len(text)))
    needle = text[start : data.draw(st.integers(start, len(text)))].strip()
    if data.draw(st.booleans()):
        needle = "".join(character.lower()[0] for character in needle)
    query = parse_query(needle)
    if query is None or needle[0] in "!./" or query.places is None:
        return
    search = LogSearch(buffer)
    search.search_for(query)
    style.highlights = [(query.places, "match")]
    assert chosen in search.matches
    assert search.matches == [number for number in range(len(lines)) if "match" in dict(map(reversed, shown(number)))]


@given(TEXTS, st.integers(20, 60))
def test_a_text_shows_all_that_is_found_in_it(text: str, width: int) -> None:
    rows, _ = lines_with_matches(text, "yaml", None, width, UNICODE)
    for word in "".join(map(plain, rows)).split():
        query = parse_query(word) if word[0] not in "!./" else None
        if query is not None:
            assert lines_with_matches(text, "yaml", query, 0, UNICODE)[1]


async def test_a_coloured_line_is_found_copied_and_saved_as_it_is_seen(
    console: Open, fake: FakeBackend, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    line = "\x1b[31mERROR\x1b[0m payment \x1b[1mfailed\x1b[0m hard"
    fake.live.records = [*fake.live.records, record(X2, 9, line), record(X2, 9, "10%\r50%\rstatus=\x1b[36m500\x1b[0m")]
    async with console() as driven:
        await open_logs(driven, *WEB)
        lines = log_of(driven)
        await driven.press("slash", *"payment failed", "enter")
        await driven.until(lambda: len(lines.search.matches) == 1)
        assert "find: payment failed 1 of 1" in driven.content
        await driven.press("c")
        assert driven.app.clipboard == "ERROR payment failed hard"
        await driven.press("slash", *[*["backspace"] * 14, *"status=500"], "enter")
        await driven.until(lambda: len(lines.search.matches) == 1)
        await driven.press("x", "S")
        await driven.until(lambda: driven.notice.startswith("saved"))
        (saved,) = Path(driven.notice.partition(": ")[2]).read_text().splitlines()
        assert saved.endswith(" status=500")


async def test_the_colours_of_programs_can_be_switched_off_for_all_logs(console: Open, fake: FakeBackend) -> None:
    fake.live.records = [record(X2, 1, "GET /cart \x1b[32mfine\x1b[0m")]
    async with console() as driven:
        await open_logs(driven, *WEB)
        lines = log_of(driven)
        assert any(type(span) is Coloured and span.text == "fine" for span in lines.line_at(0))
        await driven.press("C")
        await driven.until(lambda: "no colours" in driven.content)
        assert not any(type(span) is Coloured for span in lines.line_at(0))
        assert driven.main.shared.log_settings is not None
        assert not driven.main.shared.log_settings.colours


@pytest.mark.parametrize("theme", ["lagoon", "daylight", "midnight", "high-contrast", "colour-blind"])
async def test_programs_colours_are_readable_on_every_theme(console: Open, theme: str) -> None:
    async with console() as driven:
        driven.app.theme = theme
        tones = tone_styles(driven.app)
        background = Color.parse(driven.app.theme_variables["background"])
        chosen = [f"{fore};{back}" for fore in (30, 31, 34, 37, 93, 97) for back in (40, 41, 47, 49, 103, 107)]
        chosen += ["38;2;255;255;255;48;2;250;250;250", "38;2;0;0;90", "38;5;230", "38;5;17", "7;37;47", "38;5;16"]
        for codes in chosen:
            ((_, program_style),) = colour_runs(f"0:{codes}")
            style = themed(program_style, tones, background.rich_color)
            assert style.color is not None
            assert contrast(Color.from_rich_color(style.color), background) > 4.4, codes
            assert style.bgcolor is None


def test_the_terminals_own_palette_keeps_its_sixteen_colours() -> None:
    tones = {"bad": Style(color="red"), "text": Style(color="default")}
    ((_, program_style),) = colour_runs("0:38;2;200;10;10")
    assert themed(program_style, tones, TerminalColor.default()).color == TerminalColor.parse("red")
