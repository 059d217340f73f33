"""The plan of an environment, and deploying from it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.support.errors import Unreachable
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.screens import wait_for_main_screen, wait_for_text
from tui.actions.drafts import deploy_from_plan
from tui.documents.conflict_screen import ConflictScreen
from tui.runs.plan_screen import PlanScreen
from tui.widgets.background_work import start_worker


async def test_a_plan_shows_steps_voters_and_risks_and_can_be_deployed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("P")
        text = await wait_for_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        assert "▲ 1 step could not be looked at" in text
        assert "etcd of alpha: voters 3 → 5, tolerates the loss of 1 → 2   joining kube-5" in text
        assert "line 11" not in text
        await driven.press("a")
        assert "content hidden" in await wait_for_text(driven, PlanScreen, "#plan", "line 11")
        await driven.press("D")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "lab")])
        await driven.until(lambda: driven.main.pane.tab == "deployment")


async def test_the_run_is_shown_although_another_environment_was_selected(console: Open, fake: FakeBackend) -> None:
    fake.documents.states["shop-prod"] = fake.documents.states["lab"]
    async with console() as driven:

        async def deploy_shop() -> None:
            await deploy_from_plan(driven.main, "shop-prod")

        start_worker(driven.main, deploy_shop, "test")
        await wait_for_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        await driven.press("D")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "shop-prod")])
        await driven.until(lambda: driven.is_selected(("shop-prod",)) and driven.main.pane.tab == "deployment")


async def test_enter_expands_a_step_of_the_plan(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("P")
        text = await wait_for_text(driven, PlanScreen, "#plan", "etcd on kube-5")
        row = next(number for number, line in enumerate(text.splitlines()) if "etcd on kube-5" in line)
        await driven.press(*["down"] * row, "enter")
        await wait_for_text(driven, PlanScreen, "#plan", "line 11")
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert not fake.called("deploy")


async def test_a_failed_plan_shows_the_reason(console: Open, fake: FakeBackend) -> None:
    fake.runs.failures["preview"] = Unreachable("SSH was refused", where="kube-1")
    async with console() as driven:
        await driven.press("P")
        await wait_for_text(driven, PlanScreen, "#plan", "kube-1: SSH was refused")
        await driven.press("D")
        await wait_for_main_screen(driven)
        assert not fake.called("deploy")


@pytest.mark.parametrize("key", ["P", "D"])
async def test_a_stale_draft_must_be_resolved_before_deployment(console: Open, fake: FakeBackend, key: str) -> None:
    fake.documents.draft("mine\n", base=1, version=2)
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], deployed="theirs\n")
    async with console() as driven:
        await driven.press(key)
        text = await wait_for_text(driven, ConflictScreen, "#sides", "is based on version")
        assert "+mine" in text
        assert "Changes deployed since" in text
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert not fake.called("deploy")
