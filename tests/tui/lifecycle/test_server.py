"""A server's tasks, plans and tokens, and what each role may do."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from core.api.access import Identity, Permission, Role
from core.api.home.losses import Loss
from core.api.home.orders import Order
from core.api.home.runs import PlanStep
from core.api.team.tasks import StoredPlan, Task
from core.support.errors import Trouble
from tests.tui.actions.places import on_server
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.lifecycle.helpers import SMALL, answer, see
from tests.tui.screens import run_command, wait_for_main_screen
from tests.tui.snapshots import difference
from tui.state.console_actions import Permissions, offer_on
from tui.state.lifecycle_actions import LIFECYCLE_ACTIONS

LOSS = Loss("claim", "alpha/db", "its data")
STEP = PlanStep("remove", "alpha", "kube-2", "remove", "delete the claim db", "", (), losses=(LOSS,))


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    on_server(fake)
    plan = StoredPlan(2, "lab", "deploy", "", "grace", NOON, 1, (STEP,), (LOSS,), True, needs_approval=True)
    fake.team.stored_plans = {2: plan, 1: replace(plan, id=1, action="restore", steps=(), stale="it was used")}
    fake.team.stored_tasks = {
        8: Task(8, "lab", "reboot", "alpha", "grace", "queued", NOON),
        7: Task(7, "lab", "maintain", "", "server:upkeep", "failed", NOON - 3600, message="no snapshot"),
    }
    return fake


async def test_a_plan_is_read_approved_withdrawn_and_deployed(console: Open, fake: FakeBackend) -> None:
    async with console(SMALL) as driven:
        await run_command(driven, "plans")
        assert not difference("plans-80x24", await see(driven, "needs approval", "A Approve"))
        await driven.press("down", "enter")
        await see(driven, "stale: it was used", "Lost for good: alpha/db")
        await driven.press("escape", "up", "enter")
        await see(driven, "delete the claim db", "Plan 2 by grace")
        await driven.press("D")
        await see(driven, "needs a second person's approval")
        await driven.press("A")
        await answer(driven, "Lost for good: alpha/db: its data", *"lab")
        await see(driven, "approved by ada")
        await driven.press("U", "y")
        await see(driven, "needs approval")
        fake.team.stored_plans[2] = replace(fake.team.stored_plans[2], approved_by="alan")
        await driven.press("r")
        await see(driven, "approved by alan")
        await driven.press("D", "y")
        await answer(driven, "Lost for good in lab", *"alpha/db")
        await wait_for_main_screen(driven)
    assert fake.orders.started == [("lab", Order("deploy-plan", plan=2, accepted=("alpha/db",)))]


async def test_tasks_are_cancelled_and_followed_and_stay_while_the_server_is_away(
    console: Open, fake: FakeBackend
) -> None:
    async with console(SMALL) as driven:
        await run_command(driven, "tasks")
        assert not difference("tasks-80x24", await see(driven, "queued", "K Cancel"))
        await driven.press("K", "y")
        await see(driven, "task 8 is cancelled")
        await driven.press("down", "enter")
        await see(driven, "Task 7 of lab", "maintain has begun", "error: no snapshot")
        fake.failures["tasks"] = Trouble("the server does not answer")
        await driven.press("escape")
        await see(driven, "the server does not answer", "reboot alpha")


async def test_a_confirmed_change_outlives_its_page(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked, answered = asyncio.Event(), asyncio.Event()

    async def cancel_slowly(environment: str, number: int) -> Task:
        asked.set()
        await answered.wait()
        raise Trouble("the task has ended")

    monkeypatch.setattr(fake.team, "cancel_task", cancel_slowly)
    async with console(SMALL) as driven:
        await run_command(driven, "tasks")
        await see(driven, "queued")
        await driven.press("K", "y")
        await asked.wait()
        await driven.press("escape")
        await wait_for_main_screen(driven)
        answered.set()
        await see(driven, "the task has ended")


async def test_an_operator_runs_the_plan_of_a_scaling(console: Open, fake: FakeBackend) -> None:
    on_server(fake, "operate")
    fake.team.stored_plans = {3: StoredPlan(3, "lab", "scale-pod-up", "web", "ada", NOON, 1, (), (), True)}
    async with console(SMALL) as driven:
        await run_command(driven, "plans")
        await see(driven, "scale-pod-up web")
        await driven.press("D", "y")
        await wait_for_main_screen(driven)
    assert fake.orders.started == [("lab", Order("deploy-plan", plan=3))]


async def test_a_viewer_is_told_the_missing_role_before_any_question(console: Open, fake: FakeBackend) -> None:
    on_server(fake, "view")
    async with console(first=("lab",)) as driven:
        for command, key, role in (("tasks", "K", "operate"), ("plans", "A", "change"), ("plans", "D", "change")):
            await run_command(driven, command)
            await see(driven, "grace")
            await driven.press(key)
            await see(driven, f"it needs the role {role} in lab")
            await driven.press("escape")
        for command, need in (("backups", "role own"), ("backup", "role own"), ("tokens", "administrator")):
            await run_command(driven, command)
            await see(driven, f":{command}: ", need)


@pytest.mark.parametrize(
    ("role", "allowed"), [("view", ()), ("operate", ("maintain",)), ("change", ("maintain", "send"))]
)
def test_only_an_owner_gets_at_keys(fake: FakeBackend, role: Role, allowed: tuple[str, ...]) -> None:
    permissions = Permissions(identity=Identity("ada", "person", False, (Permission(("lab",), role),), 0.0))
    offers = [offer_on(fake.statuses["lab"], action.id, permissions) for action in LIFECYCLE_ACTIONS]
    assert [offer.action.id for offer in offers if offer.refusal is None] == [*allowed, "kubeconfig"]


async def test_an_administrator_creates_and_revokes_a_token(console: Open, fake: FakeBackend) -> None:
    fake.guards.user = Identity("ada", "person", True, (), 0.0)
    async with console(SMALL) as driven:
        await run_command(driven, "tokens")
        await see(driven, "has no token")
        await driven.press("n")
        await answer(driven, "Its secret is shown once", *"ci", "down", *"a, b", "down", "space")
        await see(driven, "gdl_secret")
        await driven.press("escape")
        await see(driven, "operate in a, b")
        await driven.press("delete", "y")
        await see(driven, "token 1 is revoked", "has no token")
