"""Editing documents in the console: form, editor, drafts, names and files."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.model.document import DocumentError, parse
from core.support.errors import Trouble
from tests.tui.actions.helpers import fake_editor
from tests.tui.conftest import Open
from tests.tui.documents.forms import about, entry, go_to, opened
from tests.tui.driving import dialog, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.documents import SAMPLE
from tests.tui.screens import form_text, run_command, wait_for_main_screen
from tests.unit.model.samples import EXAMPLE
from tui.dialogs.choose import ChooseScreen
from tui.dialogs.text import TextScreen
from tui.documents.document_form import DocumentForm, problem_of, problems_by_path
from tui.documents.document_lines import about_lines, entry_line, form_heading
from tui.documents.document_screen import DocumentScreen
from tui.widgets.glyphs import UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.notice_line import NoticeLine
from tui.widgets.text import plain


async def test_a_field_is_validated_while_typing_and_saved(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "count")
        await driven.until(lambda: "a whole number of at least 0" in about(screen))
        await driven.press("enter", "end", "backspace", "9")
        await driven.until(lambda: "found 9; allowed: at most 5, which is workers.max" in about(screen))
        assert "1 error" in text_of(screen.query_one("#form-heading", LineView))
        await driven.press("backspace", "4", "enter")
        await driven.until(lambda: "no errors" in text_of(screen.query_one("#form-heading", LineView)))
        await driven.press("S")
        await wait_for_main_screen(driven)
        _, text, base = fake.documents.called("save")[0]
        assert parse(str(text)).clusters()[0].workers.count == 4
        assert base == 1
        await driven.until(lambda: "draft saved" in driven.notice)


async def test_the_form_stays_open_if_an_invalid_document_is_refused(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "count")
        await driven.press("enter", "end", "backspace", "9", "enter", "S")
        await driven.until(lambda: "found 9" in text_of(screen.query_one("NoticeLine", LineView)))
        assert isinstance(driven.app.screen, DocumentScreen)


async def test_choices_rotate_and_cleared_fields_are_removed(console: Open) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        await driven.press("a")
        go_to(screen, "network")
        await driven.press("space", "space")
        assert "network: flannel" in screen.text
        await driven.press("left")
        assert "network: calico" in screen.text
        await driven.press("delete")
        assert "network" not in screen.text


async def test_components_are_added_and_removed(console: Open) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "components")
        await driven.press("plus")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("down", "enter")
        await driven.until(lambda: driven.app.screen is screen and len(screen.problems) > 0)
        assert screen.entry is not None
        assert screen.entry.title == "KubernetesPod"
        await driven.press("n")
        await driven.until(lambda: screen.entry is not None and screen.entry.title == "name")
        go_to(screen, "KubernetesPod")
        await driven.press("delete")
        await driven.until(lambda: not screen.problems)


async def test_leaving_with_unsaved_changes_asks_for_confirmation(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "environment")
        await driven.press("enter", "end", "x", "escape", "enter", "end", "y", "enter", "escape")
        assert "▸ n Stay" in await dialog(driven)
        await driven.press("n")
        await driven.until(lambda: driven.app.screen is screen)
        assert "environment: laby" in screen.text
        await driven.press("escape")
        await dialog(driven)
        await driven.press("y")
        await wait_for_main_screen(driven)
        assert not fake.documents.called("save")


async def test_the_editor_shows_errors_until_they_are_corrected(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    good = SAMPLE.replace("count: 2", "count: 3")
    opened_texts = fake_editor(monkeypatch, SAMPLE.replace("count: 2", "count: 9"), good)
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        await driven.press("e")
        await driven.until(lambda: screen.text == good)
        assert "# gondolier: document:4: components[0].workers.count: found 9" in opened_texts[1]
        await driven.until(lambda: not screen.problems)


async def test_a_new_environment_starts_with_an_example(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await run_command(driven, "new")
        await form_text(driven)
        await driven.press("end", "backspace", "backspace", "backspace", *"shop", "enter")
        screen = await opened(driven)
        assert "environment: shop" in screen.text
        assert "protected" not in screen.text
        await driven.press("P")
        await driven.until(lambda: fake.documents.called("save") == [("save", screen.text, None)])
        await driven.until(lambda: fake.runs.called("preview") == [("preview", "shop")] or "shop" in driven.notice)


async def test_an_environment_is_imported_from_a_file(console: Open, fake: FakeBackend) -> None:
    text = fake.documents.files["lab.yaml"] = SAMPLE.replace("count: 2", "count: 4")
    async with console() as driven:
        await run_command(driven, "import lab.yaml")
        assert (await opened(driven)).text == text
        assert fake.documents.called("read") == [("read", Path("lab.yaml"))]


async def test_a_file_that_the_form_cannot_show_is_edited_in_the_editor(console: Open, fake: FakeBackend) -> None:
    file_text = SAMPLE + "environment: shop\n"
    fake.documents.files["my lab.yaml"] = file_text
    async with console() as driven:
        await run_command(driven, "import my lab.yaml")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
        screen = driven.app.screen
        assert isinstance(screen, DocumentScreen)
        go_to(screen, "environment")
        await driven.press("delete")
        await driven.until(lambda: "press e to correct it in your editor" in screen.query_one(NoticeLine).text)
        assert screen.text == file_text


@pytest.mark.parametrize(
    ("action", "call"),
    [("rename", ("rename", "lab", "labz")), ("clone", ("clone", "lab", "lab-2z")), ("export", ("export", "lab"))],
)
async def test_rename_clone_and_export_ask_for_a_name(
    console: Open, fake: FakeBackend, action: str, call: tuple[str, ...]
) -> None:
    fake.statuses["lab"] = replace(fake.statuses["lab"], status="new", deployed=False)
    async with console() as driven:
        driven.main.action_act(f"{action}-environment")
        await form_text(driven)
        await driven.press("end", "z", "enter")
        await driven.until(lambda: [recorded[: len(call)] for recorded in fake.documents.called(action)] == [call])


async def test_the_changes_of_a_draft_are_shown_and_discarded(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = replace(fake.statuses["lab"], draft=True)
    fake.documents.draft(SAMPLE.replace("count: 2", "count: 4"))
    async with console() as driven:
        await driven.press("x")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "workers: {count: 4, max: 5}" in text_of(view))
        await driven.press("escape")
        await wait_for_main_screen(driven)
        driven.main.action_act("drop-draft")
        await dialog(driven)
        await driven.press("y")
        await driven.until(lambda: fake.documents.called("discard") == [("discard", "lab")])


async def test_an_unreadable_document_is_reported(console: Open, fake: FakeBackend) -> None:
    fake.documents.failures["state"] = Trouble("the store is locked")
    async with console() as driven:
        await driven.press("e")
        await driven.until(lambda: driven.notice == "Edit the document: the store is locked")
        await driven.press("y")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "the store is locked" in text_of(view))


# Without an app


def test_a_form_shows_the_values_of_its_document() -> None:
    form = DocumentForm(SAMPLE)
    form.set(entry(form, "dns"), "true")
    assert parse(form.text) == parse(SAMPLE)
    assert form.value(entry(form, "count")) == "2"
    assert form.value(entry(form, "version")) == "1.36"
    assert entry(form, "version").choices == ("1.35", "1.36", "1.37")


def test_changing_the_kind_removes_fields_that_do_not_exist() -> None:
    form = DocumentForm("environment: lab\nprovider: {kind: nspawn, cpus: 2}\n")
    form.cycle(entry(form, "kind"), 2)
    assert "kind: simulated" in form.text
    assert "cpus" not in form.text


def test_data_is_entered_as_yaml_and_flags_as_words() -> None:
    form = DocumentForm(SAMPLE)
    form.set(entry(form, "dns"), "false")
    assert "dns: false" in form.text
    path = form.add(entry(form, "components"), "KubernetesPod")
    form.set(entry(form, "labels"), "{a: b}")
    assert "labels: {a: b}" in form.text
    form.set(entry(form, "labels"), "{a: ")
    assert "{a:" in form.text
    form.remove(path)
    assert "KubernetesPod" not in form.text


TYPED = [
    ("env", "{START: 22:22, COUNTRY: NO, MODE: 0022}", {"START": "22:22", "COUNTRY": "NO", "MODE": "0022"}),
    ("env", "{A: Grüße aus Köln}", {"A": "Grüße aus Köln"}),
    ("command", '["one\\ntwo", “three”]', ["one\ntwo", "“three”"]),
    ("replicas", "3", 3),
    ("replicas", "010", "010"),
    ("replicas", "1:30", "1:30"),
    ("env", "{A: 1, A: 2}", "{A: 1, A: 2}"),
]


@pytest.mark.parametrize(("title", "typed", "meant"), TYPED)
def test_typed_values_are_parsed_like_a_document_and_displayed_unchanged(title: str, typed: str, meant: Any) -> None:
    form = DocumentForm(EXAMPLE)
    field = [candidate for candidate in form.entries if candidate.title == title][-1]
    form.set(field, typed)
    assert form.at(field.path) == meant
    displayed = form.value(field)
    assert "\n" not in displayed
    form.set(field, displayed)
    assert form.at(field.path) == meant


@given(st.integers(0), st.text(max_size=12) | st.text("{}[]:,-'\"& *!|>é1.\n", max_size=12))
def test_any_typed_value_leaves_a_valid_document_or_one_with_problems(number: int, typed: str) -> None:
    form = DocumentForm(EXAMPLE)
    entries = [candidate for candidate in form.entries if candidate.is_typed]
    form.set(entries[number % len(entries)], typed)
    try:
        parse(form.text)
    except DocumentError as error:
        assert error.problems


def test_raw_objects_accept_the_same_values_as_kubectl() -> None:
    form = DocumentForm(SAMPLE)
    form.add(entry(form, "components"), "KubernetesManifest")
    form.set(entry(form, "manifests"), "[{kind: Widget, spec: {mode: 0400, on: no}, data: {a: no}}]")
    manifests = form.at(entry(form, "manifests").path)
    assert manifests == [{"kind": "Widget", "spec": {"mode": 256, "on": False}, "data": {"a": "no"}}]


@pytest.mark.parametrize("text", [f"{SAMPLE}\n\t- x", f"{SAMPLE}environment: other\n", "environment: !name lab\n"])
def test_a_text_that_the_form_cannot_show_completely_is_never_overwritten(text: str) -> None:
    form = DocumentForm(text)
    form.set(entry(form, "environment"), "shop")
    assert form.text == text


def test_an_empty_form_shows_the_required_fields() -> None:
    assert [candidate.title for candidate in DocumentForm("").visible_entries(show_all=False)] == [
        "environment",
        "protected",
        "components",
    ]
    assert len(DocumentForm("}{").entries) > 2


def test_lines_show_value_default_and_problem() -> None:
    form = DocumentForm(SAMPLE)
    count = entry(form, "count")
    problems = problems_by_path([])
    assert problem_of(count, problems) == ""
    text = plain(entry_line(count, "9", "found 9", 100, UNICODE))
    assert text.startswith("✖")
    assert "9" in text
    assert "kube-#" in plain(entry_line(entry(form, "node_pattern"), "", "", 100, UNICODE))
    assert "required" in plain(entry_line(entry(form, "environment"), "", "", 100, UNICODE))
    long = [plain(line).strip() for line in about_lines(count, "found nothing; allowed: what is too long", 28, UNICODE)]
    assert " ".join(long).endswith("✖ found nothing; allowed: what is too long")
    clouds = DocumentForm("environment: lab\nprovider: {kind: openstack}\n")
    assert entry(clouds, "public_access").default == "[0.0.0.0/0]", "as it is written in a document"
    assert "2 errors" in plain(form_heading("x", 2, True, UNICODE))


def test_each_field_describes_its_values_and_its_default() -> None:
    machines = "[{address: one}, {address: two, ssh_config: true}]"
    form = DocumentForm(f"environment: lab\nprovider: {{kind: inventory, machines: {machines}}}\n")
    assert [entry.path for entry in form.entries if not entry.help] == []
    for number, login in enumerate((("22", "root"), ("", ""))):
        machine_path = ("provider", "machines", number)
        defaults = {entry.title: entry.default for entry in form.entries if entry.path[:3] == machine_path}
        assert (defaults["port"], defaults["user"]) == login
