"""Upgrades, counts, passwords and Docker hosts, beyond their first dialog."""

from __future__ import annotations

from dataclasses import replace

from core.api.home.losses import Loss
from core.api.home.runs import PlanChange, PlanStep, Preview
from core.model.schema.guardrails import Guardrail, Guardrails
from tests.tui.actions.places import CLUSTER, HOST, POD, add_all_subjects, outdated
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.documents import SAMPLE
from tui.actions.components.applications import usage_text
from tui.actions.components.clusters import upgrade_choices
from tui.dialogs.ask import AskScreen
from tui.dialogs.choose import ChooseScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.value import ValueScreen
from tui.runs.plan_screen import PlanScreen
from tui.widgets.table_view import TableView


async def answer(driven: Driven, kind: type, *keys: str) -> None:
    await driven.until(lambda: isinstance(driven.app.screen, kind) and driven.app.screen.focused is not None)
    await driven.press(*keys)


async def test_a_pinned_version_stays_pinned_and_none_goes_back(fake: FakeBackend) -> None:
    outdated(fake)
    known = await fake.versions.known()
    pinned = replace(known.clusters[0], version="1.36.4")
    assert [choice.value for choice in upgrade_choices(pinned, known)] == ["alpha 1.36.8", "alpha 1.37.1"]
    assert not list(upgrade_choices(replace(pinned, installed={"kubernetes": "1.36.9"}, minors=()), known))


async def test_an_upgrade_joins_a_draft_only_after_a_question(console: Open, fake: FakeBackend) -> None:
    outdated(fake)
    draft = SAMPLE.replace("count: 2", "count: 3") + "# mine\n"
    await fake.documents.save(draft)
    async with console() as driven:
        await driven.press("U")
        await answer(driven, ChooseScreen, "down", "enter")
        assert "other changes" in await dialog(driven)
        assert fake.documents.states["lab"].draft == draft
        await answer(driven, ConfirmScreen, "y")
        await answer(driven, PlanScreen)
    assert (fake.documents.states["lab"].draft, fake.runs.previewed) == (draft, draft.replace("1.36", "1.37"))
    assert not fake.called("deploy")


async def test_a_lower_count_names_its_machines_and_asks_for_its_losses(console: Open, fake: FakeBackend) -> None:
    changes = tuple(PlanChange("delete", f"machine kube-{number}", False, ()) for number in (3, 4))
    step = PlanStep("id", "alpha", "kube-3", "delete", "", "", changes, losses=(Loss("claim", "data", "it goes"),))
    fake.runs.plan = Preview("lab", (step,))
    async with console() as driven:
        await driven.select(*CLUSTER.line)
        await driven.press("=")
        await answer(driven, AskScreen, "0", "enter", "backspace", "1", "enter")
        assert "Removes   2 machines (kube-3, kube-4)" in await dialog(driven)
        await answer(driven, ConfirmScreen, "y")
        await answer(driven, AskScreen, *"data", "enter")
        await driven.until(lambda: ("set_count", "lab", "alpha", "set-workers", 1, "data") in fake.calls)
    assert len(fake.called("action_steps")) == 1


async def test_guardrails_of_the_like_actions_hold(console: Open, fake: FakeBackend) -> None:
    rules = (
        Guardrail(actions=("scale-pod-up",), deny=True),
        Guardrail(actions=("reveal",), kinds=("secrets",), confirm=True),
    )
    fake.live.rails = Guardrails(rules)
    async with console() as driven:
        await driven.select(*POD.line)
        await driven.press("=")
        await answer(driven, AskScreen, "9", "enter")
        await driven.until(lambda: "guardrails[1] of the settings refuses this" in driven.notice)
        await driven.press("$")
        await answer(driven, AskScreen)
        assert not fake.called("passwords")
        await driven.press(*"web", "enter")
        await answer(driven, ValueScreen)


async def test_stats_have_the_share_of_the_limit(fake: FakeBackend) -> None:
    assert usage_text(await fake.usage("lab", "box")).splitlines()[1].split()[:5] == [
        "cache",
        "250m",
        "64Mi",
        "256Mi",
        "25%",
    ]


async def test_the_objects_of_a_docker_host_are_its_containers(console: Open, fake: FakeBackend) -> None:
    add_all_subjects(fake)
    async with console() as driven:
        await driven.select(*HOST.line)
        await driven.press("3")
        await driven.until(lambda: "cache-1  Running" in driven.content and "v  CPU, memory" in driven.content)
        await driven.press("tab")
        await driven.until(
            lambda: driven.main.pane.has_focus_within and not driven.main.query_one(TableView).size.height
        )
        await driven.press("escape")
        await driven.select(*CLUSTER.line)
        await driven.until(lambda: driven.main.query_one(TableView).size.height > 0)
