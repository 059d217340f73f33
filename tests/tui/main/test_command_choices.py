"""Commands without a name, for which the user chooses one from a list."""

from __future__ import annotations

from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA
from tests.tui.screens import run_command
from tui.dialogs.choose import ChooseScreen
from tui.main.main_screen import MainScreen
from tui.widgets.line_list import LineList


async def listed(driven: Driven, text: str) -> str:
    """Run a command and return the list that it opens."""
    await run_command(driven, text)
    await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
    return text_of(driven.app.screen.query_one(LineList))


async def test_ctx_without_a_name_lists_the_clusters(console: Open, fake: FakeBackend) -> None:
    fake.live.cluster_list = [ALPHA]
    async with console() as driven:
        await driven.until(lambda: bool(driven.main.shared.clusters))
        assert (await listed(driven, "ctx")).strip() == "lab/alpha"
        await driven.press("escape")
        assert driven.is_selected(("lab",))
        await listed(driven, "ctx")
        await driven.press("enter")
        await driven.until(lambda: driven.is_selected(("lab", "alpha")))


async def test_env_without_a_name_lists_the_environments(console: Open) -> None:
    async with console() as driven:
        assert (await listed(driven, "env")).split() == ["lab", "shop-prod", "shop-test"]
        await driven.press("down", "enter")
        await driven.until(lambda: driven.is_selected(("shop-prod",)))


async def test_ctx_without_clusters_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.live.cluster_list = []
    async with console() as driven:
        await run_command(driven, "ctx")
        await driven.until(lambda: driven.notice == "there are no clusters yet")
        assert isinstance(driven.app.screen, MainScreen)
