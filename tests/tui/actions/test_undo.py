"""Undo from the notice and from the journal, and applied files: each shows its differences first."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from core.api.live.writing import ObjectChange, Undoable, WritePreview
from core.api.objects import ClusterRef, Target
from core.api.operations import Finished, JournalEntry
from core.kube.tables.kinds import DEPLOYMENT
from tests.tui.actions.helpers import fake_editor, open_deployments
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.screens import run_command
from tui.compare.preview_screen import PreviewScreen
from tui.dialogs.ask import AskScreen
from tui.runs.journal_screen import JournalScreen
from tui.runs.journal_table import journal_rows
from tui.state.operations import Operation
from tui.widgets.line_view import LineView

pytestmark = pytest.mark.usefixtures("live_objects")

WEB = Target(ClusterRef("lab", "alpha"), DEPLOYMENT, "web", "default")
SCALED = Undoable("1", NOON, "scale", "lab", "alpha", str(WEB), 7, is_own=True)
ENTRY = JournalEntry(7, NOON, NOON, "ada", "scale", "lab", "alpha", str(WEB), "succeeded", "", "", "")
BACK = WritePreview((ObjectChange(WEB, "change", "spec:\n  replicas: 3\n", "spec:\n  replicas: 2\n", ("a loss",)),))
SETTINGS = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n"


async def page(driven: Driven, kind: type = PreviewScreen, text: str = "") -> str:
    def shown() -> str:
        return "\n".join(map(text_of, driven.app.screen.query(LineView)))

    await driven.until(lambda: isinstance(driven.app.screen, kind) and bool(shown().strip()) and text in shown())
    return shown()


async def test_the_notice_offers_an_undo_that_shows_its_differences(console: Open, fake: FakeBackend) -> None:
    fake.live.told = [Finished("2 → 3 replicas", 1, 0, "1")]
    others = replace(SCALED, id="2", is_own=False), replace(SCALED, id="3", action="revert")
    fake.undo.kept, fake.undo.shown = [*others, SCALED], BACK
    async with console() as driven:
        await open_deployments(driven)
        await driven.press("plus")
        await driven.until(lambda: "u undoes it" in driven.notice)
        await driven.press("ctrl+u")
        shown = await page(driven, text="a loss")
        assert "-   replicas: 3" in shown
        assert "+   replicas: 2" in shown
        await driven.press("enter", "escape", "ctrl+u")
        await page(driven)
        assert not fake.undo.kept[-1].is_undone
        await driven.press("y")
        await driven.until(lambda: driven.notice == "undone: scale of Deployment default/web")
        assert [kept.is_undone for kept in fake.undo.kept] == [False, False, True]
        await driven.press("ctrl+u")
        await driven.until(lambda: "nothing to undo" in driven.notice)


async def test_an_undo_waits_for_the_action_just_before_it(console: Open, fake: FakeBackend) -> None:
    fake.undo.shown, operation = BACK, Operation("Add a replica", NOON)
    async with console() as driven:
        driven.main.operations.all.append(operation)
        await driven.press("ctrl+u")
        fake.undo.kept, operation.ended = [SCALED], NOON
        await page(driven, text="replicas")


async def test_a_refused_undo_shows_why_and_takes_no_yes(console: Open, fake: FakeBackend) -> None:
    fake.undo.kept, fake.undo.shown = [SCALED], replace(BACK, refusal="web has been changed since")
    async with console() as driven:
        await driven.press("ctrl+u")
        await page(driven, text="web has been changed since")
        await driven.press("y")
        assert isinstance(driven.app.screen, PreviewScreen)
        assert not fake.undo.kept[0].is_undone


async def test_the_journal_undoes_after_what_a_guardrail_asks_for(console: Open, fake: FakeBackend) -> None:
    fake.live.entries, fake.undo.kept, fake.undo.shown = [ENTRY], [replace(SCALED, is_own=False)], BACK
    fake.undo.to_type = "web"
    async with console() as driven:
        await driven.press("J")
        await page(driven, JournalScreen, "possible")
        await driven.press("u")
        await page(driven)
        await driven.press("y")
        await driven.until(lambda: isinstance(driven.app.screen, AskScreen))
        await driven.press(*"web", "enter")
        await page(driven, JournalScreen, "undone")


def test_an_action_through_a_server_has_a_row_of_its_own() -> None:
    remote = replace(SCALED, environment="shop", entry=0)
    rows = journal_rows([ENTRY, replace(ENTRY, environment="shop", started=1)], [SCALED, remote], "")
    assert [row.kept for row in rows] == [SCALED, None, remote]
    assert len({row.key for row in rows}) == 3
    assert journal_rows([], [remote], "nonsense") == []


async def test_a_folder_is_applied_after_its_differences(console: Open, fake: FakeBackend, tmp_path: Path) -> None:
    (folder := tmp_path / "my files").mkdir()
    (folder / "a.yaml").write_text(SETTINGS)
    (folder / "b.yaml").write_text("kind: Pod\n")
    fake.apply.shown = BACK
    async with console() as driven:
        await open_deployments(driven)
        driven.main.prompt.run(f"apply {folder}")
        await driven.until(lambda: "b.yaml:1: apiVersion: found nothing" in driven.notice)
        (folder / "b.yaml").unlink()
        driven.main.prompt.run(f"dir {folder}")
        await page(driven, text="replicas")
        assert not fake.apply.applied
        await driven.press("y")
        await driven.until(lambda: "u undoes it" in driven.notice)
        (applied,) = fake.apply.applied
        assert (applied.cluster, applied.namespace, len(applied.objects)) == (WEB.cluster, "default", 1)


async def test_nothing_typed_for_a_new_object_is_lost(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened = fake_editor(monkeypatch, "kind: ConfigMap\n", SETTINGS, f"{SETTINGS}data: {{}}\n")
    fake.apply.shown = BACK
    async with console() as driven:
        await open_deployments(driven)
        await run_command(driven, "create deploy")
        await page(driven)
        await driven.press("escape")
        await driven.until(lambda: len(opened) == 3)
        await page(driven)
        await driven.press("y")
        await driven.until(lambda: bool(fake.apply.applied))
        assert "kind: Deployment" in opened[0]
        assert "apiVersion: found nothing" in opened[1]
        assert opened[2].endswith(SETTINGS)


async def test_a_warning_about_many_objects_stands_once(console: Open, fake: FakeBackend) -> None:
    changes = tuple(replace(BACK.changes[0], target=replace(WEB, name=name)) for name in ("web", "shop"))
    fake.undo.kept, fake.undo.shown = [SCALED], WritePreview(changes)
    async with console() as driven:
        await driven.press("ctrl+u")
        shown = await page(driven, text="Deployment default/web, Deployment default/shop: a loss")
        assert shown.count("a loss") == 1
