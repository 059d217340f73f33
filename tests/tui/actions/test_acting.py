"""Actions on environments: confirmation, refusal, palette, help and leaving the console."""

from __future__ import annotations

from dataclasses import replace

import pytest
from textual.events import Key

from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import Driven, dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import alpha, lab, web
from tui.dialogs.answer import Answer
from tui.main.help_screen import HelpScreen
from tui.main.main_screen import MainScreen
from tui.main.quit_screen import QuitScreen
from tui.objects.pulse_screen import PulseScreen
from tui.runs.journal_screen import JournalScreen
from tui.widgets.line_view import LineView
from tui.widgets.prompt_line import PromptLine

SIZES = [(80, 24), (160, 45)]
ALPHA = ("lab", "alpha")
WEB = ("lab", "alpha", "web")


@pytest.mark.parametrize("size", SIZES)
async def test_deploy_confirms_then_deploys_and_shows_the_report(
    console: Open, fake: FakeBackend, size: tuple[int, int]
) -> None:
    async with console(size) as driven:
        await driven.press("D")
        words = await dialog(driven)
        assert "gondolier deploy lab" in words
        assert "▸ y Deploy" in words
        await driven.press("enter")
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
        (("lab", "alpha", "workers", "kube-3"), "-", "alpha", "scale-workers-down"),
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
        words = await dialog(driven)
        assert "▸ n Cancel" in words
        assert "destroys" in words
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not fake.called("act")


async def test_arrow_keys_move_between_the_answers(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*ALPHA)
        await driven.press("-")
        await dialog(driven)
        await driven.press("right", "enter")
        await driven.until(lambda: bool(fake.called("act")))


async def test_the_key_of_a_refused_action_reports_the_reason(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab(workers=5)
    async with console() as driven:
        await driven.select(*ALPHA)
        assert "(+) Add a worker" in driven.keys
        await driven.press("+")
        await driven.until(lambda: "maximum of 5 reached – raise `workers.max`" in driven.notice)
        assert isinstance(driven.app.screen, MainScreen)
        await driven.press("escape")
        await driven.until(lambda: driven.notice == "")


async def test_scaling_is_refused_during_a_run(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.select(*WEB)
        await driven.press("+")
        await driven.until(lambda: "environment lab is deploying: wait or cancel" in driven.notice)
        await driven.press("D")
        await driven.until(lambda: driven.notice.startswith("Deploy:"))


async def test_a_key_of_another_line_reports_where_it_is_available(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select("lab", "alpha", "control-plane")
        await driven.press("+")
        await driven.until(
            lambda: (
                "select a cluster, its workers, one of its pools, its gateways, a pod or an object with replicas"
                in driven.notice
            )
        )
        await driven.press("l")
        await driven.until(lambda: "l is not available here: select a pod" in driven.notice)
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
    fake.failures["deploy"] = ValueError("boom")  # type: ignore[assignment]
    async with console() as driven:
        await driven.press("D")
        await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: "unexpected ValueError: boom" in driven.notice)


async def test_cancel_stops_the_run_after_confirmation(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.press("K")
        assert "▸ n Keep running" in await dialog(driven)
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
        await driven.until(lambda: "no run in progress: environment lab is ready" in driven.notice)


async def test_the_palette_offers_actions_without_a_key(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*WEB)
        await driven.press("ctrl+p")
        await driven.press(*"recreate")
        screen = driven.app.screen
        await driven.until(lambda: bool(screen.query_one("CommandList").option_count))  # type: ignore[attr-defined]
        await driven.press("enter")
        assert "gondolier action lab/web recreate-pod" in await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: fake.called("act") == [("act", "lab", "web", "recreate-pod")])


async def test_the_palette_finds_an_action_by_id_and_command(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.select(*WEB)
        await driven.press("ctrl+p", *"scale pod")
        screen = driven.app.screen
        await driven.until(lambda: bool(screen.query_one("CommandList").option_count))  # type: ignore[attr-defined]
        await driven.press("enter")
        assert "gondolier action lab/web scale-pod-up" in await dialog(driven)


async def test_the_palette_offers_commands_and_asks_for_arguments(console: Open) -> None:
    async with console() as driven:
        await driven.press("ctrl+p", *"the health of")
        screen = driven.app.screen
        await driven.until(lambda: bool(screen.query_one("CommandList").option_count))  # type: ignore[attr-defined]
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, PulseScreen))
        await driven.press("escape", "ctrl+p", *"select a cluster")
        screen = driven.app.screen
        await driven.until(lambda: bool(screen.query_one("CommandList").option_count))  # type: ignore[attr-defined]
        await driven.press("enter")
        await driven.until(lambda: bool(driven.main.query(PromptLine)))
        assert driven.main.query_one(PromptLine).value == "ctx "


async def test_the_palette_lists_the_keys_of_other_pages(console: Open) -> None:
    async with console() as driven:
        await driven.press("question_mark")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        await driven.press("ctrl+p", *"back")
        screen = driven.app.screen
        await driven.until(lambda: screen.query_one("CommandList").option_count == 1)  # type: ignore[attr-defined]
        await driven.press("enter")
        await driven.until(lambda: driven.app.screen is driven.main)


# Help and leaving


async def test_help_lists_the_actions_of_the_line_and_all_bindings(console: Open) -> None:
    async with console() as driven:
        await driven.select(*ALPHA)
        await driven.press("question_mark")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        words = text_of(driven.app.screen.query_one(LineView))
        for wanted in ("On alpha, cluster", "Add a worker", "(K)", "no run in progress", "Filter the tree", "Quit"):
            assert wanted in words
            assert "tree.filter" in words
        await driven.press("escape")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))


async def test_help_describes_the_focused_widget_on_every_screen(console: Open) -> None:
    async with console() as driven:
        await driven.press("J", "question_mark")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        words = text_of(driven.app.screen.query_one(LineView))
        assert words.startswith("Here")
        assert "table.sort-next" in words
        assert "journal.save" in words


@pytest.mark.parametrize("key", ["q", "ctrl+q"])
async def test_quit_leaves_immediately_without_runs(console: Open, key: str) -> None:
    async with console() as driven:
        await driven.press(key)
        await driven.until(lambda: driven.app._exit)


async def leaving(driven: Driven) -> str:
    """Wait for the question about running environments and return its text."""
    await driven.until(lambda: isinstance(driven.app.screen, QuitScreen))
    screen = driven.app.screen
    await driven.until(lambda: isinstance(screen.focused, Answer))
    return "\n".join(text_of(view) for view in screen.query(LineView))


async def test_quit_during_a_run_asks_whether_to_continue_it(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.press("q")
        words = await leaving(driven)
        assert "A run is in progress in lab" in words
        assert "▸ y Leave, and continue the run in the background" in words
        await driven.press("n")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not driven.app._exit
        await driven.press("q")
        await leaving(driven)
        await driven.press("enter")
        await driven.until(lambda: driven.app._exit)
        assert not fake.called("cancel")


async def test_quit_can_cancel_the_run_and_stays_if_that_is_refused(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    fake.failures["cancel"] = Refusal("nothing runs in environment lab")
    async with console() as driven:
        await driven.press("q")
        await leaving(driven)
        await driven.press("s")
        await driven.until(lambda: driven.notice == "nothing runs in environment lab")
        assert not driven.app._exit
        fake.failures.clear()
        await driven.press("q")
        await leaving(driven)
        await driven.press("down", "enter")
        await driven.until(lambda: driven.app._exit)
        assert fake.called("cancel")[-1] == ("cancel", "lab")


async def test_quit_asks_about_a_run_that_is_not_on_the_board_yet(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.statuses["lab"] = lab("deploying")
        await driven.press("q")
        await leaving(driven)
        assert not driven.app._exit


async def test_letters_typed_before_the_prompt_opens_go_to_the_prompt(console: Open) -> None:
    async with console() as driven:
        for character in ":journal":
            key = {":": "colon"}.get(character, character)
            driven.app.post_message(Key(key, character))
        driven.app.post_message(Key("enter", "\r"))
        await driven.until(lambda: isinstance(driven.app.screen, JournalScreen))
        assert driven.notice == ""
