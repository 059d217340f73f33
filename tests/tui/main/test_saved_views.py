"""Port-forwards that are saved under a name, and workspaces."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.api.objects import Target
from core.kube.tables.kinds import DEPLOYMENT, REPLICA_SET
from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA
from tests.tui.fakes.live_data import pod
from tests.tui.objects.tables import objects_tab
from tui.main.forwards_screen import ForwardsScreen
from tui.state.saved_forwards import SavedForwards
from tui.themes.preferences import read_preferences
from tui.widgets.notice_line import NoticeLine
from tui.widgets.table_lines import TableLines


async def test_a_port_forward_is_saved_and_started_again_by_name(console: Open, fake: FakeBackend) -> None:
    workload = Target(ALPHA, DEPLOYMENT, "web", "default")
    fake.live.related = [Target(ALPHA, REPLICA_SET, "web-1", "default"), workload]
    await fake.live.forward(pod("web-1-x").target, 80, 8080)
    async with console() as driven:
        await driven.main.prompt.commands.run("forwards")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen) and driven.app.screen.is_mounted)
        lines = driven.app.screen.query_one(TableLines)
        await driven.until(lambda: ":8080" in text_of(lines))
        await driven.press("s", "ctrl+a", "ctrl+k", *"shop", "enter")
        await driven.until(lambda: "shop" in text_of(lines))
        await driven.press("K")
        await driven.until(lambda: "stopped" in text_of(lines))
        await driven.press("escape")
        driven.main.prompt.commands.saved_forwards = SavedForwards()
        await driven.main.prompt.commands.run("forward shop")
        assert [str(part) for part in fake.live.called("forward")[-1][1:]] == [str(workload), "80", "8080"]
        assert "shop: forwarding http://127.0.0.1:8080" in driven.notice
        await driven.main.prompt.commands.run("forward shop")
        assert len(fake.live.called("forward")) == 2, "it runs already"
        await driven.main.prompt.commands.run("forward other")
        assert "there is no port-forward other" in driven.notice


async def test_a_saved_port_forward_says_that_its_port_is_in_use(console: Open, fake: FakeBackend) -> None:
    await fake.live.forward(Target(ALPHA, DEPLOYMENT, "web", "default"), 80, 8080)
    async with console() as driven:
        saved = driven.main.prompt.commands.saved_forwards
        await saved.keep(fake.live, fake.live.forward_list[0], "web")
        await fake.live.stop_forward(1)
        fake.live.failures["forward"] = Refusal("port 8080 of 127.0.0.1 cannot be used: Address already in use")
        await driven.main.prompt.commands.run("forwards")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen) and driven.app.screen.is_mounted)
        screen = driven.app.screen
        await driven.until(lambda: "stopped" in text_of(screen.query_one(TableLines)))
        await driven.press("enter")
        await driven.until(lambda: "Address already in use" in screen.query_one(NoticeLine).text)
        await driven.press("delete")
        await driven.until(lambda: not saved.all())


@pytest.mark.usefixtures("live_objects")
async def test_one_key_cycles_through_the_views_of_a_workspace(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        driven.main.shared.workspaces = {"shop": ("pods default", ":nodes")}
        await driven.select("lab", "alpha")
        await driven.main.prompt.commands.run("workspace shop")
        await driven.until(
            lambda: (view := objects_tab(driven).view) is not None and view.query.namespaces == ("default",)
        )
        await driven.press("f2")
        await driven.until(lambda: objects_tab(driven).view.query.resource == "nodes")
        assert "shop, 2 of 2: :nodes" in driven.notice
        depth = len(objects_tab(driven)._views)
        await driven.press("f2")
        await driven.until(lambda: objects_tab(driven).view.query.resource == "pods")
        assert len(objects_tab(driven)._views) == depth - 1, "it returns to the table instead of opening it again"
        await driven.main.prompt.commands.run("workspace other")
        assert "workspace other does not exist; available: shop" in driven.notice


def test_workspaces_are_lists_of_commands(tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    file.write_text('[workspaces]\nshop = ["pods shop", "services shop"]\n')
    assert read_preferences(file).workspaces == {"shop": ("pods shop", "services shop")}
    file.write_text('[workspaces]\nshop = "pods shop"\n')
    assert "workspaces must map a name to commands" in read_preferences(file).error
