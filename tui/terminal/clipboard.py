"""Hands text to the desktop's clipboard and to tmux, and says where it is known to have arrived.

Terminals never answer OSC 52, and by default tmux drops it (`set-clipboard external` in tmux(1)).
"""

from __future__ import annotations

import asyncio
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from tui.widgets.glyphs import State

Command = tuple[str, ...]

_TIMEOUT = 3.0
"""Seconds for a program to take the text; a display that is gone may never answer."""

_TMUX: Sequence[Command] = (("tmux", "load-buffer", "-w", "-"), ("tmux", "load-buffer", "-"))
"""The tmux commands to try in turn. `-w` passes the text on to the terminal (tmux(1)), but older versions refuse it."""


@dataclass(frozen=True, slots=True)
class Attempt:
    """Whether a program took the text, or else why each one did not."""

    copied: bool = False
    failures: tuple[str, ...] = ()


async def copy_with_programs(text: str, subject: str, environ: Mapping[str, str]) -> tuple[str, State]:
    """Copy a text to the desktop's clipboard and to tmux, after it was sent to the terminal.

    Returns the notice for the user, which calls the text `subject`.
    """
    # Try both, because a tmux that was started on a desktop may be attached from elsewhere.
    places = (desktop_commands(environ), _TMUX if environ.get("TMUX") else ())
    desktop, tmux = await asyncio.gather(*(asyncio.to_thread(_try, commands, text, environ) for commands in places))
    return _describe(subject, desktop, tmux)


def desktop_commands(environ: Mapping[str, str]) -> list[Command]:
    """The installed programs that reach the user's desktop; over SSH, only a forwarded display is theirs."""
    local, display = not (environ.get("SSH_CONNECTION") or environ.get("SSH_TTY")), environ.get("DISPLAY", "")
    x11 = bool(display) and (local or not display.startswith(":"))
    usable: dict[Command, bool] = {
        ("pbcopy",): local,
        ("wl-copy", "--type", "text/plain"): local and bool(environ.get("WAYLAND_DISPLAY")),
        ("xclip", "-selection", "clipboard"): x11,
        ("xsel", "--clipboard", "--input"): x11,
    }
    return [command for command in usable if usable[command] and shutil.which(command[0], path=environ.get("PATH", ""))]


def _try(commands: Sequence[Command], text: str, environ: Mapping[str, str]) -> Attempt:
    failures: dict[str, str] = {}
    for command in commands:
        if not (failure := _run(command, text, environ)):
            return Attempt(copied=True)
        failures[command[0]] = f"{command[0]} {failure}"
    return Attempt(failures=tuple(failures.values()))


def _run(command: Command, text: str, environ: Mapping[str, str]) -> str:
    """Run a program with the text as its input; returns how it failed, or "".

    The text is not passed as an argument, because anyone can read those.
    """
    # xclip leaves a process that serves the text: it would hold a pipe open, and must outlive the terminal.
    discard = subprocess.DEVNULL
    try:
        status = subprocess.run(
            command,
            input=text.encode(),
            stdout=discard,
            stderr=discard,
            env=environ,
            timeout=_TIMEOUT,
            start_new_session=True,
            check=False,
        ).returncode
    except subprocess.TimeoutExpired:
        return "did not answer"
    except OSError as error:
        return f"cannot be started: {error.strerror}"
    return f"failed with status {status}" if status else ""


def _describe(subject: str, desktop: Attempt, tmux: Attempt) -> tuple[str, State]:
    failures = ", ".join((*desktop.failures, *tmux.failures))
    if desktop.copied:
        return f"copied: {subject}", "ready"
    if tmux.copied and failures:
        return f"{failures}; copied to tmux's buffer: {subject}", "degraded"
    if tmux.copied:
        return f"copied to tmux's buffer: {subject}", "ready"
    unconfirmed = f"asked the terminal to copy, which it may ignore: {subject}"
    return (f"{failures}; {unconfirmed}", "degraded") if failures else (unconfirmed, "unknown")
