"""The choice of the container for shell, attach and copy."""

from __future__ import annotations

import pytest

from tests.tui.conftest import Open
from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live_data import listings
from tests.tui.objects.tables import open_objects
from tests.tui.screens import opened_form, wait_for_main_screen
from tui.dialogs.choose import ChooseScreen

POD = "coredns-5d78c9869d-abcde"


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    """The lab with live objects, each pod with two containers."""
    fake.live.listings = listings()
    fake.live.container_list = ["site", "cache"]
    return fake


async def open_container_list(driven: Driven, key: str) -> None:
    """Press the key of an action on the selected pod and wait for the list of containers."""
    await driven.press(key)
    await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))


@pytest.mark.parametrize(("key", "call"), [("s", "shell"), ("a", "attach")])
async def test_the_user_chooses_one_of_several_containers(
    console: Open, fake: FakeBackend, key: str, call: str
) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await open_container_list(driven, key)
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert not fake.live.called(call)
        await open_container_list(driven, key)
        await driven.press("down", "enter")
        await driven.until(lambda: bool(fake.live.called(call)))
        assert [call_made[1].container for call_made in fake.live.called(call)] == ["cache"]


async def test_files_are_copied_from_the_chosen_container(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await open_container_list(driven, "t")
        await driven.press("enter")
        await opened_form(driven)
        await driven.press(*"/from", "down", *"here", "enter")
        await driven.until(lambda: bool(fake.live.called("perform")))
        assert [call_made[2][0].container for call_made in fake.live.called("perform")] == ["site"]


async def test_a_container_selected_in_the_tree_is_used(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        replica = fake.statuses["lab"].components[1].instances[0]
        await driven.select("lab", "alpha", "web", replica.name)
        await driven.press("right", "down", "s")
        await driven.until(lambda: bool(fake.live.called("shell")))
        assert [call_made[1].container for call_made in fake.live.called("shell")] == ["site"]
