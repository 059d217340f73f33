"""Names with escape sequences and markup are only text, on the screen and in saved files."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from textual.widgets import Static

from core.api.live.contexts import ContextDetails, ContextStatus
from core.api.objects import ClusterRef
from tests.tui.conftest import Open
from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live_data import listings
from tui.terminal.saving import save
from tui.widgets.messages import Notice

NAME = "a\x1b]0;TITLE\x07b\x9b\u202e[/x]"


def painted(driven: Driven) -> str:
    """The text of the whole screen as the terminal gets it."""
    return "".join(strip.text for strip in driven.main.app.screen._compositor.render_strips())


async def test_no_widget_paints_a_control_character(console: Open, fake: FakeBackend) -> None:
    cluster = ClusterRef.of_context(NAME)
    fake.statuses.clear()
    fake.live.cluster_list, fake.live.listings = [], listings()
    pods = fake.live.listings["pods"]
    pods.rows = {key: replace(row, cluster=cluster) for key, row in pods.rows.items()}
    fake.contexts.found = [ContextStatus(NAME, cluster, current=True)]
    fake.contexts.known = {str(cluster): ContextDetails("v1.36.4", ("default",))}
    async with console((160, 45)) as driven:
        await driven.until(lambda: "web-" in driven.content)
        await driven.press("z")
        driven.main.show_notice(Notice(NAME))
        await driven.main.query_one("#side").mount(Static(f"forgetful {NAME}", markup=False))
        await driven.until(lambda: "forgetful" in painted(driven))
        assert painted(driven).count("ab  [/x]") >= 3
        assert painted(driven).isprintable()
        await driven.press("ctrl+p")
        await driven.until(lambda: "Describe" in painted(driven))
        assert painted(driven).isprintable()


def test_a_saved_file_has_no_control_character(home: Path) -> None:
    assert save("log", "log", 0, [f"{NAME}\tend"]).read_text(encoding="utf-8") == "ab  [/x]\tend\n"
