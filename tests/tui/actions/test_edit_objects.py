"""Editing a live object: errors of the server, and concurrent changes."""

from __future__ import annotations

import pytest

from core.api.operations import EditConflict, Replaced
from core.support.errors import Refusal
from tests.tui.actions.helpers import fake_editor, open_deployments
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.screens import wait_for_main_screen
from tui.dialogs.text import TextScreen
from tui.documents.conflict_screen import ConflictScreen
from tui.widgets.line_view import LineView
from tui.widgets.notice_line import NoticeLine

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_an_object_is_edited_and_replaced(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened_texts = fake_editor(monkeypatch, "replicas: 3\n")
    fake.live.texts["yaml"] = "replicas: 2\n"
    fake.live.edits = Replaced("replicas: 3\n")
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("e")
        await driven.until(lambda: driven.notice == "Deployment default/web updated")
        assert fake.live.called("replace")[0][2:] == ("replicas: 2\n", "replicas: 3\n")
        assert opened_texts[0].startswith("# gondolier: Deployment default/web of lab/alpha")


async def test_an_error_of_the_server_is_shown_in_the_editor(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened_texts = fake_editor(monkeypatch, "replicas: many\n", None)
    fake.live.texts["yaml"] = "replicas: 2\n"
    fake.live.failures["replace"] = Refusal("line 1: replicas must be a number\nline 1: found many")
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("e")
        await driven.until(lambda: "not changed" in driven.notice)
        lines = opened_texts[1].splitlines()
        assert lines[0] == "# gondolier: line 4: replicas must be a number", "counted as the editor counts"
        assert lines[3] == "replicas: many"
        assert all(line.startswith("# gondolier: ") for line in lines[:3])


@pytest.mark.parametrize(("key", "last"), [("m", "merged\n"), ("e", "mine again\n"), ("escape", "mine\n")])
async def test_a_concurrent_change_shows_both_versions(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, key: str, last: str
) -> None:
    fake_editor(monkeypatch, "mine\n", "mine again\n" if key == "e" else None)
    fake.live.texts["yaml"] = "base\n"
    fake.live.edits = EditConflict("base\n", "mine\n", "theirs\n", "merged\n", "ada changed it meanwhile")
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("e")
        await driven.until(lambda: isinstance(driven.app.screen, ConflictScreen))
        text = text_of(driven.app.screen.query_one("#sides", LineView))
        assert "ada changed it meanwhile" in text
        assert "+theirs" in text
        assert "+mine" in text
        fake.live.edits = Replaced(last)
        await driven.press(key)
        await wait_for_main_screen(driven)
        await driven.until(lambda: fake.live.called("replace")[-1][-1] == last)


@pytest.mark.parametrize("key", ["y", "d"])
async def test_an_object_is_edited_from_its_yaml_and_its_description(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    fake_editor(monkeypatch, "replicas: 3\n")
    fake.live.texts = {"yaml": "replicas: 2\n", "describe": "replicas: 2\n"}
    async with console() as driven:
        await open_deployments(driven)
        await driven.press(key)
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen) and bool(driven.app.screen.text))
        page = driven.app.screen
        assert isinstance(page, TextScreen)
        fake.live.texts = {"yaml": "replicas: 4\n", "describe": "replicas: 4\n"}
        await driven.press("e")
        await driven.until(lambda: page.query_one(NoticeLine).text == "Deployment default/web updated")
        await driven.until(lambda: page.text == "replicas: 4\n")
        assert fake.live.called("replace")[0][3] == "replicas: 3\n"


async def test_the_yaml_page_refuses_an_edit_as_the_table_does(console: Open, fake: FakeBackend) -> None:
    fake.live.read_only_list.add("lab")
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("y", "e")
        await driven.until(lambda: "is read-only" in driven.app.screen.query_one(NoticeLine).text)
        assert isinstance(driven.app.screen, TextScreen)


async def test_objects_are_edited_with_the_editor_of_kubectl(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    commands: list[list[str]] = []

    async def program(app: object, command: list[str]) -> int:
        commands.append(command[:-1])
        return 0

    monkeypatch.setattr("tui.terminal.handover.run_program", program)
    monkeypatch.setenv("VISUAL", "nano")
    monkeypatch.setenv("KUBE_EDITOR", "code --wait")
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("e")
        await driven.until(lambda: "not changed" in driven.notice)
    assert commands == [["code", "--wait"]]
