"""The user's own programs on keys."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest

from core.api.objects import Target
from core.api.operations import Unconfirmed
from core.kube.tables.kinds import CLAIM
from core.model.schema.guardrails import Guardrail, Guardrails
from tests.tui.actions.user_commands import on_a_pod
from tests.tui.driving import text_of, until
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import landscape
from tests.tui.fakes.live_data import listings
from tui.app import GondolierApp
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.themes.preferences import read_preferences
from tui.widgets.line_view import LineView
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
        await pilot.press("end", "f9")
        await until(pilot, lambda: "hello coredns-" in app.export_screenshot().replace("&#160;", " "))


GOOD = '[[commands]]\nkey = "f9"\ntitle = "a"\nrun = "b"\n'


@pytest.mark.parametrize(
    ("wrong", "error"),
    [
        ('[[commands]]\nkey = "f9"', "it needs key, title and run or view"),
        (GOOD.replace('"f9"', "9"), "it needs key, title and run or view"),
        (f"{GOOD}confrim = true", "confrim is unknown"),
        (f'{GOOD}dangerous = "yes"', "dangerous must be true or false"),
        (f'{GOOD}kinds = "pods"', "kinds must be a list"),
        (f'{GOOD}inputs = [{{ name = "a b" }}]', "each input needs a name"),
        (f'{GOOD}inputs = [{{ name = "a", type = "choice" }}]', "the input a must have the type"),
    ],
)
def test_a_wrong_command_is_reported_and_the_others_stay(tmp_path: Path, wrong: str, error: str) -> None:
    (tmp_path / "config.toml").write_text(GOOD + wrong)
    preferences = read_preferences(tmp_path / "config.toml")
    assert f"commands[2]: {error}" in preferences.error
    assert len(preferences.commands) == 1


async def test_a_command_asks_and_runs_once(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(fake, tmp_path) as driven:
        for answer in ("enter", "y"):
            assert not fake.live.called("program")
            await driven.press("f9")
            await driven.until(lambda: isinstance(driven.app.screen, ConfirmScreen))
            await driven.press(answer)
        await driven.until(lambda: "wiped coredns-" in getattr(driven.app.screen, "text", ""))
        await driven.press("r")
        assert [call[2:] for call in fake.live.called("program")] == [("echo wiped $NAME", True)]


async def test_a_dangerous_command_is_refused_when_read_only(fake: FakeBackend, tmp_path: Path) -> None:
    fake.live.read_only_list = {"lab"}
    async with on_a_pod(fake, tmp_path) as driven:
        await driven.press("f9")
        await driven.until(lambda: "Wipe: environment lab is read-only" in driven.notice)
        assert not fake.live.called("program")


async def test_a_command_does_not_choose_among_marked_rows(fake: FakeBackend, tmp_path: Path) -> None:
    async with on_a_pod(fake, tmp_path) as driven:
        await driven.press("home", "space", "down", "space", "f9")
        await driven.until(lambda: "Wipe: one at a time, 2 are marked" in driven.notice)
        assert driven.app.screen is driven.main
        assert not fake.live.called("program")


async def test_a_guardrail_asks_for_what_would_be_removed(
    fake: FakeBackend, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake.live.rails = Guardrails((Guardrail(kinds=("pvc",), confirm=True),))

    async def check(name: str, targets: Sequence[Target], arguments: object) -> None:
        raise Unconfirmed("Delete", "yes", [replace(targets[0], kind=CLAIM, name="scratch")])

    monkeypatch.setattr(fake.live, "check_allowed", check)
    async with on_a_pod(fake, tmp_path) as driven:
        await driven.press("R")
        await driven.until(lambda: isinstance(driven.app.screen, ConfirmScreen))
        await driven.press("y")
        await driven.until(lambda: isinstance(driven.app.screen, AskScreen))
        await driven.until(lambda: any("/scratch" in text_of(view) for view in driven.app.screen.query(LineView)))
        assert not fake.live.called("perform")
        await driven.press(*"yes", "enter")
        await driven.until(lambda: bool(fake.live.called("perform")))
        assert fake.live.called("perform")[0][2][0].confirmed == "yes"
