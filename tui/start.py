"""The command `gondolier`: opens the console, or with arguments runs the command line."""

from __future__ import annotations

import gc
import os
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from core.support.startup import prepare_process
from tui.state.start_options import KINDS, StartOptions, parse_start_options

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi

_NO_TERMINAL = """\
gondolier: the console needs an interactive terminal.
Run `gondolier --help` for commands that work in pipes and scripts, such as `gondolier status ENV --json`.
"""

_DRIVER = "TEXTUAL_DRIVER"
"""Set if a page of `gondolier web` shows the console instead of a terminal."""

_COMPLETE = "_GONDOLIER_COMPLETE"
"""Set by a shell that asks for completions; it passes no arguments."""

_PLURALS = sorted(
    name for name in KINDS if name.isalpha() and name.endswith("s") and len(name) > 3 and name != "ingress"
)
"""One name of each kind, for completion and suggestions."""

FRAME_RATE = ("TEXTUAL_FPS", "120")
"""Textual's frame rate: with the default of 60, a key may wait for the next frame as long as a page takes to paint."""

_PRELOADED = ("tui.actions.perform", "tui.dialogs.text", "tui.main.commands", "core.api.live.filters")
"""Modules for the first dialog, imported after the first view, so that the first key does not have to wait."""

GC_THRESHOLDS = (2_000, 5, 100)
"""Garbage collection thresholds of the open console, chosen so that no collection delays a key noticeably.

Collecting 2,000 new objects takes a millisecond, collecting 10,000 after five such runs takes four.
"""

_USAGE = 2
"""The exit code for invalid usage."""


def main() -> None:
    """Open the console, or run the command line if there are arguments."""
    prepare_process()
    options = None if os.environ.get(_COMPLETE) else parse_start_options(sys.argv[1:])
    if options is None:
        from core.cli.main import main as command_line

        command_line.add_console({"web": "tui.terminal.serving:web_"}, _PLURALS)
        # One command opens the console, which `core` must not import.
        sys.exit(command_line(obj=_open_console))
    if not (_DRIVER in os.environ or (sys.stdin.isatty() and sys.stdout.isatty())):
        sys.stderr.write(_NO_TERMINAL)
        sys.exit(_USAGE)
    if options.kubeconfig:
        _use_kubeconfig(options.kubeconfig)
    _open_console(options=options)


def _use_kubeconfig(name: str) -> None:
    """Use this file alone, also in programs that the console starts."""
    if not Path(name).exists():
        sys.stderr.write(f"gondolier: the kubeconfig {name} does not exist\n")
        sys.exit(_USAGE)
    os.environ["KUBECONFIG"] = str(Path(name).absolute())


async def connect() -> ConsoleApi:
    """Open the backend; called after the first paint."""
    from core.opening import open_for_console

    return await open_for_console()


async def _after_first_view(backend: ConsoleApi) -> None:
    import asyncio

    await asyncio.to_thread(_preload)
    await backend.finish_opening()
    # From now on, most new objects are short-lived; short collections do not delay keys.
    gc.freeze()
    gc.set_threshold(*GC_THRESHOLDS)


def _preload() -> None:
    from importlib import import_module

    for name in _PRELOADED:
        import_module(name)


def _open_console(*first: str, options: StartOptions | None = None) -> None:
    """Open the console with this line of the tree selected: `"demo"` is the line of that environment."""
    # Garbage collection would traverse the modules again and again while they are imported.
    gc.disable()
    os.environ.setdefault(*FRAME_RATE)
    from tui.app import GondolierApp

    steps = (_after_first_paint, _after_first_view)
    app = GondolierApp(connect, first_paint=steps[0], first_view=steps[1], first=first, start_options=options)
    app.run(mouse=app.takes_mouse)
    sys.exit(app.return_code or 0)


def _after_first_paint() -> None:
    # Imported modules stay in memory, so later collections can skip them.
    gc.freeze()
    gc.enable()
