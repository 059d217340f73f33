"""Runs a command on a real pseudo-terminal, and answers its questions."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress

from tests.simulator.forking import PATIENCE
from tests.simulator.home import Home

_LOGIN = "import os, sys; os.login_tty(0); os.execv(sys.executable, [sys.executable, '-m', 'core', *sys.argv[1:]])"
"""Makes the terminal the controlling one, as a shell's is."""


def on_terminal(home: Home, *arguments: str, answers: Mapping[str, str], status: int = 0) -> str:
    """What the terminal shows; the keys of an answer are pressed as soon as its question has appeared."""
    leader, follower = os.openpty()
    command = [sys.executable, "-c", _LOGIN, *arguments]
    process = subprocess.Popen(command, stdin=follower, env=home.environ | {"TERM": "dumb"})
    os.close(follower)
    try:
        shown = _converse(leader, dict(answers))
    finally:
        os.close(leader)
    assert process.wait(PATIENCE) == status, shown
    assert all(question in shown for question in answers), shown
    return shown


def _converse(terminal: int, answers: dict[str, str]) -> str:
    shown = b""
    # Linux ends a terminal's output with EIO.
    with suppress(OSError):
        while piece := os.read(terminal, 4096):
            shown += piece
            for question in [question for question in answers if question.encode() in shown]:
                os.write(terminal, answers.pop(question).encode())
    return shown.decode().replace("\r\n", "\n")
