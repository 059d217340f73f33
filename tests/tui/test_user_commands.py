"""The user's own programs on keys."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.tui.data import landscape
from tests.tui.driving import until
from tests.tui.live_data import listings
from tui.app import GondolierApp
from tui.themes.preferences import read_preferences
from tui.widgets.notice_line import NoticeLine

SETTINGS = """
[[commands]]
key = "f9"
title = "Greet"
kinds = ["pods"]
run = "echo hello $NAME"
page = true

[[commands]]
key = "d"
title = "Mine"
run = "true"
"""


async def test_a_key_runs_a_program_for_the_object(tmp_path: Path) -> None:
    (tmp_path / "config.toml").write_text(SETTINGS)
    fake = landscape()
    fake.live.listings = listings()
    app = GondolierApp(fake.connect, environ={"GONDOLIER_CONFIG": str(tmp_path / "config.toml")})
    async with app.run_test(size=(120, 30)) as pilot:
        notice = app.main.query_one(NoticeLine)
        await until(pilot, lambda: "d is Describe: choose another key for Mine" in notice.text)
        await pilot.press("f9")
        await until(pilot, lambda: "select an object in a table first" in notice.text)
        app.main.environments.select(("lab", "alpha"))
        await pilot.press("3", "tab")
        await until(pilot, lambda: bool(app.main.chosen))
        await pilot.press("f9")
        await until(pilot, lambda: "hello coredns-" in app.export_screenshot().replace("&#160;", " "))


@pytest.mark.parametrize(
    "wrong", ['commands = "x"', '[[commands]]\nkey = "f9"', '[[commands]]\nkey = 9\ntitle="a"\nrun="b"']
)
def test_wrong_commands_are_reported(tmp_path: Path, wrong: str) -> None:
    (tmp_path / "config.toml").write_text(wrong)
    assert "each of commands needs key, title and run or view" in read_preferences(tmp_path / "config.toml").error
