"""The namespace sticks: for each context, over restarts, and with digits for favourites."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from core.api.live.contexts import ContextStatus
from tests.tui.conftest import DETAILS, PROD, TEST, Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live_data import listing, live_row
from tests.tui.main.commands import command, shows
from tests.tui.objects.tables import last_query, objects_tab
from tui.state.contexts import ContextStatuses
from tui.state.namespaces import Namespaces

pytestmark = pytest.mark.usefixtures("kubeconfig")

STORED = (
    '{"cluster": "@prod", "origin": "", "default": "", "current": ["payments"], '
    '"favourites": ["default", "payments"], "recent": ["payments"]}\n'
)
"""The file as 0.3.0 writes it."""


def store(home: Path, text: str) -> None:
    (home / "console").mkdir()
    (home / "console/namespaces").write_text(text)


@pytest.mark.parametrize("choice", ["ns payments", "pods payments", "events -n payments"])
async def test_the_next_table_has_the_chosen_namespace(console: Open, home: Path, choice: str) -> None:
    async with console() as driven:
        await command(driven, choice)
        await command(driven, "deployments")
        await shows(driven, "deployments", "payments")
        await driven.until((home / "console/namespaces").exists)
        assert (home / "console/namespaces").read_text() == STORED
        await command(driven, "pods all")
        await command(driven, "deployments")
        await shows(driven, "deployments")


async def test_enter_on_a_namespace_sticks_and_escape_does_not_undo_it(console: Open, fake: FakeBackend) -> None:
    row = live_row("Namespace", {"metadata": {"name": "payments"}, "status": {"phase": "Active"}}, PROD)
    fake.live.listings["namespaces"] = listing("Namespace", [row])
    async with console() as driven:
        await command(driven, "ns")
        await driven.press("enter")
        await shows(driven, "pods", "payments")
        await driven.press("escape")
        await shows(driven, "namespaces", "payments")
        assert "payments" not in driven.content.splitlines()[0]
        await driven.press("escape")
        await shows(driven, "pods", "payments")
        await command(driven, "deployments")
        await shows(driven, "deployments", "payments")


async def test_a_line_of_the_tree_counts_while_it_is_selected_and_enter_keeps_it(console: Open) -> None:
    async with console() as driven:
        await driven.until(lambda: "payments" in driven.tree)
        await driven.select("@prod", "payments")
        await command(driven, "deployments")
        await shows(driven, "deployments", "payments")
        await driven.select("@prod")
        await shows(driven, "pods")
        await driven.press("tab")
        await driven.select("@prod", "default")
        await driven.press("enter")
        await driven.select("@prod")
        await command(driven, "events")
        await shows(driven, "events", "default")


@pytest.mark.parametrize(
    ("arguments", "table"), [("", ("pods", "payments")), ("dp", ("dp", "payments")), ("-A", ("pods",))]
)
async def test_the_console_starts_in_the_namespace_of_its_last_session(
    console: Open, fake: FakeBackend, home: Path, arguments: str, table: tuple[str, ...]
) -> None:
    store(home, f"not JSON\n[]\n{STORED.replace('[', '[1, ')}{STORED}")
    async with console(arguments=arguments) as driven:
        await shows(driven, *table)
        assert {call[1].namespaces for call in fake.live.called("listing")} == {table[1:]}
        await command(driven, "ctx test")
        await driven.until(lambda: last_query(fake).clusters == (TEST,))
        await shows(driven, "pods")


async def test_a_namespace_that_was_deleted_since_is_left(console: Open, fake: FakeBackend, home: Path) -> None:
    store(home, STORED)
    fake.contexts.known["@prod"] = replace(DETAILS, namespaces=("default",))
    async with console() as driven:
        await driven.until(lambda: driven.notice == "namespace payments no longer exists in @prod")
        await shows(driven, "pods")
        assert driven.main.shared.namespaces.favourites(PROD) == ("default",)


async def test_a_typing_error_is_named_and_not_kept(console: Open, home: Path) -> None:
    store(home, STORED)
    async with console() as driven:
        await command(driven, "ns paymnets")
        await driven.until(lambda: driven.notice == "namespace paymnets does not exist; available: default, payments")
    assert (home / "console/namespaces").read_text() == STORED


async def test_a_choice_that_cannot_be_saved_counts_for_the_session(console: Open, home: Path) -> None:
    (home / "console/namespaces").mkdir(parents=True)
    async with console() as driven:
        await command(driven, "ns payments")
        await driven.until(lambda: "the namespace is kept only for now" in driven.notice)
        await command(driven, "deployments")
        await shows(driven, "deployments", "payments")


@pytest.mark.parametrize(("settings", "prefix"), [("", ("0",)), ('keymap = "k9s"', ())])
async def test_digits_choose_favourites(console: Open, home: Path, settings: str, prefix: tuple[str, ...]) -> None:
    store(home, STORED)
    async with console(settings=settings) as driven:
        await driven.until(lambda: "web-" in driven.content)
        for digit, namespaces in (("1", ["default"]), ("0", []), ("2", ["payments"])):
            await driven.press(*prefix, digit)
            await shows(driven, "pods", *namespaces)
        assert objects_tab(driven).lines.has_focus


async def test_a_bookmark_without_a_namespace_still_has_all(console: Open, home: Path) -> None:
    store(home, STORED)
    (home / "console/bookmarks").write_text("deployments @@prod\n")
    async with console() as driven:
        await driven.until(lambda: "web-" in driven.content)
        await driven.press("b", "enter")
        await shows(driven, "deployments")


def memory(namespace: str = "", origin: str = "") -> Namespaces:
    statuses = ContextStatuses()
    statuses.reload([ContextStatus("prod", PROD, namespace=namespace, origin=origin), ContextStatus("test", TEST)])
    return Namespaces(statuses)


def test_a_new_namespace_in_the_kubeconfig_wins_and_another_server_has_its_own() -> None:
    memory("shop").save(PROD, ("payments",))
    assert memory("shop").current(PROD) == ("payments",)
    assert memory("billing").current(PROD) == ("billing",)
    assert memory("shop", "another server").current(PROD) == ("shop",)


def test_two_consoles_keep_each_other_s_contexts() -> None:
    first, second = memory(), memory()
    assert first.current(PROD) == second.current(TEST) == ()
    first.save(PROD, ("a",))
    second.save(TEST, ("b",))
    assert (memory().current(PROD), memory().current(TEST)) == (("a",), ("b",))


def test_favourites_keep_their_digits_and_the_least_used_one_makes_room() -> None:
    for name in (*"abcdefgh", "default", "a", "i"):
        memory().save(PROD, (name,))
    assert memory().favourites(PROD) == ("default", "a", "i", *"cdefgh")
