"""A question says what will happen, a plan changes no draft, and whatever waits can be cancelled."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from core.api.home.runs import PlanChange, PlanStep, Preview
from core.api.operations import Progress
from core.support.errors import Refusal
from tests.tui.actions.cases import DECLARED, Case
from tests.tui.actions.places import add_all_subjects, outdated
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.documents import SAMPLE
from tests.tui.screens import form_text, wait_for_main_screen, wait_for_text
from tests.tui.snapshots import screen_text
from tui.dialogs.confirm import ConfirmScreen
from tui.runs.plan_screen import PlanScreen
from tui.state.console_actions import find_offer

_RESTART = PlanChange("restart", "unit kubelet.service", False, ())
RESTARTING = Preview("lab", (PlanStep("alpha/kube-2/node", "alpha", "kube-2", "node", "", "", (_RESTART,)),))


class Stalled:
    """A call that never answers."""

    was_cancelled = False

    async def __call__(self, *arguments: object) -> None:
        try:
            await asyncio.Event().wait()
        finally:
            self.was_cancelled = True


async def test_every_question_before_a_run_has_the_summary(console: Open, fake: FakeBackend) -> None:
    add_all_subjects(fake)
    fake.runs.plan = RESTARTING
    cases: list[Case] = [case for case in DECLARED if case.opens is ConfirmScreen]
    async with console((80, 24)) as driven:
        for case in cases:
            await driven.select(*case.place.line)
            offer = find_offer(driven.main.actions.offers, case.action)
            assert offer is not None
            driven.main.actions.start(replace(offer, refusal=None))
            await driven.until(lambda: "Restarts  kubelet on kube-2" in screen_text(driven.app))
            await driven.press("escape")
            await wait_for_main_screen(driven)


async def test_enter_alone_deploys_nothing_that_restarts(console: Open, fake: FakeBackend) -> None:
    fake.runs.plan = RESTARTING
    async with console() as driven:
        await driven.press("D")
        assert "▸ n Cancel" in await dialog(driven)


async def test_a_question_cannot_be_confirmed_before_its_plan(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fake.runs, "preview", planning := Stalled())
    async with console() as driven:
        await driven.press("D", "y", "y")
        assert "comparing the machines" in await dialog(driven)
        await driven.press("escape")
        await driven.until(lambda: planning.was_cancelled)
    assert not fake.called("deploy")


async def test_a_document_that_changed_after_its_plan_is_not_deployed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("D")
        await dialog(driven)
        await fake.documents.save(SAMPLE.replace("1.36", "1.37"))
        await driven.press("y")
        await driven.until(lambda: "its document has changed since the plan" in driven.notice)
    assert not fake.called("deploy")


async def plan_an_upgrade(driven: Driven) -> None:
    await driven.press("U", "down", "enter")
    await wait_for_text(driven, PlanScreen, "#plan", "Restarts")
    assert driven.fake.runs.previewed == SAMPLE.replace("1.36", "1.37")


async def test_an_upgrade_reaches_the_draft_only_with_its_run(console: Open, fake: FakeBackend) -> None:
    outdated(fake)
    async with console() as driven:
        await plan_an_upgrade(driven)
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert not fake.documents.called("save")
        await plan_an_upgrade(driven)
        await driven.press("D")
        await driven.until(lambda: bool(fake.called("deploy")))
    assert fake.documents.states["lab"].draft == fake.runs.previewed


async def test_a_refused_upgrade_leaves_no_draft(console: Open, fake: FakeBackend) -> None:
    outdated(fake)
    fake.runs.failures["deploy"] = Refusal("another run is active")
    async with console() as driven:
        await plan_an_upgrade(driven)
        await driven.press("D")
        await driven.until(lambda: "another run is active" in driven.notice)
    assert fake.documents.states["lab"].draft is None


async def test_a_draft_merges_with_other_fields_that_were_deployed(console: Open, fake: FakeBackend) -> None:
    fake.documents.draft(SAMPLE.replace("max: 5", "max: 6"), base=1, version=2)
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], deployed=SAMPLE.replace(": 2", ": 3"))
    async with console() as driven:
        await driven.press("D")
        assert "your draft is merged with version 2" in await dialog(driven)
        assert not fake.documents.called("save")
        await driven.press("y")
        await driven.until(lambda: bool(fake.called("deploy")))
    state = fake.documents.states["lab"]
    assert "count: 3, max: 6" in state.text and not state.stale


async def test_escape_cancels_a_wait_but_not_the_start_of_a_run(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fake.runs, "removal", reading := Stalled())
    monkeypatch.setattr(fake.runs, "deploy", starting := Stalled())
    async with console() as driven:
        await driven.press("delete")
        await driven.until(lambda: "Destroy: lab…   esc Cancel" in driven.keys)
        await driven.press("escape")
        await driven.until(lambda: reading.was_cancelled and driven.notice == "cancelled: Destroy: lab")
        await driven.press("D")
        await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: "starting the run" in driven.keys)
        await driven.press("escape")
        assert "esc" not in driven.keys and not starting.was_cancelled


@pytest.mark.parametrize("leaving", [(), ("escape",)])
async def test_a_drain_is_cancelled_in_its_list_and_on_the_main_screen(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, leaving: tuple[str, ...]
) -> None:
    evicting = Stalled()

    async def drain(*arguments: object) -> AsyncIterator[Progress]:
        yield Progress("held by its budget")
        await evicting()

    monkeypatch.setattr(fake.live, "perform", drain)
    async with console() as driven:
        await driven.select("lab", "alpha", "workers", "kube-2")
        await driven.press("X")
        await form_text(driven)
        await driven.press("tab", "enter")
        await driven.until(lambda: driven.keys.startswith(" K Cancel: Drain"))
        await driven.press(*leaving, "K")
        await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: evicting.was_cancelled and "cancelled" in driven.notice)
        assert "K Cancel" not in driven.keys


async def test_warnings_leave_room_for_the_answers(console: Open, fake: FakeBackend) -> None:
    fake.runs.plan = replace(RESTARTING, risks=tuple(f"risk {n} – https://example.org/{n}" for n in range(30)))
    async with console((80, 24)) as driven:
        await driven.press("D")
        await driven.until(lambda: "y Deploy" in screen_text(driven.app))
        text = screen_text(driven.app)
    assert "Restarts" in text and "risk 0" in text and "more warnings in the plan" in text and "https" not in text
