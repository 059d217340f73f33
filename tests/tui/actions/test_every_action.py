"""Every action: offered for its subjects, with the right dialog, backend call and refusal.

The table of cases is in `cases.py`; these tests fail for an action without one.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby
from pathlib import Path

import pytest

from core.actions import Action, Subject
from core.actions.registry import always
from core.api.live.changes import ChangesQuery
from core.api.logs import LogQuery
from core.api.objects import ClusterRef, Target
from core.api.tables import TableQuery
from tests.tui.actions.cases import CASES, Call, Case
from tests.tui.actions.helpers import ETCD, fake_editor
from tests.tui.actions.places import PLACES, Change, Place, add_all_subjects
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.objects.tables import objects_tab
from tests.tui.snapshots import screen_text
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.page import Page
from tui.dialogs.palette import find_entries
from tui.main.help_screen import HelpScreen
from tui.main.main_screen import MainScreen
from tui.main.palette import palette_entries
from tui.state.console_actions import ALL_ACTIONS, find_offer
from tui.widgets.line_view import LineView

WIDE = (600, 24)
"""Wide enough for the key line to show every key."""

ACTIONS = {action.id: action for action in ALL_ACTIONS}


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    """The lab with all subjects of actions."""
    add_all_subjects(fake)
    fake.live.texts["yaml"] = "replicas: 2\n"
    fake.live.views["etcd"] = ETCD
    return fake


async def go_to(driven: Driven, place: Place) -> None:
    """Select a line of the tree, or focus a table and select a row."""
    await driven.select(*place.line)
    if not place.resource:
        return
    await driven.main.prompt.commands.run(place.resource)
    await driven.until(lambda: driven.main.pane.tab == "objects" and bool(objects_tab(driven).lines.table.total))
    lines = objects_tab(driven).lines
    await driven.until(lambda: lines.has_focus)
    if place.several:
        await driven.press("home", "space", "space")
        await driven.until(lambda: len(lines.chosen) == 2)
        return
    lines.select(place.key)
    await driven.until(lambda: lines.selected is not None and lines.selected.key == place.key)
    await driven.pilot.pause()


async def invoke(driven: Driven, action: Action) -> None:
    """Press the key of an action, or choose it in the palette if it has none."""
    if action.key is not None:
        await driven.press(action.key)
        return
    await driven.press("ctrl+p", *action.title.lower())
    await driven.press("enter")


def plain(part: object) -> object:
    """An argument of a call in the notation of the case table."""
    match part:
        case Target() | ClusterRef() | Path():
            return str(part)
        case TableQuery():
            return part.resource
        case LogQuery():
            named = (*part.clusters, *part.targets, part.labels, "previous" if part.previous else "")
            return tuple(str(element) for element in named if element)
        case ChangesQuery():
            return str(part.target)
        case tuple():
            return tuple(plain(element) for element in part)
    return part


def backend_calls(fake: FakeBackend) -> list[Call]:
    """All calls of the backend so far."""
    subjects = (fake.releases, fake.changes, fake.debugging, fake.comparison, fake.incidents)
    parts = (fake, fake.documents, fake.runs, fake.live, *subjects)
    return [tuple(plain(value) for value in call) for part in parts for call in part.calls]


def count(fake: FakeBackend, case: Case) -> int:
    """The number of backend calls that match the case."""
    return backend_calls(fake).count(case.reaches)


def hint(action: Action) -> str:
    """The text of an action's key in the key line."""
    key = "del" if action.key == "delete" else action.key
    return f" {key} {action.title.partition(':')[0]}"


def is_refusable(action: Action) -> bool:
    """Whether the action can be refused at all."""
    one_at_a_time = "object" in action.subjects or not action.kinds
    live = one_at_a_time and "environment" not in action.subjects and not action.bulk
    return action.danger != "none" or action.guard is not always or bool(action.needs) or live


def test_every_action_has_a_case_and_every_subject_has_a_place() -> None:
    assert [case.action for case in CASES] == list(ACTIONS)
    assert {subject for action in ALL_ACTIONS for subject in action.subjects} == set(PLACES)
    assert [case.action for case in CASES if (case.refused is not None) != is_refusable(ACTIONS[case.action])] == [
        "inside"
    ]


async def test_every_action_is_offered_on_each_of_its_subjects(console: Open) -> None:
    async with console(WIDE) as driven:
        for subject, place in PLACES.items():
            await go_to(driven, place)
            assert missing_actions(driven, subject) == [], place


async def test_ssh_to_a_docker_host_uses_its_machine(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await go_to(driven, PLACES["host"])
        await driven.press("s")
        await driven.until(lambda: ("ssh", "lab", "docker-1") in backend_calls(fake))
    nowhere = [replace(component, nodes=()) for component in fake.statuses["lab"].components]
    fake.statuses["lab"] = replace(fake.statuses["lab"], components=tuple(nowhere))
    async with console() as driven:
        await go_to(driven, PLACES["host"])
        await driven.press("s")
        await driven.until(lambda: "docker has no known machine: deploy it first" in driven.notice)


def missing_actions(driven: Driven, subject: Subject) -> list[str]:
    """The actions for this subject that are not offered on the selection."""
    offers = driven.main.actions.offers
    return [action.id for action in ALL_ACTIONS if subject in action.subjects and find_offer(offers, action.id) is None]


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.action)
async def test_an_action_opens_its_dialog_and_calls_the_backend(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, case: Case
) -> None:
    fake_editor(monkeypatch, "replicas: 3\n")
    case.before(fake)
    action = ACTIONS[case.action]
    async with console() as driven:
        await go_to(driven, case.place)
        offer = find_offer(driven.main.actions.offers, case.action)
        assert offer is not None
        assert offer.refusal is None
        before = count(fake, case)
        await invoke(driven, action)
        await driven.until(lambda: type(driven.app.screen) is case.opens)
        if case.opens in (AskScreen, ConfirmScreen):
            await driven.until(lambda: driven.app.screen.focused is not None)
            assert count(fake, case) == before, "nothing is done before it is answered"
        await driven.press(*case.answer)
        await driven.until(lambda: count(fake, case) > before)
        if isinstance(driven.app.screen, Page):
            await driven.until(lambda: names_the_environment(driven))


def names_the_environment(driven: Driven) -> bool:
    """Whether the top of the screen says where the user is."""
    return bool(re.search(r"\blab\b", " ".join(screen_text(driven.app).splitlines()[:3])))


def _group(case: Case) -> tuple[str, str]:
    assert case.refused is not None
    return str(case.refused.place), case.refused.before.__name__


_REFUSED = sorted((case for case in CASES if case.refused is not None), key=_group)
_GROUPS = [list(cases) for _, cases in groupby(_REFUSED, _group)]
"""Refused cases with the same place and change, grouped to share a console."""


@pytest.mark.parametrize("cases", _GROUPS, ids=lambda cases: "+".join(case.action for case in cases))
async def test_a_refused_action_is_left_out_of_the_keys_and_shows_the_reason(
    console: Open, fake: FakeBackend, cases: Sequence[Case]
) -> None:
    first = cases[0].refused
    assert first is not None
    before: Change = first.before
    before(fake)
    async with console(WIDE) as driven:
        await go_to(driven, first.place)
        for case in cases:
            assert case.refused is not None
            calls_before = count(fake, case)
            await assert_refused(driven, ACTIONS[case.action], case.refused.reason)
            assert count(fake, case) == calls_before


async def assert_refused(driven: Driven, action: Action, expected_reason: str) -> None:
    """The key is not listed and reports the reason; without a key, the action is in the help but not in the palette."""
    if action.key is None:
        hits = find_entries(list(palette_entries(driven.main)), "")
        assert hits
        assert action.id not in [hit.id for hit in hits if hit.target]
        await driven.press("question_mark")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        help_text = " ".join(text_of(driven.app.screen.query_one(LineView)).split())
        _, separator, reason = help_text.partition(f"(ctrl+p) {action.title}: ")
        assert separator
        assert expected_reason in reason.partition(" (ctrl+p) ")[0]
        await driven.press("escape")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        return
    await driven.until(lambda: hint(action) not in driven.keys)
    await driven.press(action.key)
    await driven.until(lambda: driven.notice.startswith(f"{action.title}: ") and expected_reason in driven.notice)
    assert isinstance(driven.app.screen, MainScreen)
