"""Scripts that the simulator implements in Python. They are recognised by their first lines."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable

from core.simulator.shell.calls import Call

Script = Callable[[Call, str], Awaitable[int]]
"""Implements a script, whose text it receives."""

_SCRIPTS: list[tuple[re.Pattern[str], Script]] = []


def script(prefix: str) -> Callable[[Script], Script]:
    """Register the implementation of scripts whose text starts with this regular expression."""

    def register(run: Script) -> Script:
        _SCRIPTS.append((re.compile(prefix), run))
        return run

    return register


def find_script(text: str) -> Script | None:
    """The implementation of a script, None if it is unknown."""
    return next((run for pattern, run in _SCRIPTS if pattern.match(text)), None)
