"""The habits of someone who comes from k9s: its keys, its commands, and a table that has the whole width."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import combinations

import pytest

from core.actions import LIVE_ACTIONS
from tests.tui.actions.helpers import performed
from tests.tui.conftest import Open
from tests.tui.driving import Driven, burst, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import landscape
from tests.tui.main.commands import command, shows
from tests.tui.objects.tables import objects_tab, row_names
from tests.tui.snapshots import screen_text
from tui.app import GondolierApp
from tui.dialogs.text import TextScreen
from tui.documents.document_screen import DocumentScreen
from tui.keymap import bindings, find_keymap_errors, with_keys
from tui.logs.logs_screen import LogScreen
from tui.main.forwards_screen import ForwardsScreen
from tui.main.main_screen import MainScreen
from tui.main.pane.tab_line import TabLine
from tui.objects.aliases_screen import AliasesScreen
from tui.objects.object_lines import ObjectLines
from tui.objects.objects_tab import ObjectsTab
from tui.state.keymaps import K9S
from tui.widgets.line_view import LineView
from tui.widgets.notice_line import NoticeLine
from tui.widgets.prompt_line import PromptLine

KEYMAP = 'keymap = "k9s"\n'


async def pods_shown(driven: Driven) -> None:
    await driven.until(lambda: "web-" in driven.content and driven.main.contexts.settled)


async def asks(driven: Driven, title: str) -> None:
    await driven.until(lambda: driven.app.screen.is_modal and title in screen_text(driven.app))


# The whole width


@pytest.mark.parametrize(
    ("size", "titles"), [((80, 24), {"READY", "STATUS"}), ((150, 40), {"STATUS", "RESTARTS", "AGE", "NODE"})]
)
async def test_with_a_kubeconfig_alone_the_tree_is_a_key_away(
    console: Open, kubeconfig: FakeBackend, size: tuple[int, int], titles: set[str]
) -> None:
    async with console(size) as driven:
        await pods_shown(driven)
        await driven.until(lambda: driven.main.pane.outer_size.width == size[0] and "tab Contexts" in driven.keys)
        assert titles <= set(screen_text(driven.app).split())
        await driven.press("tab")
        await driven.until(lambda: "payments" in screen_text(driven.app))
        await driven.press("enter")
        await driven.until(lambda: driven.main.pane.outer_size.width == size[0])


async def test_z_shows_both_panes_and_so_does_an_environment(console: Open, kubeconfig: FakeBackend) -> None:
    async with console() as driven:
        await pods_shown(driven)
        await driven.press("z")
        driven.main.refresh_statuses()
        await driven.until(lambda: "payments" in screen_text(driven.app) and "STATUS" in screen_text(driven.app))
    kubeconfig.statuses = landscape().statuses
    async with console() as driven:
        await driven.until(lambda: "alpha" in screen_text(driven.app) and "STATUS" in screen_text(driven.app))


# Commands


@pytest.mark.parametrize("keys", ["l", "d", "y", "W", "J", "f6", "question_mark", "f7", "N", "l 0"])
async def test_a_command_works_on_every_screen(console: Open, kubeconfig: FakeBackend, keys: str) -> None:
    async with console() as driven:
        await pods_shown(driven)
        await driven.press(*keys.split())
        await driven.until(lambda: driven.app.screen is not driven.main)
        await burst(driven, ":deployments\rd")
        await driven.until(lambda: "Deployment default/queue" in screen_text(driven.app))
        assert [type(screen) for screen in driven.app.screen_stack] == [MainScreen, TextScreen]


async def test_a_cancelled_or_wrong_command_leaves_the_log_open(console: Open, kubeconfig: FakeBackend) -> None:
    async with console() as driven:
        await pods_shown(driven)
        await driven.press("l")
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))
        log, focused = driven.app.screen, driven.app.focused
        await driven.press("colon", *"wtf", "escape", "colon", *"pods @nowhere", "enter")
        await driven.until(lambda: "unknown cluster nowhere" in log.query_one(NoticeLine).text)
        assert (driven.app.screen, driven.app.focused) == (log, focused)
        await driven.press("slash", "a", "colon")
        assert log.query_one(PromptLine).value == "a:"


async def test_a_command_does_not_close_a_form(console: Open) -> None:
    async with console() as driven:
        await driven.select("lab")
        await driven.press("e")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
        await driven.press("colon", *"pods", "enter")
        await driven.until(lambda: "save or cancel your changes first" in screen_text(driven.app))
        assert isinstance(driven.app.screen, DocumentScreen)


async def test_the_commands_of_k9s_need_no_keymap(console: Open, kubeconfig: FakeBackend) -> None:
    async with console(settings='[aliases]\npp = "pods payments"') as driven:
        await command(driven, "-")
        await driven.until(lambda: driven.notice == "there is no earlier table")
        await command(driven, "deployments")
        for resource in ("pods", "deployments"):
            await command(driven, "-")
            await shows(driven, resource)
        await command(driven, "pf")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen))
        await command(driven, "aliases")
        await driven.until(lambda: "Kinds, aliases and commands" in screen_text(driven.app))
        await driven.press("slash", *"pp")
        await driven.until(lambda: "your alias for :pods payments" in screen_text(driven.app))
        await driven.press("backspace", "backspace", *"Node in", "enter", "enter")
        await shows(driven, "nodes")


async def test_read_only_switches_the_context_of_the_table(console: Open, kubeconfig: FakeBackend) -> None:
    async with console() as driven:
        await command(driven, "pods @test")
        await command(driven, "read-only")
        await driven.until(lambda: kubeconfig.live.read_only_list == {"@test"})


# Keys


@pytest.mark.parametrize(
    ("kind", "key", "title"),
    [
        ("pods", "ctrl+d", "Delete"),
        ("deployments", "s", "Scale"),
        ("deployments", "r", "Rolling restart"),
        ("nodes", "r", "Drain"),
        ("nodes", "c", "Cordon"),
        ("nodes /kube-3", "u", "Uncordon"),
    ],
)
async def test_the_keymap_gives_actions_their_keys(
    console: Open, kubeconfig: FakeBackend, kind: str, key: str, title: str
) -> None:
    async with console(settings=KEYMAP) as driven:
        await command(driven, kind)
        await driven.press(key)
        await asks(driven, title)
        assert performed(kubeconfig) == []


async def test_kill_deletes_with_a_grace_period_of_one_second(console: Open, kubeconfig: FakeBackend) -> None:
    async with console(settings=KEYMAP) as driven:
        await pods_shown(driven)
        await driven.press("ctrl+k")
        await asks(driven, "Delete")
        await driven.pilot.click("#yes")
        await driven.until(lambda: bool(performed(kubeconfig)))
        assert performed(kubeconfig)[0][2]["grace"] == 1


async def test_the_keymap_moves_between_tables_and_changes_nothing(console: Open, kubeconfig: FakeBackend) -> None:
    async with console(settings=KEYMAP) as driven:
        await pods_shown(driven)
        assert text_of(driven.main.query_one(TabLine)).split() == ["0", "all", "1", "default"]
        assert "ctrl+d Delete" in driven.keys
        await driven.press("ctrl+w", "ctrl+z")
        assert (objects_tab(driven).lines.table.wide, row_names(driven)) == (True, ["queue-7d9c5b-m4rtl"])
        await driven.press("ctrl+z", "N", "N")
        assert row_names(driven) == sorted(row_names(driven), reverse=True)
        await command(driven, "deployments")
        for key, resource in (
            ("minus", "pods"),
            ("right_square_bracket", "deployments"),
            ("left_square_bracket", "pods"),
        ):
            await driven.press(key)
            await shows(driven, resource)
        await driven.until(lambda: len(row_names(driven)) > 1)
        await driven.press("end", "w")
        await shows(driven, "pods", "kube-system")
        await driven.press("ctrl+r", "escape", "escape", "escape", "q")
        assert objects_tab(driven).lines.has_focus
        assert (performed(kubeconfig), kubeconfig.live.called("set_read_only")) == ([], [])
        await command(driven, "read-only")
        await driven.until(lambda: kubeconfig.live.read_only_list == {"@prod"})
        await driven.press("ctrl+a")
        await driven.until(lambda: isinstance(driven.app.screen, AliasesScreen))


async def test_help_and_logs_have_the_keys_of_the_keymap(console: Open, kubeconfig: FakeBackend) -> None:
    async with console(settings=KEYMAP) as driven:
        await pods_shown(driven)
        await driven.press("question_mark")
        rows = {
            line.split()[-1]: line.split()[0]
            for line in text_of(driven.app.screen.query_one(LineView)).splitlines()
            if line
        }
        assert (rows["table.wide"], rows["app.kill"], "app.read-only" in rows) == ("^w", "^k", False)
        await driven.press("escape", "l", "3")
        await driven.until(lambda: "since 5 m" in screen_text(driven.app))


@pytest.mark.parametrize(
    ("kind", "key", "advice"),
    [
        ("pods", "ctrl+d", "press del for “Delete”"),
        ("pods", "ctrl+k", "del deletes, and asks for the grace period"),
        ("pods", "ctrl+a", ":aliases"),
        ("pods", "ctrl+w", "press w for"),
        ("pods", "8", "0 and then a digit"),
        ("deployments", "s", "press = for “Scale”"),
        ("nodes", "r", "press X for “Drain”"),
    ],
)
async def test_without_the_keymap_a_key_of_k9s_says_what_to_press(
    console: Open, kubeconfig: FakeBackend, kind: str, key: str, advice: str
) -> None:
    async with console() as driven:
        await command(driven, kind)
        await driven.press(key)
        await driven.until(lambda: advice in driven.notice and 'keymap = "k9s"' in driven.notice)
        assert driven.app.screen is driven.main


async def test_backspace_deletes_unless_the_user_has_assigned_it(console: Open, kubeconfig: FakeBackend) -> None:
    async with console() as driven:
        await pods_shown(driven)
        await driven.press("backspace")
        await asks(driven, "Delete")
    async with console(settings='[keys]\n"app.forwards" = "backspace"\n"action.scale-pod-up" = "f9"') as driven:
        await command(driven, "deployments")
        await driven.press("plus")
        await driven.until(lambda: [call[0] for call in performed(kubeconfig)] == ["scale-up"])
        await driven.press("backspace")
        await driven.until(lambda: isinstance(driven.app.screen, ForwardsScreen))


async def test_an_unknown_keymap_is_reported(console: Open) -> None:
    async with console(settings='keymap = "vim"') as driven:
        await driven.until(lambda: driven.notice == "unknown keymap 'vim' – choose one of default, k9s")


def test_the_keymap_is_valid_and_no_key_of_a_table_hides_another() -> None:
    all_bindings = bindings()
    assert [error for error in find_keymap_errors(K9S, all_bindings) if "choose another key" not in error] == []
    owners = {owner for active in (GondolierApp, MainScreen, ObjectsTab, ObjectLines) for owner in active.__mro__}

    # The keys of tabs, and of actions on environments and their parts, are for the tree.
    live = {f"action.{action.id}" for action in LIVE_ACTIONS}
    in_table = [
        each
        for each in all_bindings
        if each.owner in owners and (each.id in live or not each.id.startswith(("action.", "pane.")))
    ]

    def shared_keys(keymap: Mapping[str, str]) -> set[frozenset[str]]:
        pairs = combinations(with_keys(in_table, keymap), 2)
        return {frozenset((a.id, b.id)) for a, b in pairs if set(a.keys) & set(b.keys) and not {a.id, b.id} <= live}

    assert shared_keys(K9S) - shared_keys({}) == {
        # These depend on the kind.
        frozenset(("action.cordon", "objects.copy")),
        frozenset(("action.uncordon", "objects.use-namespace")),
        frozenset(("action.used-by", "objects.use-namespace")),
        frozenset(("action.release-objects", "objects.use-namespace")),
        # These do the same, or are meant for the tree.
        frozenset(("app.leave", "app.quit")),
        frozenset(("app.leave", "objects.back")),
    }
