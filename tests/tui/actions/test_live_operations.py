"""Operations on live objects: their dialogs, messages and permissions."""

from __future__ import annotations

import pytest

from core.api.live.access import AccessRule, AccessRules
from core.api.objects import Right
from core.api.operations import Finished, Progress
from core.kube.tables.kinds import POD
from core.model.schema.guardrails import Guardrail, Guardrails
from core.support.errors import Refusal, Trouble
from tests.tui.actions.helpers import KUBE_2, open_deployments, performed
from tests.tui.conftest import Open
from tests.tui.driving import dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA
from tests.tui.objects.tables import open_objects
from tests.tui.screens import form_text, opened_form, run_command, wait_for_main_screen
from tui.dialogs.answer import Answer
from tui.dialogs.text import TextScreen
from tui.main.main_screen import MainScreen
from tui.main.operations_screen import OperationsScreen
from tui.state.operations import Operation
from tui.widgets.line_view import LineView

pytestmark = pytest.mark.usefixtures("live_objects")


@pytest.mark.parametrize(("key", "action"), [("+", "scale-up"), ("-", "scale-down")])
async def test_adding_or_removing_a_replica_needs_no_confirmation(
    console: Open, fake: FakeBackend, key: str, action: str
) -> None:
    fake.live.told = [Finished("web has 3 replicas", 1, 0)]
    async with console() as driven:
        await open_deployments(driven)
        await driven.press(key)
        await driven.until(lambda: performed(fake) == [(action, ["web"], {})])
        await driven.until(lambda: driven.notice.endswith("web has 3 replicas"))


async def test_scaling_suggests_the_current_number_of_replicas(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("=")
        text = await form_text(driven)
        assert "kubectl scale web" in text
        assert (await opened_form(driven)).lines[0].text == "2"
        await driven.press("backspace", "5", "enter")
        await driven.until(lambda: performed(fake) == [("scale", ["web"], {"replicas": 5})])


async def test_an_empty_required_field_prevents_the_operation(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("=")
        await form_text(driven)
        await driven.press("backspace", "enter")
        await driven.until(lambda: "required" in text_of(driven.app.screen.query_one("#about", LineView)))
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert not performed(fake)


async def test_setting_an_image_suggests_the_current_one(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("i")
        await form_text(driven)
        await driven.press("down", "end", *"-alpine", "enter")
        expected = {"container": "site", "image": "nginx:1.29-alpine"}
        await driven.until(lambda: performed(fake) == [("set-image", ["web"], expected)])


async def test_a_deletion_asks_for_confirmation_and_focuses_cancel(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web")
        await driven.press("home", "delete")
        text = await form_text(driven)
        assert "▸ esc Cancel" in text
        assert "Everything running in it will stop." in text
        await driven.press("enter")
        await wait_for_main_screen(driven)
        assert not performed(fake)
        await driven.press("delete")
        await form_text(driven)
        await driven.press("tab", "enter")
        arguments = {"grace": None, "force": False, "propagation": "Background"}
        await driven.until(lambda: performed(fake) == [("delete", ["coredns-5d78c9869d-abcde"], arguments)])


async def test_space_changes_flags_and_choices(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("home", "delete")
        await form_text(driven)
        await driven.press("tab", "tab", "tab", "space", "down", "space", "enter")
        await driven.until(lambda: bool(performed(fake)))
        assert performed(fake)[0][2] == {"grace": None, "force": True, "propagation": "Foreground"}


async def test_deleting_several_objects_requires_their_number(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("home", "space", "space", "delete")
        text = await form_text(driven)
        assert "Delete: 2 pods" not in text
        assert "Type 2 to continue" in text
        await driven.press("3", "enter")
        await driven.until(lambda: "type 2 to confirm" in text_of(driven.app.screen.query_one("#about", LineView)))
        await driven.press("backspace", "2", "enter")
        await driven.until(lambda: len(performed(fake)) == 1)
        assert performed(fake)[0][1] == ["queue-7d9c5b-m4rtl", "web-6c9f7d4b5-k8wzn"]


async def test_cordon_asks_for_confirmation_and_refuses_cordoned_nodes(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "workers")
        await driven.press("home", "C")
        assert "Cordon" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: performed(fake) == [("cordon", ["kube-2"], {})])
        await driven.press("down", "C")
        await driven.until(lambda: "kube-3 is already cordoned" in driven.notice)


async def test_a_drain_shows_its_messages_and_failures(console: Open, fake: FakeBackend) -> None:
    fake.live.told = [
        Progress("evicting web-1"),
        Progress("web-2 is held by its budget", "warning"),
        Finished("1 pod could not be moved", 0, 1),
    ]
    async with console() as driven:
        await driven.select(*KUBE_2)
        await driven.press("X")
        assert "▸ esc Cancel" in await form_text(driven)
        await driven.press("tab", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, OperationsScreen))
        view = driven.app.screen.query_one(LineView)
        await driven.until(lambda: "✖ 1 pod could not be moved" in text_of(view))
        assert "▲ web-2 is held by its budget" in text_of(view)
        await driven.press("escape")
        await wait_for_main_screen(driven)
        assert "✖" in text_of(driven.main.query_one("#notice", LineView))
        await driven.press("f7")
        await driven.until(lambda: isinstance(driven.app.screen, OperationsScreen))


def test_a_notice_names_the_object_of_an_operation_only_once() -> None:
    operation = Operation("Set the image: Deployment default/web", 0.0)
    assert operation.notice == "Set the image: Deployment default/web"
    operation.end("ready", "Deployment default/web: main nginx:1.29 → nginx:1.30", 1.0)
    assert operation.notice == "Set the image: Deployment default/web: main nginx:1.29 → nginx:1.30"
    operation.add_message("failed", "alpha: forbidden")
    assert operation.notice == "Set the image: Deployment default/web: alpha: forbidden"


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (Refusal("forbidden", where="lab/alpha"), "lab/alpha: forbidden"),
        (ValueError("boom"), "unexpected ValueError: boom"),
    ],
)
async def test_a_refusal_or_an_unexpected_error_ends_the_operation(
    console: Open, fake: FakeBackend, error: Trouble, message: str
) -> None:
    fake.live.failures["perform"] = error
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("+")
        await driven.until(lambda: driven.notice.startswith(f"Add a replica: Deployment default/web: {message}"))
        assert driven.main.operations.all[0].state == "failed"


async def test_scaling_asks_if_it_hits_a_marked_row_instead_of_the_cursors(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("space", "home", "+")
        assert "Deployment default/web" in await dialog(driven)
        assert not performed(fake)


async def test_a_missing_permission_is_reported_before_the_confirmation(console: Open, fake: FakeBackend) -> None:
    right = Right("delete", "pods", "", "", "default")
    fake.live.answers = {(ALPHA, right): "you may not delete pods in default"}
    async with console() as driven:
        await open_objects(driven, "lab", "alpha", "web", "web-6c9f7d4b5-k8wzn")
        await driven.until(lambda: "(del) Delete" in driven.keys or "del Delete" not in driven.keys)
        await driven.press("delete")
        await driven.until(lambda: "you may not delete pods in default" in driven.notice)
        assert isinstance(driven.app.screen, MainScreen)
        assert not performed(fake)


async def test_guardrails_hide_an_action_or_ask_for_the_name(console: Open, fake: FakeBackend) -> None:
    fake.live.rails = Guardrails((Guardrail(actions=("delete",), deny=True, reason="ask Ada"), Guardrail(confirm=True)))
    async with console((600, 24)) as driven:
        await driven.select("lab", "alpha")
        await run_command(driven, "deployments")
        await driven.until(lambda: "Rolling restart" in driven.keys)
        await driven.until(lambda: "del Delete" not in driven.keys)
        await driven.press("delete")
        await driven.until(lambda: "refuses this: ask Ada" in driven.notice)
        await driven.press("plus")
        assert "Type queue to continue" in await form_text(driven)
        await driven.press(*"queue", "enter")
        await driven.until(lambda: bool(fake.live.called("perform")))
        objects = fake.live.called("perform")[0][2]
        assert [target.confirmed for target in objects] == ["queue"]


async def test_read_only_shows_a_badge_and_refuses_changes(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("ctrl+r")
        await driven.until(lambda: "READ-ONLY" in text_of(driven.main.query_one("#header", LineView)))
        assert "lab" in fake.live.read_only_list
        await driven.press("+")
        await driven.until(lambda: "environment lab is read-only: switch that off first" in driven.notice)
        await driven.press("ctrl+r")
        await driven.until(lambda: "READ-ONLY" not in text_of(driven.main.query_one("#header", LineView)))
        assert not performed(fake)


async def test_read_only_applies_from_the_start(console: Open, fake: FakeBackend) -> None:
    fake.live.read_only_list = {"lab"}
    async with console() as driven:
        await driven.until(lambda: "READ-ONLY" in text_of(driven.main.query_one("#header", LineView)))
        await driven.press("D")
        await driven.until(lambda: "read-only" in driven.notice)
        assert driven.app.screen is driven.main
        assert not fake.called("deploy")


async def test_an_error_while_listing_clusters_is_reported(console: Open, fake: FakeBackend) -> None:
    async def broken() -> list[object]:
        raise Trouble("the store is locked")

    fake.live.clusters = broken
    async with console() as driven:
        await driven.until(lambda: driven.notice == "cannot list the clusters: the store is locked")
        assert not driven.app.screen.query(Answer)


async def test_can_i_lists_the_rules_or_answers_for_one_action(console: Open, fake: FakeBackend) -> None:
    rules = (AccessRule("deployments.apps", ("get", "list")), AccessRule("pods", ("*",), ("web",)))
    fake.live.access = AccessRules(rules, "a webhook did not answer")
    fake.live.kind_list = [POD]
    fake.live.answers = {(ALPHA, Right("delete", "pods", namespace="shop")): "you may not delete pods"}
    async with console() as driven:
        await driven.select("lab", "alpha")
        await run_command(driven, "can-i shop")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        await driven.until(lambda: "everything (only web)" in text_of(driven.app.screen.query_one("#text", LineView)))
        rules_text = text_of(driven.app.screen.query_one("#text", LineView))
        assert "More may be allowed: a webhook did not answer" in rules_text
        assert "deployments.apps  get list" in rules_text
        await driven.press("escape")
        await run_command(driven, "can-i shop delete pods")
        await driven.until(lambda: driven.notice == "you may not delete pods")
        await run_command(driven, "can-i shop get po")
        await driven.until(lambda: driven.notice == "yes, you may get po in shop")
