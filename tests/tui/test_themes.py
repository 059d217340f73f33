"""Theme files."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as some
from textual.color import Color
from textual.css.stylesheet import Stylesheet

from tests.tui.driving import settled
from tests.tui.fakes.data import landscape
from themes import DIRECTORY
from tui.app import GondolierApp
from tui.themes.theming import ThemeError, chosen_theme, load_theme, load_themes

LAGOON = (DIRECTORY / "lagoon.toml").read_text(encoding="utf-8")
SHIPPED = sorted(DIRECTORY.glob("*.toml"))


@pytest.mark.parametrize("path", SHIPPED, ids=lambda path: path.stem)
async def test_every_shipped_theme_works(path: Path) -> None:
    fake = landscape()
    app = GondolierApp(fake.connect, environ={"GONDOLIER_THEME": path.stem})
    async with app.run_test(size=(120, 30)) as pilot:
        await settled(pilot, app, fake)
        assert app.theme == path.stem
        assert app.current_theme.name == load_theme(path).name == path.stem


@pytest.mark.parametrize("path", SHIPPED, ids=lambda path: path.stem)
def test_every_shipped_theme_passes_the_checks_of_a_user_s_theme(path: Path, tmp_path: Path) -> None:
    (tmp_path / path.name).write_bytes(path.read_bytes())
    assert load_theme(tmp_path / path.name) == load_theme(path)


async def test_exactly_the_shipped_themes_can_be_chosen() -> None:
    fake = landscape()
    app = GondolierApp(fake.connect, environ={})
    async with app.run_test() as pilot:
        await settled(pilot, app, fake)
        assert set(app.available_themes) == {path.stem for path in SHIPPED}
        for name in app.available_themes:
            app.theme = name
            await pilot.pause()


async def test_an_unknown_theme_is_reported_and_the_console_opens() -> None:
    fake = landscape()
    app = GondolierApp(fake.connect, environ={"GONDOLIER_THEME": "nightfall"})
    async with app.run_test() as pilot:
        await settled(pilot, app, fake)
        notice = app.main.query_one("#notice")
        assert "unknown theme 'nightfall'" in getattr(notice, "text", "")
        assert app.theme == "lagoon"


@pytest.mark.parametrize("first", ["ansi", "lagoon"])
async def test_a_monochrome_console_has_no_colours_but_a_visible_cursor(
    monkeypatch: pytest.MonkeyPatch, first: str
) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    fake = landscape()
    app = GondolierApp(fake.connect, environ={"GONDOLIER_THEME": first})
    async with app.run_test(size=(120, 30)) as pilot:
        await settled(pilot, app, fake)
        app.theme = "ansi"
        await pilot.pause()
        styles = [segment.style for strip in app.screen._compositor.render_strips() for segment in strip]
        assert {colour.name for style in styles if style for colour in (style.color, style.bgcolor) if colour} == {
            "default"
        }
        cursor = [segment.style for segment in app.main.environments.render_line(0)]
        assert all(style is not None and style.reverse for style in cursor)
        strip_name = [segment.style for segment in app.main.environments.render_line(1)]
        assert not any(style is not None and style.reverse for style in strip_name)


def test_limited_terminals_use_their_own_colours() -> None:
    assert chosen_theme({"TERM": "xterm"}) == chosen_theme({"TERM": "xterm-256color", "NO_COLOR": "1"}) == "ansi"
    assert chosen_theme({"TERM": "screen", "COLORTERM": "truecolor"}) == "lagoon"
    assert chosen_theme({"TERM": "linux"}) == "ansi"
    assert chosen_theme({"TERM": "xterm-256color"}) == "lagoon"
    assert chosen_theme({"TERM": "linux", "GONDOLIER_THEME": "daylight"}) == "daylight"


def test_an_invalid_theme_reports_its_file_and_all_invalid_fields(tmp_path: Path) -> None:
    text = (DIRECTORY / "lagoon.toml").read_text(encoding="utf-8")
    path = tmp_path / "mine.toml"
    path.write_text(text.replace("\nprimary =", "\nprimery =").replace("\nstale =", "\nstalle ="), encoding="utf-8")
    with pytest.raises(ThemeError, match=r"mine\.toml.*unknown: primery; missing: primary, tones\.stale"):
        load_theme(path)


@pytest.mark.parametrize(
    ("line", "wrong", "message"),
    [
        ('primary = "#4fd1c5"', 'primary = "4fd1c5"', 'primary: "4fd1c5" is not a colour such as "#4fd1c5"'),
        ('title = "bold #4fd1c5"', 'title = "bold blau"', 'tones.title: "bold blau" is not a colour'),
        ('title = "bold #4fd1c5"', 'title = "fett #4fd1c5"', 'tones.title: "fett #4fd1c5" is not a colour'),
        ('title = "bold #4fd1c5"', 'title = ""', "tones.title is empty"),
        ('title = "bold #4fd1c5"', "title = 3", "tones.title is not a quoted string"),
        ('cursor-resting = "#17313c"', 'cursor-resting = "auto 87%"', "variables.cursor-resting"),
        ("[variables]", '[variables]\nborder = "it\'s"', "variables.border"),
        ("[variables]", '[variables]\nlink-style = "blue"', 'variables.link-style: "blue" is not a text style'),
        ("dark = true", 'dark = "yes"', "dark is not true or false"),
        ('name = "lagoon"', "name = 1", "name is not a quoted string"),
        ('name = "lagoon"', "name = lagoon", "put text in quotes"),
        ("[tones]", "tones = 3\n[notes]", "unknown: notes"),
    ],
)
async def test_a_theme_that_cannot_be_painted_is_reported_and_the_console_opens(
    line: str, wrong: str, message: str, tmp_path: Path
) -> None:
    text = (DIRECTORY / "lagoon.toml").read_text(encoding="utf-8")
    (tmp_path / "themes").mkdir()
    (tmp_path / "themes" / "mine.toml").write_text(text.replace(line, wrong, 1), encoding="utf-8")
    fake = landscape()
    app = GondolierApp(
        fake.connect, environ={"GONDOLIER_THEME": "mine", "GONDOLIER_CONFIG": str(tmp_path / "config.toml")}
    )
    async with app.run_test() as pilot:
        await settled(pilot, app, fake)
        assert app.theme == "lagoon"
        assert message in getattr(app.main.query_one("#notice"), "text", "")


VALUES = some.text(max_size=12) | some.sampled_from(
    ["red", "bold red", "#fff", "#ffff 35%", "auto 87%", "$primary", "initial", "rgb(1,2,3)", "red; }", "bold", "none"]
)


@example("variables.border-resting", "auto 87%")
@given(
    some.sampled_from(["primary", "boost", "tones.title", "variables.cursor-resting", "variables.border-resting"]),
    VALUES | some.integers() | some.booleans() | some.lists(some.integers(), max_size=2),
)
def test_every_theme_value_is_painted_or_reported(
    tmp_path_factory: pytest.TempPathFactory, place: str, value: object
) -> None:
    table, _, name = place.rpartition(".")
    text, line = LAGOON, f"{name} = {json.dumps(value, ensure_ascii=False)}"
    text = re.sub(rf"(?m)^{name} = .*\n", "", text)
    text = text.replace(f"[{table}]\n", f"[{table}]\n{line}\n") if table else f"{line}\n{text}"
    path = tmp_path_factory.getbasetemp() / "any.toml"
    path.write_bytes(text.encode(errors="replace"))
    try:
        theme = load_theme(path)
    except ThemeError as error:
        assert str(path) in str(error)
        return
    sheet = Stylesheet(variables={**theme.to_color_system().generate(), **theme.variables})
    sheet.add_source(
        "A { color: $tone-title; text-style: $tone-title-style; background: $primary; tint: $boost; }"
        "B { border: round $border-resting; }"
    )
    sheet.parse()
    assert Color.parse(theme.variables["tone-title"])
    assert Color.parse(theme.variables["cursor-resting"])


async def test_a_theme_is_found_by_its_name_not_its_file_name(tmp_path: Path) -> None:
    text = (DIRECTORY / "lagoon.toml").read_text(encoding="utf-8").replace('"lagoon"', '"mine"')
    (tmp_path / "themes").mkdir()
    (tmp_path / "themes" / "for the train.toml").write_text(text, encoding="utf-8")
    fake = landscape()
    environ = {"GONDOLIER_THEME": "mine", "GONDOLIER_CONFIG": str(tmp_path / "config.toml")}
    app = GondolierApp(fake.connect, environ=environ)
    async with app.run_test() as pilot:
        await settled(pilot, app, fake)
        assert (app.theme, getattr(app.main.query_one("#notice"), "text", "")) == ("mine", "")


@pytest.mark.parametrize("encoding", ["utf-8-sig"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_themes_are_read_in_any_encoding_and_with_any_line_endings(encoding: str, end: str, tmp_path: Path) -> None:
    text = (DIRECTORY / "lagoon.toml").read_text(encoding="utf-8")
    path = tmp_path / "lagoon.toml"
    path.write_bytes(text.replace("\n", end).encode(encoding))
    assert load_theme(path) == load_theme(DIRECTORY / "lagoon.toml")


def test_invalid_themes_do_not_prevent_loading_others(tmp_path: Path) -> None:
    broken = tmp_path / "broken.toml"
    broken.write_text("name = ", encoding="utf-8")
    themes, troubles = load_themes([broken, tmp_path / "missing.toml", *SHIPPED])
    assert {theme.name for theme in themes} == {path.stem for path in SHIPPED}
    assert [str(trouble).split(":")[0] for trouble in troubles] == [str(broken), str(tmp_path / "missing.toml")]
