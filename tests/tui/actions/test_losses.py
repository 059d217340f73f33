"""The console shows what a run would lose, and starts it only after each name was typed."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.actions import Selection, action
from core.api.home.runs import PlanStep, Preview
from core.engine.step import Loss
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import lab
from tests.tui.screens import wait_for_text
from tui.dialogs.ask import AskScreen
from tui.main.main_screen import MainScreen
from tui.runs.plan_screen import PlanScreen

LOSSES = (
    Loss("cluster", "beta", "cluster beta is removed"),
    Loss("claim", "beta/default/ledger", "its claim goes with it"),
    Loss("host", "box", "Docker host box is removed"),
)


@pytest.fixture(autouse=True)
def plan_with_losses(fake: FakeBackend) -> None:
    fake.runs.plan = Preview("lab", (PlanStep("x", "beta", "beta", "remove", "remove", "", (), losses=LOSSES),))


async def loss_question_text(driven: Driven) -> str:
    return await wait_for_text(driven, AskScreen, "#question", "cluster beta is removed")


async def test_a_deployment_from_the_plan_needs_every_name(console: Open, fake: FakeBackend) -> None:
    async with console((80, 24)) as driven:
        await driven.press("P")
        await wait_for_text(driven, PlanScreen, "#plan", "lost for good: beta/default/ledger: its claim goes with it")
        await driven.press("D")
        assert "beta/default/ledger: its claim goes with it" in await loss_question_text(driven)
        await driven.press(*"beta", "enter", "y", "enter")
        assert isinstance(driven.app.screen, AskScreen)
        assert not fake.called("deploy")
        await driven.press("backspace", *"box", "enter")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "lab", "beta", "box")])


async def test_an_action_passes_the_names_on(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("-")
        await dialog(driven)
        await driven.press("y")
        await loss_question_text(driven)
        await driven.press(*"beta", "enter", *"box", "enter")
        await driven.until(lambda: fake.called("act") == [("act", "lab", "alpha", "scale-workers-down", "beta", "box")])


async def test_without_the_names_nothing_starts(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("D")
        await dialog(driven)
        await driven.press("y")
        await loss_question_text(driven)
        await driven.press("enter", "escape")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not fake.called("deploy")


@pytest.mark.parametrize("name", ["destroy", "abandon"])
def test_a_protected_environment_says_how_it_can_be_removed(name: str) -> None:
    environment = replace(lab(), status="ready")
    assert action(name).guard(Selection(environment)) is None
    assert "`protected: false`" in (action(name).guard(Selection(replace(environment, protected=True))) or "")
