"""User preferences: keys, themes and invalid files."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from core.support.errors import Trouble
from tests.tui.driving import Driven, settled, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON, landscape
from themes import DIRECTORY
from tui.app import GondolierApp
from tui.dialogs.choose import ChooseScreen
from tui.keymap import KeyBinding, bindings, find_keymap_errors
from tui.main.main_screen import MainScreen
from tui.state.shared import SharedState
from tui.themes.preferences import Preferences, config_file, read_preferences
from tui.themes.saved_theme import save_theme
from tui.themes.user_themes import UserThemes
from tui.widgets.glyphs import UNICODE
from tui.widgets.line_view import LineView

MINE = (DIRECTORY / "lagoon.toml").read_text().replace('name = "lagoon"', 'name = "mine"')


def write(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def console(path: Path, fake: FakeBackend) -> GondolierApp:
    environ = {"GONDOLIER_CONFIG": str(path)}
    return GondolierApp(fake.connect, environ=environ, shared=SharedState(UNICODE, clock=lambda: NOON))


async def test_configured_keys_are_used(tmp_path: Path) -> None:
    path = write(tmp_path / "config.toml", '[keys]\n"app.journal" = "f12"\n"action.plan" = "f11"\n')
    fake = landscape()
    app = console(path, fake)
    async with app.run_test(size=(160, 45)) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        await driven.press("P")
        assert not fake.runs.called("preview")
        await driven.press("f11")
        await driven.until(lambda: bool(fake.runs.called("preview")))
        assert driven.notice == ""


async def test_conflicting_and_unknown_keys_are_reported_at_the_start(tmp_path: Path) -> None:
    path = write(tmp_path / "config.toml", '[keys]\n"app.journal" = "colon"\n"no.such" = "f2"\n')
    write(tmp_path / "themes" / "mine.toml", 'name = "mine"\nprimary = "#zzzzzz"\n')
    fake = landscape()
    app = console(path, fake)
    async with app.run_test(size=(160, 45)) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        await driven.until(lambda: 'unknown id "no.such"' in driven.notice)
        assert "colon is Journal of all actions (app.journal) and Command (app.command)" in driven.notice
        await driven.until(lambda: "mine.toml" in driven.notice and "no.such" in driven.notice)


async def test_a_user_theme_is_reloaded_when_its_file_changes(tmp_path: Path) -> None:
    path = write(tmp_path / "config.toml", 'theme = "mine"\n')
    theme_file = write(tmp_path / "themes" / "mine.toml", MINE)
    fake = landscape()
    app = console(path, fake)
    async with app.run_test(size=(80, 24)) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        assert app.theme == "mine"
        theme_file.write_text(MINE.replace("#4fd1c5", "#123456"))
        os.utime(theme_file, (NOON, NOON))
        app._reload_themes()
        await driven.until(lambda: app.get_css_variables()["tone-title"] == "#123456")
        theme_file.write_text("name = 1")
        os.utime(theme_file, (NOON + 1, NOON + 1))
        app._reload_themes()
        await driven.until(lambda: "mine.toml: the theme has invalid fields" in driven.notice)
        assert app.theme == "mine"


async def test_invalid_files_are_reported_together(tmp_path: Path) -> None:
    path = write(tmp_path / "config.toml", 'theme = "pink"\nkeys = 3\n')
    write(tmp_path / "themes" / "broken.toml", "= =")
    fake = landscape()
    app = console(path, fake)
    async with app.run_test(size=(160, 45)) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        assert app.theme == "lagoon"
        assert "keys must map an id to keys" in driven.notice
        assert "unknown theme 'pink' – choose one of ansi, " in driven.notice
        assert "broken.toml" in driven.notice


async def test_themes_are_previewed_saved_and_restored_by_escape(tmp_path: Path) -> None:
    path = tmp_path / "own" / "config.toml"
    fake = landscape()
    app = console(path, fake)
    async with app.run_test(size=(160, 45)) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        await driven.press("f8")
        await driven.until(lambda: isinstance(app.screen, ChooseScreen))
        text = text_of(app.screen.query_one(LineView))
        assert {"ansi", "colour-blind", "daylight", "high-contrast", "lagoon", "midnight"} <= set(text.split())
        await driven.press("down")
        await driven.until(lambda: app.theme == "midnight")
        await driven.press("escape")
        await driven.until(lambda: isinstance(app.screen, MainScreen) and app.theme == "lagoon")
        await driven.press("f8")
        await driven.until(lambda: isinstance(app.screen, ChooseScreen))
        assert not path.exists()
        await driven.press("up", "enter")
        await driven.until(lambda: isinstance(app.screen, MainScreen) and app.theme == "high-contrast")
        await driven.until(lambda: f"theme high-contrast was saved in {path}" in driven.notice)
        assert read_preferences(path).theme == "high-contrast"
        path.write_text("= =")
        await app.main.prompt.commands.run("theme ansi")
        await driven.until(lambda: "the theme cannot be saved: Empty key" in driven.notice)
        assert (app.theme, path.read_text()) == ("ansi", "= =")


# Without an app


def test_preferences_are_read_or_reported(tmp_path: Path) -> None:
    path = tmp_path / "config.toml"
    assert read_preferences(path) == Preferences()
    write(path, 'mirrors = []\ntheme = "ansi"\n[keys]\n"a.b" = "f2"\n')
    assert read_preferences(path) == Preferences("ansi", {"a.b": "f2"})
    write(path, "theme = 3")
    assert "theme must be" in read_preferences(path).error
    write(path, "[")
    assert "cannot be read" in read_preferences(path).error
    assert config_file({"GONDOLIER_CONFIG": "/x/y.toml"}) == Path("/x/y.toml")
    assert config_file({}).name == "config.toml"


def test_saving_a_theme_changes_nothing_else_in_the_file(tmp_path: Path) -> None:
    text = '# mine\nmirrors = []   # none\n\ntheme = "ansi"  # for the train\n\n[keys]\n"a.b" = "f2"\n'
    real = write(tmp_path / "config.toml", text)
    real.chmod(0o600)
    link = tmp_path / "link.toml"
    link.symlink_to(real)
    save_theme(link, "midnight")
    assert real.read_text() == text.replace('"ansi"', '"midnight"')
    assert link.is_symlink()
    assert real.stat().st_mode & 0o777 == 0o600

    real.write_text("[keys]\n")
    save_theme(real, "daylight")
    assert real.read_text() == 'theme = "daylight"\n\n[keys]\n'


def test_saving_a_theme_keeps_the_line_endings(tmp_path: Path) -> None:
    path = tmp_path / "config.toml"
    path.write_bytes(b'\xef\xbb\xbftheme = "ansi"\r\nmirrors = []\r\n')
    save_theme(path, "midnight")
    assert path.read_bytes() == b'theme = "midnight"\r\nmirrors = []\r\n'


def test_a_file_that_cannot_be_read_is_left_as_it_is(tmp_path: Path) -> None:
    path = write(tmp_path / "config.toml", 'host_paths = ["""\ntheme = "a"\n"""]\ntheme=\\\n')
    before = path.read_text()
    with pytest.raises(Trouble, match="theme"):
        save_theme(path, "midnight")
    assert path.read_text() == before
    assert list(tmp_path.iterdir()) == [path]


@pytest.fixture(scope="module")
def all_bindings() -> list[KeyBinding]:
    return bindings()


def test_keys_may_repeat_in_widgets_that_are_never_active_together(all_bindings: list[KeyBinding]) -> None:
    assert find_keymap_errors({"journal.copy": "y"}, all_bindings) == []
    assert find_keymap_errors({"log.wrap": "ctrl+w", "app.command": "semicolon"}, all_bindings) == []


@pytest.mark.parametrize(
    "key", ["ctrl-x", "Ctrl+X", "F12", "esc", "return", "strg+x", "shift+j", "ctrl+X", "ctrl+", ""]
)
def test_an_invalid_key_is_reported_with_the_valid_syntax(all_bindings: list[KeyBinding], key: str) -> None:
    (trouble,) = find_keymap_errors({"app.journal": key}, all_bindings)
    assert trouble.startswith(f'keys: app.journal: "{key}" is not a valid key: write it as "f12"')


def test_default_keys_are_valid_and_may_be_written_as_characters(all_bindings: list[KeyBinding]) -> None:
    same = {binding.id: ",".join(binding.keys) or "none" for binding in all_bindings}
    assert [trouble for trouble in find_keymap_errors(same, all_bindings) if "is not a valid key" in trouble] == []
    assert "colon is Journal" in find_keymap_errors({"app.journal": ":"}, all_bindings)[0]
    assert find_keymap_errors({"app.journal": "§, ctrl+f5"}, all_bindings) == []


def test_inherited_keys_conflict_too(all_bindings: list[KeyBinding]) -> None:
    meanings = "Mark or unmark (table.mark) and One line down (list.down)"
    assert find_keymap_errors({"table.mark": "j"}, all_bindings) == [f"keys: j is {meanings}: choose another key"]


def test_actions_that_share_a_default_key_may_share_another_one(all_bindings: list[KeyBinding]) -> None:
    assert find_keymap_errors({"action.scale-workers-up": "f9", "action.scale-pod-up": "f9"}, all_bindings) == []


def test_only_changed_theme_files_are_read_again(tmp_path: Path) -> None:
    user_themes = UserThemes(tmp_path / "none")
    assert user_themes.load_changed() == ([], [])
    write(tmp_path / "mine.toml", MINE)
    user_themes = UserThemes(tmp_path)
    assert [theme.name for theme in user_themes.load_changed()[0]] == ["mine"]
    assert user_themes.load_changed() == ([], [])
