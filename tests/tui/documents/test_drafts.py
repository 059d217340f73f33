"""Conflicts between drafts: both versions are shown, and the user keeps one of them or merges both."""

from __future__ import annotations

from dataclasses import replace

from core.api.home.documents import SavedDraft
from core.api.home.runs import Preview
from tests.tui.conftest import Open
from tests.tui.documents.forms import opened
from tests.tui.driving import Driven, dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.documents import SAMPLE
from tests.tui.screens import wait_for_main_screen, wait_for_text
from tui.dialogs.choose import ChooseScreen
from tui.documents.conflict_screen import ConflictScreen
from tui.runs.plan_screen import PlanScreen
from tui.widgets.line_view import LineView

MINE = SAMPLE.replace("count: 2", "count: 4")
THEIRS = SAMPLE.replace("count: 2", "count: 3").replace("max: 5", "max: 6")


def make_draft_stale(fake: FakeBackend) -> None:
    """Deploy THEIRS after MINE was drafted."""
    fake.documents.draft(MINE, base=1, version=2)
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], deployed=THEIRS)


async def conflict_text(driven: Driven) -> str:
    return await wait_for_text(driven, ConflictScreen, "#sides", "Changed differently by both")


async def test_a_stale_draft_is_merged_in_the_form_and_conflicts_are_listed(console: Open, fake: FakeBackend) -> None:
    make_draft_stale(fake)
    async with console() as driven:
        await driven.press("e")
        text = await conflict_text(driven)
        assert "components[alpha].workers.count: was 2, yours is 4, theirs is 3" in text
        await driven.press("m")
        screen = await opened(driven)
        assert "count: 4, max: 6" in screen.text
        notice = text_of(screen.query_one("NoticeLine", LineView))
        assert "yours is 4, theirs is 3" in notice
        await driven.press("S")
        await driven.until(lambda: fake.documents.called("save") == [("save", screen.text, 2)])


async def test_a_stale_draft_is_rebased_or_discarded(console: Open, fake: FakeBackend) -> None:
    make_draft_stale(fake)
    fake.runs.plan = Preview("lab", (), notes=("bob has a draft of lab",))
    async with console() as driven:
        await driven.press("P")
        await conflict_text(driven)
        await driven.press("o")
        await wait_for_text(driven, PlanScreen, "#plan", "bob has a draft of lab")
        assert fake.documents.called("save") == [("save", MINE, 2)]
        await driven.press("escape")
        await wait_for_main_screen(driven)
        make_draft_stale(fake)
        await driven.press("P")
        await conflict_text(driven)
        await driven.press("t")
        assert "▸ n Cancel" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: isinstance(driven.app.screen, PlanScreen))
        assert fake.documents.called("discard") == [("discard", "lab")]


async def test_a_stale_draft_is_shown_next_to_the_changes_deployed_since(console: Open, fake: FakeBackend) -> None:
    make_draft_stale(fake)
    fake.statuses["lab"] = replace(fake.statuses["lab"], draft=True)
    async with console() as driven:
        await driven.press("x")
        text = await conflict_text(driven)
        assert "Changes deployed since" in text
        assert "Changes in your draft" in text


async def test_the_draft_of_another_user_is_reported_shown_and_adopted(console: Open, fake: FakeBackend) -> None:
    other_draft = SavedDraft("bob", THEIRS, 1, ancestor=SAMPLE)
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], others=(other_draft,))
    fake.statuses["lab"] = replace(fake.statuses["lab"], draft=True)
    async with console() as driven:
        await driven.press("D")
        assert "bob also has a draft of lab, based on version 1: a" in await dialog(driven)
        await driven.press("n")
        await wait_for_main_screen(driven)
        await driven.press("x")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("enter")
        text = await wait_for_text(driven, ConflictScreen, "#sides", "Changes by bob")
        assert "max: 6" in text
        await driven.press("t")
        await driven.until(lambda: fake.documents.called("save") == [("save", THEIRS, 1)])
        await wait_for_main_screen(driven)
        assert "copied the draft of bob to yours" in driven.notice
