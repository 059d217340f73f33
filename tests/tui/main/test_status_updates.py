"""Status updates, unreachable environments, and terminals with different sizes and character sets."""

from __future__ import annotations

import sys
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from core.support.errors import Trouble, Unreachable
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import lab
from tui.widgets.glyphs import ASCII
from tui.widgets.messages import Notice

SIZES = [(80, 24), (160, 45)]


async def test_a_change_is_shown_and_the_cursor_stays_on_its_line(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "gateways")
        fake.queue("lab").put_nowait(lab(workers=4))
        await driven.until(lambda: "workers 4/4" in driven.tree)
        assert driven.is_selected(("lab", "alpha", "gateways"))


@pytest.mark.parametrize("change", ["status", "size"])
async def test_a_timer_that_starts_late_still_fires(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, change: str
) -> None:
    """Between two looks of a timer at the clock, another thread or process has the processor for a second."""

    def get_time() -> float:
        timer = sys._getframe(1).f_locals
        return time.perf_counter() + (timer["_repeat"] == 0 and "start" in timer)

    async with console() as driven:
        await driven.select("lab", "alpha", "gateways")
        monkeypatch.setattr("textual.timer._time", SimpleNamespace(get_time=get_time))
        if change == "status":
            fake.queue("lab").put_nowait(lab(workers=4))
            await driven.until(lambda: "workers 4/4" in driven.tree)
        else:
            await driven.resize(80, 24)
            assert driven.main.has_class("-narrow")


async def test_the_cursor_moves_to_the_parent_when_its_line_is_removed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-4")
        fake.queue("lab").put_nowait(lab(workers=2))
        await driven.until(lambda: "workers 2/2" in driven.tree)
        assert driven.is_selected(("lab", "alpha", "workers"))


async def test_only_the_unreachable_environment_is_stale_and_f5_reconnects_it(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Otherwise the console would reconnect by itself, and the test could not tell what f5 does.
    monkeypatch.setattr("tui.state.feeds._FIRST_DELAY", 3600.0)
    async with console() as driven:
        await driven.press("end")
        fake.queue("lab").put_nowait(Unreachable("no answer in 5 s", where="10.7.0.11:6443"))
        await driven.until(lambda: "stale" in driven.tree)
        assert driven.tree.count("◌") == 15
        assert "✖ shop-prod" in driven.tree
        await driven.press("home")
        await driven.until(lambda: "10.7.0.11:6443: no answer in 5 s" in driven.content)
        fake.queue("shop-test").put_nowait(replace(fake.statuses["shop-test"], status="deleting"))
        await driven.until(lambda: "deleting" in driven.tree)
        await driven.press("f5")
        await driven.until(lambda: "stale" not in driven.tree)
        assert len(fake.called("changes")) == 4


async def test_environments_created_or_removed_elsewhere_are_updated(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.statuses["new"] = replace(fake.statuses.pop("shop-test"), environment="new")
        await driven.press("f5")
        await driven.until(lambda: "new" in driven.tree and "shop-test" not in driven.tree)


async def test_an_unreadable_list_is_reported_and_known_environments_remain(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.failures["environments"] = Trouble("the database is locked", fix="close the other writer")
        await driven.press("f5")
        await driven.until(lambda: driven.notice == "the database is locked – close the other writer")
        assert "workers 3/3" in driven.tree


async def test_the_error_disappears_when_the_list_is_readable_again(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.failures["environments"] = Trouble("the server does not answer")
        await driven.press("f5")
        await driven.until(lambda: driven.notice == "the server does not answer")
        fake.failures.clear()
        fake.statuses["new"] = replace(fake.statuses["shop-test"], environment="new")
        await driven.press("f5")
        await driven.until(lambda: "new" in driven.tree)
        assert driven.notice == ""


async def test_a_later_notice_remains_when_the_list_is_readable_again(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.failures["environments"] = Trouble("the server does not answer")
        await driven.press("f5")
        await driven.until(lambda: driven.notice == "the server does not answer")
        driven.main.show_notice(Notice("the export failed"))
        fake.failures.clear()
        fake.statuses["new"] = replace(fake.statuses["shop-test"], environment="new")
        await driven.press("f5")
        await driven.until(lambda: "new" in driven.tree)
        assert driven.notice == "the export failed"


async def test_unreadable_endpoints_are_reported(console: Open, fake: FakeBackend) -> None:
    fake.failures["endpoints"] = Trouble("the API refused")
    async with console() as driven:
        await driven.until(lambda: "the API refused" in driven.content)


@pytest.mark.parametrize("size", SIZES)
async def test_an_ascii_terminal_receives_only_ascii(console: Open, size: tuple[int, int]) -> None:
    async with console(size, ASCII) as driven:
        await driven.press("down")
        screen = driven.main
        rows = ["".join(segment.text for segment in strip) for strip in screen._compositor.render_strips()]
        assert [row for row in rows if not row.isascii()] == []
        assert any("+ Add a worker" in row for row in rows)


@pytest.mark.parametrize("size", SIZES)
async def test_a_screen_can_be_resized_repeatedly(console: Open, size: tuple[int, int]) -> None:
    async with console(size) as driven:
        for columns, lines in [(40, 10), (160, 45), (80, 24), (200, 60)]:
            await driven.pilot.resize_terminal(columns, lines)
            await driven.until(lambda expected=columns: driven.main.size.width == expected)
            assert "alpha" in driven.tree
