"""Editing texts in the user's editor, whatever it saves."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path

import pytest

from core.support.errors import Trouble
from tui.terminal import handover as terminal
from tui.terminal.editor import edit_text

APP = None


@pytest.fixture
def editor(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A separate editor script for each test, without a terminal."""

    async def run(app: object, command: Sequence[str]) -> int:
        process = await asyncio.create_subprocess_exec(*command)
        return await process.wait()

    monkeypatch.setattr(terminal, "run_program", run)
    monkeypatch.setenv("VISUAL", f"sh '{tmp_path / 'my editor'}'")
    return tmp_path / "my editor"


@pytest.mark.parametrize("convert", [r"printf '\357\273\277'; cat"], ids=["utf-8-sig"])
async def test_edited_text_is_read_with_any_byte_order_mark(editor: Path, convert: str) -> None:
    editor.write_text(f'({convert} "$1") >"$1.new"; mv "$1.new" "$1"\n', encoding="utf-8")
    assert await edit_text(APP, "city: Köln\n", "lab.yaml", ["a mistake in line 1"]) == "city: Köln\n"


async def test_text_in_an_unknown_encoding_is_opened_again(editor: Path) -> None:
    script = 'if grep -q "save the file with" "$1"; then iconv -f latin1 "$1"; else iconv -t latin1 "$1"; fi >"$1.new"'
    editor.write_text(f'{script}; mv "$1.new" "$1"\n', encoding="utf-8")
    assert await edit_text(APP, "city: Köln\n", "lab.yaml") == "city: Köln\n"


async def test_an_editor_that_keeps_saving_invalid_text_is_reported(editor: Path) -> None:
    script = 'grep -aq "save the file" "$1" && exit; iconv -t latin1 "$1" >"$1.new"; mv "$1.new" "$1"'
    editor.write_text(f"{script}\n", encoding="utf-8")
    with pytest.raises(Trouble, match="configure it to save files as UTF-8"):
        await edit_text(APP, "city: Köln\n", "lab.yaml")


async def test_an_emptied_text_is_returned_as_empty(editor: Path) -> None:
    editor.write_text(': >"$1"\n', encoding="utf-8")
    assert await edit_text(APP, "city: Köln\n", "lab.yaml") == ""


async def test_an_editor_command_with_an_unclosed_quote_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VISUAL", "vi 'lab")
    with pytest.raises(Trouble, match="correct VISUAL"):
        await edit_text(APP, "", "lab.yaml")
