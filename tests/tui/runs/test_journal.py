"""The journal of actions."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from core.api.operations import JournalEntry, Result
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.screens import wait_for_main_screen
from tui.dialogs.text import TextScreen
from tui.runs.journal_screen import JournalScreen
from tui.runs.journal_table import JournalRow, entry_text, journal_table
from tui.widgets.line_view import LineView
from tui.widgets.notice_line import NoticeLine
from tui.widgets.table_lines import TableLines


def entry(number: int, action: str, subject: str, result: Result, **texts: str) -> JournalEntry:
    """An action of ada; each entry is one minute later than the previous one."""
    began = NOON + 60 * number
    text, error, command_line = (texts.get(name, "") for name in ("text", "error", "command"))
    return JournalEntry(
        number, began, began + 3, "ada", action, "lab", "alpha", subject, result, text, error, command_line
    )


def test_an_interrupted_entry_has_no_end_and_no_duration() -> None:
    left = replace(entry(1, "drain", "Node kube-2", "interrupted", error="its console ended"), ended=None)
    assert "Ended:        unknown\nResult:       interrupted" in entry_text(left)
    table = journal_table()
    took = next(column for column in table.columns if column.title == "TOOK")
    assert took.text(JournalRow(left), NOON + 9999) == ""
    assert took.text(JournalRow(replace(left, result="running")), NOON + 69) == "9.0 s"


async def test_the_journal_lists_filters_opens_copies_and_saves(console: Open, fake: FakeBackend) -> None:
    fake.live.entries = [
        entry(2, "drain", "Node kube-2", "failed", error="budget\nfull text", command="kubectl drain kube-2"),
        entry(1, "scale", "Deployment web", "succeeded", text="3 replicas"),
    ]
    async with console() as driven:
        await driven.press("J")
        await driven.until(lambda: isinstance(driven.app.screen, JournalScreen))
        lines = driven.app.screen.query_one(TableLines)
        await driven.until(lambda: "drain" in text_of(lines))
        assert text_of(lines).splitlines()[0].lstrip().startswith("✖")
        await driven.press("c")
        await driven.until(lambda: driven.app.clipboard == "kubectl drain kube-2")
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        text = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "full text" in text_of(text))
        await driven.press("escape", "slash", *"scale", "enter")
        await driven.until(lambda: fake.live.called("journal")[-1][1].text == "scale")
        await driven.press("S")
        notice = driven.app.screen.query_one(NoticeLine)
        await driven.until(lambda: notice.text.startswith("saved: "))
        assert "Deployment web" in Path(notice.text.removeprefix("saved: ")).read_text()
        await driven.press("escape", "escape")
        await wait_for_main_screen(driven)
