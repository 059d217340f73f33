"""POSIX shell scripts that run on machines.

They read variable data from standard input, never from arguments.
"""

from __future__ import annotations

from pathlib import Path


def script(name: str) -> str:
    """The text of a script in this directory."""
    return Path(__file__).with_name(name).read_text(encoding="utf-8")
