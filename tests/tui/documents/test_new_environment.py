"""`:new` for machines and clouds: the backend's questions as dialogs, and its proposal in the form."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from core.api.home.init import InitFinding, InitRequest, Inquiry
from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.screens import run_command, wait_for_main_screen
from tests.unit.compose.converting import converted, needs, port
from tui.documents.document_screen import DocumentScreen
from tui.widgets.line_view import LineView


async def answer(driven: Driven, text: str, *keys: str) -> None:
    """Press the keys once a dialog shows the text."""
    app = driven.app
    await driven.until(lambda: bool(app.focused) and any(text in text_of(view) for view in app.screen.query(LineView)))
    await driven.press(*keys)


async def test_the_answers_lead_to_the_form(console: Open, fake: FakeBackend) -> None:
    fake.init.script = [
        InitFinding("a", "host key [b]SHA256:x is new", "warning"),
        Inquiry("Trust it?", (), "flag"),
        Inquiry("Network", ("Which one?",), "choice", choices=("one", "two")),
        InitFinding("layout", "2 machines"),
    ]
    async with console() as driven:
        await run_command(driven, "init a b")
        await answer(driven, "changes nothing", "down")
        await answer(driven, "web-1, web-2", "enter")
        await answer(driven, "warning: host key [b]SHA256:x is new", "enter")
        await answer(driven, "Which one?", "space", "enter")
        await answer(driven, "2 machines", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
        await driven.press("S")
        await driven.until(lambda: "# proposed" in str(fake.documents.called("save")))
    assert fake.init.requests == [InitRequest("site", ("a", "b"))]
    assert fake.init.answers == ["no", "two"], "Enter alone consents to nothing"


async def test_an_error_or_escape_leads_back_to_what_was_typed(console: Open, fake: FakeBackend) -> None:
    fake.init.script = [Inquiry("Servers", ("How many?",), default="1"), Refusal("the quota is used up")]
    async with console() as driven:
        await run_command(driven, "new")
        await answer(driven, "changes nothing", "down", "down", "c", "down", "down", "space", "enter")
        await answer(driven, "How many?", "escape")
        await answer(driven, "changes nothing", "enter")
        await answer(driven, "How many?", "enter")
        await answer(driven, "the quota is used up", "escape")
        await wait_for_main_screen(driven)
    assert fake.init.requests == [InitRequest("lab", cloud="c", docker=True)] * 2


async def test_a_file_lists_the_machines(
    console: Open, fake: FakeBackend, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ab").write_text('["web"]', encoding="utf-8-sig")
    async with console() as driven:
        await run_command(driven, "new")
        await answer(driven, "changes nothing", "down", "down", "down", "a", "enter")
        await answer(driven, "cannot be read", "down", "down", "down", "end", "b", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
    assert fake.init.requests == [InitRequest("lab", listing='["web"]')]


async def test_a_compose_file_alone_is_proposed_with_its_findings(console: Open, fake: FakeBackend) -> None:
    fake.init.script = [InitFinding("web", "left out: `devices`", "warning")]
    async with console() as driven:
        await run_command(driven, "new")
        await answer(driven, "changes nothing", *["down"] * 5, "c", "enter")
        await answer(driven, "warning: left out: `devices`", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
    assert fake.init.requests == [InitRequest("lab", compose=("c",))]


async def test_the_form_keeps_a_converted_document(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    web = {"environment": {"PASSWORD": "c0rrect-h0rse"}, "ports": [port(80, "8080")], "depends_on": needs("migrate")}
    text = converted({"web": web, "migrate": {"entrypoint": ["sh", "-c", "a\nb"]}}).text
    monkeypatch.setattr(fake.init, "propose", AsyncMock(return_value=text))
    async with console() as driven:
        await run_command(driven, "init a")
        await answer(driven, "changes nothing", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
        await driven.press("S")
        await driven.until(lambda: repr(text) in str(fake.documents.called("save")))


async def test_the_form_gets_more_machines(console: Open, fake: FakeBackend) -> None:
    machine = "{address: one, agent: true, host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAAQ==}"
    text = f"environment: lab  # ours\nprovider: {{kind: inventory, machines: [{machine}]}}\n"
    fake.init.script = [InitFinding("b", "it becomes a control plane")]
    async with console() as driven:
        await wait_for_main_screen(driven)
        await driven.app.push_screen(form := DocumentScreen(driven.app.shared, "lab", text, None))
        await driven.press("m")
        await answer(driven, "Name more machines", "b", "down", "down", "space", "enter")
        await answer(driven, "it becomes a control plane", "enter")
        await driven.until(lambda: form.text == f"{text}# added\n")
    assert fake.init.requests == [InitRequest("lab", ("b",), document=text, role="control-plane")]
