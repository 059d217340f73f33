"""Runs commands through any login shell, whatever its startup files print.

The login shell gets one line that bash, zsh, fish and csh interpret alike, without anything to expand. The command
itself follows on standard input: it needs no quoting and does not appear in the process list. Output before the marker
does not come from the command.
"""

from __future__ import annotations

import shlex
from collections.abc import AsyncIterable, AsyncIterator, Iterable

Chunks = Iterable[bytes] | AsyncIterable[bytes]
"""The input of a command."""

_MARKER = "gondolier-begins"

START_MARKER = f"\n{_MARKER}\n".encode()
"""Marks the beginning of the command's own output, on stdout and on stderr."""

SUDO_PROMPT = b"gondolier-asks"
"""The prompt with which sudo asks for the password."""

WRONG_PASSWORD = "sudo: the password is wrong"
"""Error message used when sudo asks for the password again."""


def login_command(script: bytes, *, root: bool, password: bool) -> str:
    """The line for the login shell; the script follows on standard input, then the command's own input."""
    mark = f"echo;echo {_MARKER}"
    begin = f'{mark};echo >&2;echo {_MARKER} >&2;eval "$(head -c {len(script)})"'
    return f"{_as_root(root, password)}sh -c {shlex.quote(begin)}"


async def prepend_script(script: bytes, chunks: Chunks) -> AsyncIterator[bytes]:
    """The standard input of the login shell's line: the script, then the command's own input."""
    yield script
    if isinstance(chunks, AsyncIterable):
        async for chunk in chunks:
            yield chunk
    else:
        for chunk in chunks:
            yield chunk


def command_output(output: bytes) -> bytes | None:
    """The command's own output, or None if it never started."""
    _, marker, remainder = output.partition(START_MARKER)
    return remainder if marker else None


def _as_root(root: bool, password: bool) -> str:
    if root:
        return ""
    # `login_refusal` matches sudo's English messages; in gettext(3), LANGUAGE overrides the machine's locale.
    return f"env LANGUAGE=C sudo {f'-S -p {SUDO_PROMPT.decode()}' if password else '-n'} "
