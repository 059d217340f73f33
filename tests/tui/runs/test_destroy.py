"""Destroying and abandoning environments."""

from __future__ import annotations

from core.support.errors import NotFound, Refusal
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import lab
from tests.tui.screens import form_text
from tui.runs.run_pane import RunPane
from tui.widgets.line_view import LineView


async def test_destroying_lists_the_affected_machines_and_requires_the_name(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("delete")
        text = await form_text(driven)
        assert "✖" not in text, "nothing is wrong before anything is typed"
        assert "Environment lab has 5 machines: kube-1" in text
        await driven.press(*"la", "enter")
        about = driven.app.screen.query_one("#about", LineView)
        await driven.until(lambda: "type lab to confirm" in text_of(about))
        assert not fake.called("destroy")
        await driven.press("b", "enter")
        await driven.until(lambda: fake.runs.called("destroy") == [("destroy", "lab")])
        await driven.until(lambda: driven.main.pane.tab == "deployment")


async def test_an_environment_cannot_be_destroyed_from_one_of_its_parts(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "control-plane")
        await driven.press("delete")
        await driven.until(lambda: "is not available here" in driven.notice)
        assert driven.app.screen is driven.main
        assert not fake.called("destroy")


async def test_abandoning_is_explained_and_requires_the_name(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("ctrl+p")
        await driven.press(*"abandon")
        await driven.press("enter")
        text = await form_text(driven)
        assert "Abandoning destroys nothing" in text
        await driven.press(*"la", "enter")
        assert not fake.called("abandon")
        await driven.press("b", "enter")
        await driven.until(lambda: driven.notice == "environment lab is forgotten")
        assert fake.called("abandon") == [("abandon", "lab")]


async def test_a_refused_destruction_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["destroy"] = Refusal("another run is going on", where="lab")
    async with console() as driven:
        await driven.press("delete")
        await form_text(driven)
        await driven.press(*"lab", "enter")
        await driven.until(lambda: driven.notice == "Destroy: lab: another run is going on")


async def test_the_end_of_a_destruction_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deleting")
    async with console() as driven:
        await driven.until(lambda: driven.is_selected(("lab",)))
        del fake.statuses["lab"]
        await driven.press("f5")
        await driven.until(lambda: driven.notice == "lab was destroyed; :trash has its keys, J the journal")
        assert driven.is_selected(("shop-prod",))


async def test_the_run_of_a_destroyed_environment_gives_way_to_the_tree(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deleting")
    fake.runs.failures["deployments"] = NotFound("there is no environment lab")
    async with console(first=("lab",)) as driven:
        await driven.until(
            lambda: any(pane.instead == "there is no environment lab" for pane in driven.main.query(RunPane))
        )
        assert not driven.notice
        del fake.statuses["lab"]
        await driven.press("f5")
        await driven.until(lambda: driven.main.pane.tab == "overview" and driven.main.environments.has_focus)


async def test_an_environment_without_a_run_is_named(console: Open, fake: FakeBackend) -> None:
    fake.runs.deployed = []
    async with console(first=("lab",)) as driven:
        await driven.until(lambda: any(pane.instead.startswith("lab has not") for pane in driven.main.query(RunPane)))
