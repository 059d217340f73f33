"""A key acts on what is highlighted; the key line and the palette agree."""

from __future__ import annotations

import pytest
from textual.events import AppBlur, AppFocus

from tests.tui.conftest import Open
from tests.tui.driving import Driven, burst, dialog
from tests.tui.objects.tables import objects_tab
from tests.tui.screens import form_text, run_command
from tui.main.palette import palette_entries

pytestmark = pytest.mark.usefixtures("live_objects")


async def shows(driven: Driven, kind: str) -> None:
    await driven.until(lambda: driven.main.pane.tab == "objects" and objects_tab(driven).row is not None)
    await driven.until(lambda: (row := objects_tab(driven).row) is not None and row.kind.kind == kind)


@pytest.mark.parametrize("size", [(80, 24), (160, 45)])
@pytest.mark.parametrize("tab", "1245")
async def test_a_table_that_opens_over_another_tab_has_the_keys(console: Open, size: tuple[int, int], tab: str) -> None:
    async with console(size) as driven:
        await run_command(driven, "pods")
        await shows(driven, "Pod")
        await driven.press(tab)
        await burst(driven, ":deployments\r")
        await shows(driven, "Deployment")
        await driven.press("down")
        assert "Destroy" not in driven.keys
        assert next(palette_entries(driven.main)).target == "Deployment default/web"
        await driven.press("delete")
        assert "Deployment default/web" in await form_text(driven)


async def test_a_row_is_highlighted_only_while_keys_act_on_it(console: Open) -> None:
    async with console() as driven:
        await driven.press("3")
        await shows(driven, "Pod")
        lines = objects_tab(driven).lines
        assert not lines.has_cursor(0) and driven.main.chosen is None
        await driven.pilot.click(lines)
        assert lines.has_cursor(0) and driven.main.chosen
        await driven.resize(80, 24)
        assert lines.region and driven.main.focused is lines
        await driven.press("tab")
        assert not lines.has_cursor(0) and driven.main.chosen is None


async def test_the_target_stays_while_the_terminal_is_in_the_background(console: Open) -> None:
    async with console() as driven:
        await run_command(driven, "pods")
        await shows(driven, "Pod")
        driven.app.post_message(AppBlur())
        await driven.until(lambda: driven.main.focused is None)
        assert driven.main.chosen
        driven.app.post_message(AppFocus())
        await driven.until(lambda: driven.main.focused is objects_tab(driven).lines)


async def test_a_key_on_an_address_does_not_destroy_the_environment(console: Open) -> None:
    async with console() as driven:
        await driven.press("2", "tab", "delete")
        await driven.until(lambda: "del is not available here" in driven.notice)


@pytest.mark.parametrize("key", ["minus", "underscore"])
async def test_on_a_machine_minus_removes_that_machine(console: Open, key: str) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-2")
        assert "- Remove this node" in driven.keys and "Remove a worker" not in driven.keys
        await driven.press(key)
        assert "lab/alpha/kube-2 remove-node" in await dialog(driven)


@pytest.mark.parametrize(("columns", "most"), [(100, 38), (160, 52)])
async def test_the_tree_is_as_wide_as_its_lines_need(console: Open, columns: int, most: int) -> None:
    async with console((columns, 30)) as driven:
        side = driven.main.query_one("#side")
        before = side.outer_size.width
        assert before <= most
        assert "CrashLoopBackOff" in driven.tree
        await driven.press("slash", *"alpha", "enter")
        await driven.until(lambda: side.outer_size.width < before)
