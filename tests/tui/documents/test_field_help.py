"""The form explains every field, and takes what a newcomer types."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest
from pydantic import BaseModel, TypeAdapter

from core.model.document import parse
from core.model.schema.declaration import Declaration
from tests.tui.conftest import Open
from tests.tui.documents.forms import about, entry, go_to, opened
from tests.tui.fakes.documents import SAMPLE
from tui.documents.document_form import DocumentForm
from tui.documents.document_lines import about_lines
from tui.documents.form_entries import item_of, model_entries, models_of, unwrap
from tui.widgets.glyphs import UNICODE
from tui.widgets.text import plain, width_of


def models_in(model: type[BaseModel]) -> Iterator[type[BaseModel]]:
    yield model
    for info in model.model_fields.values():
        for inner in models_of(item_of(unwrap(info.annotation)) or info.annotation).values():
            yield from models_in(inner)


MODELS = list(dict.fromkeys(models_in(Declaration)))


@pytest.mark.parametrize("model", MODELS)
def test_every_field_has_a_meaning_and_a_valid_example_in_full(model: type[BaseModel]) -> None:
    for field in model_entries(model, {}, (), 0):
        assert field.help, field.path
        assert not field.is_typed or field.example or re.search(r"such as |, as ", field.allowed), field.path
        lines = about_lines(field, "", 76, UNICODE)
        assert max(map(width_of, lines)) <= 76
        shown = " ".join(plain(line).strip() for line in lines)
        choices = () if field.type == "list" else field.choices
        assert all(text in shown for text in (field.help, field.example, *choices)), field.path
        assert all(field.kind_help)
        if field.example and len(field.path) == 1:
            (form := DocumentForm("{}")).set(field, field.example)
            adapter: TypeAdapter[Any] = TypeAdapter(model.model_fields[field.title].rebuild_annotation())
            adapter.validate_python(form.at(field.path))


@pytest.mark.parametrize(
    "text", ["tier=web,v=1.10", "tier = web, v=1.10,", "tier=web v=1.10", '{tier: web, v: "1.10"}']
)
def test_labels_are_typed_as_for_kubectl_or_as_yaml(text: str) -> None:
    form = DocumentForm(SAMPLE)
    form.set(entry(form, "labels"), text)
    assert parse(form.text).clusters()[0].workers.labels == {"tier": "web", "v": "1.10"}


def test_protection_comes_with_real_machines_until_the_user_decides() -> None:
    form = DocumentForm("environment: lab\nprovider: {kind: simulated}\n")
    steps = [
        ("kind", "openstack", "true"),
        ("kind", "simulated", ""),
        ("protected", "false", "false"),
        ("kind", "nspawn", "false"),
    ]
    for title, text, protected in steps:
        form.set(entry(form, title), text)
        assert form.value(entry(form, "protected")) == protected


def test_a_firewall_that_is_switched_off_stays_off() -> None:
    form = DocumentForm("environment: lab\nprovider: {kind: inventory}\nfirewall: false\n")
    form.set(entry(form, "protected"), "true")
    assert "firewall: false" in form.text


def test_protection_also_comes_with_real_machines_from_the_editor() -> None:
    form = DocumentForm("environment: lab\nprovider: {kind: simulated}\n")
    real = "environment: lab  # mine\nprovider: {kind: openstack}\n"
    assert form.edited(real).text == f"{real}protected: true\n"
    for text in (f"{real}protected: false\n", f"{form.text}# mine\n", "["):
        assert form.edited(text).text == text


async def test_a_long_help_does_not_hide_the_cursor(console: Open) -> None:
    async with console(size=(40, 20)) as driven:
        await driven.press("e")
        screen = await opened(driven)
        await driven.press("a")
        screen.view.cursor = [field.title for field in screen.entries].index("taints")
        await driven.until(lambda: screen.query_one("#form-about").size.height > 6)
        await driven.until(lambda: screen.view.cursor in screen.view.visible_lines)


async def test_an_emptied_field_stays_and_a_cancelled_edit_is_no_change(console: Open) -> None:
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "count")
        await driven.press("enter", "backspace")
        await driven.until(lambda: "count" not in screen.text)
        assert about(screen).startswith("How many machines run")
        await driven.press("escape")
        await driven.until(lambda: screen.text == SAMPLE)
