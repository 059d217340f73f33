"""Actions on environments: their confirmations and refusals."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import dialog
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import alpha, lab, web
from tui.main.main_screen import MainScreen

SIZES = [(80, 24), (160, 45)]
ALPHA = ("lab", "alpha")
WEB = ("lab", "alpha", "web")


@pytest.mark.parametrize("size", SIZES)
async def test_deploy_confirms_then_deploys_and_shows_the_report(
    console: Open, fake: FakeBackend, size: tuple[int, int]
) -> None:
    async with console(size) as driven:
        await driven.press("D")
        text = await dialog(driven)
        assert "gondolier deploy lab" in text
        assert "Creates   1 machine (kube-5)" in text
        assert not fake.called("deploy")
        await driven.press("y")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "lab")])
        await driven.until(lambda: "81 % of the leader" in driven.content)
        assert "Deployment 7" in driven.content
        assert driven.main.pane.region


@pytest.mark.parametrize("key", ["n", "escape"])
async def test_a_declined_confirmation_changes_nothing(console: Open, fake: FakeBackend, key: str) -> None:
    async with console() as driven:
        await driven.press("D")
        await dialog(driven)
        await driven.press(key)
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not fake.called("deploy")


@pytest.mark.parametrize(
    ("line", "key", "component", "action"),
    [
        (ALPHA, "+", "alpha", "scale-workers-up"),
        (ALPHA, "-", "alpha", "scale-workers-down"),
        (("lab", "alpha", "workers"), "+", "alpha", "scale-workers-up"),
        (("lab", "alpha", "workers", "kube-3"), "-", "alpha/kube-3", "remove-node"),
        (("lab", "alpha", "gateways"), "+", "alpha", "scale-gateways-up"),
        (WEB, "+", "web", "scale-pod-up"),
        (WEB, "-", "web", "scale-pod-down"),
        ((*WEB, "web-6c9f7d4b5-x2kqp"), "+", "web", "scale-pod-up"),
    ],
)
async def test_plus_and_minus_scale_the_selection(
    console: Open, line: tuple[str, ...], key: str, component: str, action: str
) -> None:
    async with console() as driven:
        await driven.select(*line)
        await driven.press(key)
        assert f"gondolier action lab/{component} {action}" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: driven.fake.called("act") == [("act", "lab", component, action)])
        await driven.until(lambda: driven.main.pane.tab == "deployment")


@pytest.mark.parametrize(
    ("line", "key", "counts"),
    [
        (WEB, "-", "replicas: 2 declared, 3 running now, then 1"),
        (WEB, "+", "replicas: 2 declared, 3 running now, then 3"),
        (ALPHA, "-", "workers: 3 now, then 2"),
        ((*ALPHA, "gateways"), "+", "gateways: 1 now, then 2"),
    ],
)
async def test_the_confirmation_shows_old_and_new_count(
    console: Open, fake: FakeBackend, line: tuple[str, ...], key: str, counts: str
) -> None:
    third = replace(web().instances[0], name="web-6c9f7d4b5-third")
    scaled = replace(web(), instances=(*web().instances, third))
    fake.statuses["lab"] = replace(lab(), components=(alpha(), scaled))
    async with console() as driven:
        await driven.select(*line)
        await driven.press(key)
        assert counts in await dialog(driven)


async def test_destructive_actions_focus_cancel(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*ALPHA)
        await driven.press("-")
        text = await dialog(driven)
        assert "▸ n Cancel" in text
        assert "workers: 3 now, then 2" in text
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not fake.called("act")


async def test_arrow_keys_move_between_the_answers(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*ALPHA)
        await driven.press("-")
        await dialog(driven)
        await driven.press("right")
        assert "▸ y " in await dialog(driven)
        await driven.press("left")
        assert "▸ n " in await dialog(driven)
        await driven.press("right", "enter")
        await driven.until(lambda: bool(fake.called("act")))


async def test_the_key_of_a_refused_action_reports_the_reason(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab(workers=5)
    async with console((160, 45)) as driven:
        await driven.select(*ALPHA)
        assert "Add a worker" not in driven.keys
        await driven.press("+")
        await driven.until(lambda: "maximum of 5 reached – raise `workers.max`" in driven.notice)
        assert isinstance(driven.app.screen, MainScreen)
        await driven.press("escape")
        await driven.until(lambda: driven.notice == "")


async def test_scaling_and_deploying_are_refused_during_a_run(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.select(*WEB)
        await driven.press("+")
        await driven.until(lambda: "environment lab is deploying: wait or cancel" in driven.notice)
        await driven.press("D")
        await driven.until(lambda: driven.notice.startswith("Deploy:"))
        assert driven.app.screen is driven.main
        assert (fake.called("act"), fake.called("deploy")) == ([], [])


async def test_a_key_of_another_line_reports_where_it_is_available(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "control-plane")
        await driven.press("+")
        await driven.until(
            lambda: (
                "select a cluster, its workers, one of its pools, its gateways, "
                "a declared workload, a Docker host, an application on a Docker host or an object with replicas"
                in driven.notice
            )
        )
        await driven.press("l")
        await driven.until(lambda: "l is not available here: select a declared workload" in driven.notice)
        assert not fake.called("act")


async def test_a_refusal_by_the_core_is_shown_completely(console: Open, fake: FakeBackend) -> None:
    fake.failures["act"] = Refusal("etcd would lose its quorum", where="alpha", fix="repair kube-3 first")
    async with console() as driven:
        await driven.select(*ALPHA)
        await driven.press("+")
        await dialog(driven)
        await driven.press("y")
        await driven.until(
            lambda: driven.notice == "Add a worker: alpha: etcd would lose its quorum – repair kube-3 first"
        )


async def test_an_unexpected_error_is_shown_and_the_console_continues(console: Open, fake: FakeBackend) -> None:
    fake.failures["deploy"] = ValueError("boom")
    async with console() as driven:
        await driven.press("D")
        await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: "unexpected ValueError: boom" in driven.notice)
        await driven.press("home", "down")
        assert driven.is_selected(ALPHA)


async def test_cancel_stops_the_run_after_confirmation(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.press("K")
        assert "▸ n Keep running" in await dialog(driven)
        assert not fake.called("cancel")
        await driven.press("y")
        await driven.until(lambda: fake.called("cancel") == [("cancel", "lab")])


async def test_the_same_key_pauses_and_resumes_a_run(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.press("H")
        await driven.until(lambda: fake.called("pause") == [("pause", "lab")])
    fake.statuses["lab"] = replace(lab("deploying"), paused=True)
    async with console() as driven:
        await driven.press("H")
        await driven.until(lambda: fake.called("resume") == [("resume", "lab")])


async def test_cancel_without_a_run_is_refused(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("K")
        await driven.until(lambda: "no run in progress in lab" in driven.notice)
        assert driven.app.screen is driven.main
        assert not fake.called("cancel")
