"""Starting, listing and stopping port-forwards."""

from __future__ import annotations

import pytest

from core.support.errors import Trouble
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.objects.tables import open_objects
from tests.tui.screens import form_text, opened_form, run_command, wait_for_main_screen
from tui.main.forwards_screen import ForwardsScreen
from tui.widgets.strip_line import StripLine
from tui.widgets.table_lines import TableLines

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_the_ports_of_an_object_are_suggested(console: Open, fake: FakeBackend) -> None:
    fake.live.port_list = [53, 9153]
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        ask_screen = await opened_form(driven)
        await driven.until(lambda: bool(fake.live.called("ports")))
        assert ask_screen.lines[0].text == ""
        fake.live.ports_told.set()
        await driven.until(lambda: ask_screen.lines[0].text == "53")
        await driven.until(lambda: "ports: 53, 9153" in text_of(ask_screen.query_one("#about", StripLine)))
        await driven.press("enter")
        await driven.until(lambda: bool(fake.live.called("forward")))
        assert fake.live.called("forward")[0][2:] == (53, 0)


async def test_a_suggestion_never_replaces_typed_text_and_its_absence_is_reported(
    console: Open, fake: FakeBackend
) -> None:
    fake.live.port_list = [53]
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        ask_screen = await opened_form(driven)
        await driven.press("8", "backspace")
        fake.live.ports_told.set()
        await driven.until(lambda: ask_screen.lines[0].field.text == "53")
        assert ask_screen.lines[0].text == ""
        await driven.press("escape")
        await wait_for_main_screen(driven)
        fake.live.failures["ports"] = Trouble("it is gone")
        await driven.press("F")
        second_form = await opened_form(driven)
        await driven.until(
            lambda: "cannot list the ports: it is gone" in text_of(second_form.query_one("#about", StripLine))
        )
        await driven.press("escape")
        await wait_for_main_screen(driven)


async def test_a_port_forward_is_started_listed_and_stopped(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        await form_text(driven)
        await driven.press(*"80", "enter")
        await driven.until(lambda: "forwarding http://127.0.0.1:40001 to coredns" in driven.notice)
        await run_command(driven, "forwards")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen))
        lines = driven.app.screen.query_one(TableLines)
        await driven.until(lambda: "127.0.0.1:40001" in text_of(lines))
        await driven.press("c", "K")
        await driven.until(lambda: fake.live.called("stop_forward") == [("stop_forward", 1)])
        await driven.until(lambda: "no port-forwards" in text_of(lines))
        assert driven.app.clipboard == "http://127.0.0.1:40001"
        await driven.press("escape", "escape")
        await wait_for_main_screen(driven)
