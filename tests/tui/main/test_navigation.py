"""Navigation in the tree, the pane, its tabs and the filter, on wide and narrow screens."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.status import NodeStatus
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import alpha, lab
from tui.main.main_screen import MainScreen
from tui.main.pane.tab_line import TabLine
from tui.state.pane_tabs import TABS, Tab, title_of_tab
from tui.state.tree import MORE
from tui.widgets.prompt_line import PromptLine

SIZES = [(80, 24), (160, 45)]
ALPHA = ("lab", "alpha")
WEB = ("lab", "alpha", "web")


async def test_a_wide_screen_shows_tree_and_overview_side_by_side(console: Open) -> None:
    async with console() as driven:
        assert "workers 3/3" in driven.tree
        tree, pane = driven.main.environments.region, driven.main.pane.region
        assert 0 < tree.right <= pane.x < pane.right
        assert "lab: queue failed" in driven.content


async def test_a_narrow_screen_shows_one_pane_at_a_time(console: Open) -> None:
    async with console((80, 24)) as driven:
        pane = driven.main.pane
        assert not pane.region
        await driven.press("down", "enter")
        await driven.until(lambda: bool(pane.region))
        assert not driven.main.environments.region
        assert pane.region.width == 80
        await driven.press("escape")
        await driven.until(lambda: not pane.region)
        assert driven.main.environments.has_focus


async def test_a_narrow_screen_without_environments_explains_how_to_create_one(
    console: Open, fake: FakeBackend
) -> None:
    fake.statuses.clear()
    async with console((80, 24)) as driven:
        await driven.until(lambda: "no environments yet; :new creates one" in driven.tree)


@pytest.mark.parametrize("size", SIZES)
async def test_arrows_and_letters_move_the_cursor(console: Open, size: tuple[int, int]) -> None:
    async with console(size) as driven:
        await driven.press("down", "j")
        assert driven.is_selected(("lab", "alpha", "control-plane"))
        await driven.press("k")
        assert driven.is_selected(ALPHA)
        await driven.press("end")
        assert driven.is_selected(("shop-test", "store", "gateways"))
        await driven.press("home", "up")
        assert driven.is_selected(("lab",))
        await driven.press("pagedown", "pageup")
        assert driven.is_selected(("lab",))


async def test_the_cursor_stays_visible(console: Open) -> None:
    async with console((80, 24)) as driven:
        await driven.press("G")
        tree = driven.main.environments
        assert tree.scroll_offset.y <= tree.cursor < tree.scroll_offset.y + tree.size.height
        await driven.press("g")
        assert tree.scroll_offset.y == 0


async def test_left_collapses_or_goes_to_the_parent_and_right_expands_or_goes_to_the_child(console: Open) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-3")
        await driven.press("left")
        assert driven.is_selected(("lab", "alpha", "workers"))
        await driven.press("left")
        await driven.until(lambda: "10.7.0.13" not in driven.tree)
        await driven.press("right")
        await driven.until(lambda: "10.7.0.13" in driven.tree)
        await driven.press("right")
        assert driven.is_selected(("lab", "alpha", "workers", "kube-2"))


async def test_space_expands_and_collapses(console: Open) -> None:
    async with console() as driven:
        await driven.press("space")
        await driven.until(lambda: "alpha" not in driven.tree)
        await driven.press("space")
        await driven.until(lambda: "alpha" in driven.tree)


async def test_tab_goes_to_the_pane_and_back(console: Open) -> None:
    async with console() as driven:
        await driven.press("tab")
        assert driven.app.focused is driven.main.pane.content
        await driven.press("tab")
        assert driven.main.environments.has_focus
        await driven.press("shift+tab")
        assert driven.app.focused is driven.main.pane.content
        await driven.press("escape")
        assert driven.main.environments.has_focus


@pytest.mark.parametrize(("key", "tab"), [(str(number), tab) for number, tab in enumerate(TABS, 1)])
async def test_digits_open_tabs(console: Open, key: str, tab: Tab) -> None:
    async with console() as driven:
        await driven.press(key)
        await driven.until(lambda: driven.main.pane.tab == tab)
        visible_tabs = [widget.id for widget in driven.main.pane.children if widget.display and widget.id]
        assert visible_tabs == [tab]


async def test_brackets_cycle_through_the_tabs(console: Open) -> None:
    async with console() as driven:
        await driven.press("right_square_bracket")
        await driven.until(lambda: driven.main.pane.tab == "endpoints")
        await driven.press("left_square_bracket", "left_square_bracket")
        await driven.until(lambda: driven.main.pane.tab == "deployment")


async def test_z_maximizes_and_restores_the_focused_pane(console: Open) -> None:
    async with console() as driven:
        tree, pane = driven.main.environments, driven.main.pane
        await driven.press("z")
        await driven.until(lambda: not pane.region and tree.region.width > 150)
        await driven.press("z")
        await driven.until(lambda: bool(pane.region))
        await driven.press("tab", "z")
        await driven.until(lambda: not tree.region and pane.region.width == 160)
        await driven.press("escape")
        await driven.until(lambda: bool(tree.region) and not pane.region)
        await driven.press("escape")
        await driven.until(lambda: bool(tree.region) and bool(pane.region))


async def test_the_endpoints_tab_lists_the_endpoints_of_the_selected_pod(console: Open) -> None:
    async with console() as driven:
        await driven.select(*WEB)
        await driven.press("2")
        await driven.until(lambda: "203.0.113.20" in driven.content)
        assert "5672" not in driven.content


async def test_a_filter_applies_while_typing_and_escape_removes_it(console: Open) -> None:
    async with console() as driven:
        await driven.press("slash", *"gateway-1")
        await driven.until(lambda: driven.tree.count("\n") == 3)
        await driven.press("enter")
        await driven.until(lambda: not driven.main.query(PromptLine))
        assert driven.main.environments.has_focus
        assert "web" not in driven.tree
        await driven.press("escape")
        await driven.until(lambda: "web" in driven.tree)


async def test_escape_cancels_the_filter(console: Open) -> None:
    async with console() as driven:
        await driven.press("slash", *"nothing")
        await driven.until(lambda: "no name contains nothing" in driven.tree)
        await driven.press("escape")
        await driven.until(lambda: "alpha" in driven.tree and driven.main.environments.has_focus)


async def test_letters_in_the_filter_do_not_trigger_actions(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("slash", *"Dq+l")
        await driven.until(lambda: "no name contains Dq+l" in driven.tree)
        assert isinstance(driven.app.screen, MainScreen)
        assert not fake.called("deploy")


async def test_the_console_starts_on_the_run_of_the_requested_line(console: Open) -> None:
    async with console((80, 24), first=("shop-test",)) as driven:
        await driven.until(lambda: driven.main.pane.tab == "deployment" and driven.main.pane.has_focus_within)
        assert driven.selected == ("shop-test",)
    async with console(first=("gone",)) as driven:
        assert driven.selected == ("lab",)


async def test_resizing_the_tree_leaves_space_for_the_pane(console: Open) -> None:
    async with console() as driven:
        side = driven.main.query_one("#side")
        before = side.outer_size.width
        await driven.press("ctrl+right")
        await driven.until(lambda: side.outer_size.width == before + 4)
        await driven.press(*["ctrl+left"] * 12)
        await driven.until(lambda: side.outer_size.width == 24)
        await driven.press(*["ctrl+right"] * 32)
        await driven.until(lambda: driven.main.pane.outer_size.width == 24)


async def test_a_resized_tree_fills_the_screen_when_maximized(console: Open) -> None:
    async with console() as driven:
        side = driven.main.query_one("#side")
        await driven.press(*["ctrl+left"] * 3)
        width = side.size.width
        await driven.press("z")
        await driven.until(lambda: side.outer_size.width == 160)
        await driven.press("ctrl+left")
        assert side.outer_size.width == 160
        await driven.press("z")
        await driven.until(lambda: side.size.width == width)
        await driven.resize(80, 24)
        assert side.outer_size.width == 80
        await driven.press("enter")
        await driven.until(lambda: driven.main.pane.outer_size.width == 80)


@pytest.mark.parametrize("key", list("1234567"))
async def test_a_narrow_tab_line_shows_all_numbers_and_the_open_title(console: Open, key: str) -> None:
    async with console((100, 30)) as driven:
        line = driven.main.query_one(TabLine)
        await driven.press(key)
        title = title_of_tab(driven.main.pane.tab)
        await driven.until(lambda: f" {key} {title}" in text_of(line))
        assert len(text_of(line)) <= line.scrollable_content_region.width
        assert [letter for letter in text_of(line) if letter.isdigit()] == list("1234567")
        await driven.pilot.click(TabLine, offset=(1 + text_of(line).index("4"), 0))
        await driven.until(lambda: driven.main.pane.tab == "logs")


async def test_enter_shows_the_next_page_of_a_long_list_in_the_tree(console: Open, fake: FakeBackend) -> None:
    nodes = tuple(NodeStatus(f"kube-{n}", "worker", True, "10.7.0.1") for n in range(1200))
    fake.statuses["lab"] = replace(lab(), components=(replace(alpha(), workers=1200, nodes=nodes),))
    async with console() as driven:
        placeholder = ("lab", "alpha", "workers", MORE)
        await driven.select(*placeholder)
        assert "200 more" in driven.tree
        await driven.press("enter")
        await driven.until(lambda: "200 more" not in driven.tree and "kube-1199" in driven.tree)
