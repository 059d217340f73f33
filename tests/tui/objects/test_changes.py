"""The page of what changed: its lines, filter and period, and what each line opens."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.live.changes import ChangesQuery, ChangesSource, Timeline, Version
from core.api.objects import ClusterRef
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.objects.sample_changes import DEPLOYMENT, DONE, RESTART, ROLLOUT
from tests.tui.screens import run_command
from tui.dialogs.text import TextScreen
from tui.logs.logs_screen import LogScreen
from tui.main.main_screen import MainScreen
from tui.objects.changes_screen import ChangesScreen
from tui.widgets.notice_line import NoticeLine
from tui.widgets.table_lines import TableLines

BETA = ClusterRef("lab", "beta")


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    fake.live.cluster_list = [ALPHA, BETA]
    fake.changes.found = Timeline((RESTART, ROLLOUT), DONE)
    return fake


async def opened(driven: Driven, *keys: str) -> ChangesScreen:
    """The page that these keys open."""
    await driven.press(*keys)
    await driven.until(lambda: isinstance(driven.app.screen, ChangesScreen))
    page = driven.app.screen
    assert isinstance(page, ChangesScreen)
    await driven.until(lambda: len(page.lines.table) == 2)
    return page


async def test_the_selection_determines_the_query(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha")
        page = await opened(driven, "f4")
        assert fake.changes.calls == [("timeline", ChangesQuery((ALPHA,)))]
        text = text_of(page.query_one(TableLines))
        assert "restart  deploy/web  ×4 site: exit 3" in text and "site image web:1 → 2" in text
        await driven.press("t")
        await driven.until(lambda: fake.changes.calls[-1] == ("timeline", ChangesQuery((ALPHA,), seconds=3600.0)))


async def test_the_command_takes_namespaces_clusters_and_a_period(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.until(lambda: len(driven.main.shared.clusters) == 2)
        await run_command(driven, "changes shop pay @alpha @beta 2h /web")
        await driven.until(lambda: isinstance(driven.app.screen, ChangesScreen))
        query = ChangesQuery((ALPHA, BETA), ("shop", "pay"), seconds=7200.0)
        await driven.until(lambda: fake.changes.calls == [("timeline", query)])
        await driven.press("escape")
        await run_command(driven, "changes app=web")
        await driven.until(lambda: "cannot be selected by label" in driven.notice)


async def test_the_page_stays_current_and_names_what_is_missing(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha")
        page = await opened(driven, "f4")
        later = replace(ROLLOUT, key="c", text="site image web:2 → 3", time=NOON - 1)
        missing = ChangesSource(ALPHA, complete=True, missing=("nodes",), trouble="you may not list nodes")
        fake.changes.coming.put_nowait(Timeline((later, ROLLOUT), (missing,)))
        await driven.until(lambda: page.lines.table.get("c") is not None and page.lines.table.get("b") is None)
        await driven.until(lambda: "cannot read nodes: you may not list nodes" in page.query_one(NoticeLine).text)
        await driven.press("slash", *"→ 3", "enter")
        await driven.until(lambda: len(page.lines.table) == 1)


async def test_each_line_opens_its_evidence(console: Open, fake: FakeBackend) -> None:
    fake.changes.known = [Version("revision 1", "revision 1")]
    fake.changes.difference = "-image: web:1\n+image: web:2"
    async with console() as driven:
        await driven.select("lab", "alpha")
        await opened(driven, "f4")
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))
        await driven.press("escape", "down", "enter")
        screen = driven.app.screen
        assert isinstance(screen, TextScreen)
        await driven.until(lambda: "- web:1\n+ web:2" in screen.text)
        await driven.press("escape", "x")
        await driven.until(lambda: bool(fake.changes.calls[1:]))
        await driven.press("enter")
        await driven.until(lambda: ("compare", DEPLOYMENT, "revision 1") in fake.changes.calls)
        await driven.press("escape", "o")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
