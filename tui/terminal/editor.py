"""Opens texts in the user's editor."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
from collections.abc import Sequence
from pathlib import Path

from textual.app import App

from core.model.parsing.encoding import EncodingError, decode_text
from tui.terminal import handover as terminal

_FALLBACK = "vi"
_LINE = re.compile(r"\bline (\d+)\b")
_NOTE_PREFIX = "# gondolier: "
"""The prefix of notes in the edited file, which are removed afterwards."""


async def edit_text(
    app: App[None], text: str, name: str, notes: Sequence[str] = (), *, variable: str = "", in_memory: bool = False
) -> str:
    """Open a text in the editor of this variable, `$VISUAL` or `$EDITOR`, with notes above it; returns the edited text.

    With `in_memory`, the file is on no disk if the system has a place for that.

    Raises:
        Trouble: the editor does not exist, has no terminal, or does not save valid text.
    """
    command = _command(next((name for name in (variable, "VISUAL") if os.environ.get(name)), "EDITOR"))
    with tempfile.TemporaryDirectory(prefix="gondolier-edit-", dir=_memory() if in_memory else None) as directory:
        path = Path(directory) / name
        path.touch(mode=0o600)
        path.write_text(_as_comments(notes) + text, encoding="utf-8")
        before: bytes | None = None
        while (data := await _run_editor(app, command, path)) != before:
            try:
                return _strip_notes(decode_text(data))
            except EncodingError as error:
                # Open the file again with all its bytes, because only the user knows which characters were meant.
                before = _as_comments([str(error)]).encode() + data
                path.write_bytes(before)
        raise _trouble("the editor does not save valid text", "configure it to save files as UTF-8")


def _memory() -> str | None:
    places = (os.environ.get("XDG_RUNTIME_DIR", ""), "/dev/shm")
    return next((place for place in places if os.access(place, os.W_OK)), None)


async def _run_editor(app: App[None], command: Sequence[str], path: Path) -> bytes:
    await terminal.run_program(app, [*command, str(path)])
    return path.read_bytes()


def _command(variable: str) -> list[str]:
    command_line = os.environ.get(variable) or _FALLBACK
    try:
        return shlex.split(command_line)
    except ValueError:
        raise _trouble(f"the editor command has an unclosed quote: {command_line}", f"correct {variable}") from None


def _trouble(message: str, fix: str) -> Exception:
    from core.support.errors import Trouble

    return Trouble(message, fix=fix)


def _as_comments(notes: Sequence[str]) -> str:
    """The notes as comments, with line numbers adjusted to the edited file."""
    lines = [line for sentence in notes for line in sentence.splitlines()]
    moved = [_LINE.sub(lambda match: f"line {int(match[1]) + len(lines)}", line) for line in lines]
    return "".join(f"{_NOTE_PREFIX}{line}\n" for line in moved)


def _strip_notes(text: str) -> str:
    return "".join(line for line in text.splitlines(keepends=True) if not line.startswith(_NOTE_PREFIX))
