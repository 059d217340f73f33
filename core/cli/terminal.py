"""Connects the input and output of this process to a command in a container."""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import termios
import threading
import tty as modes
from collections.abc import Iterator
from concurrent.futures import CancelledError
from contextlib import contextmanager, nullcontext, suppress

from core.api.terminal import Terminal
from core.cli.output import relay_output

_CHUNK = 32 * 1024


def has_terminal() -> bool:
    return os.isatty(0) and os.isatty(1)


async def relay(terminal: Terminal, *, tty: bool, has_input: bool) -> int:
    """Pass on input and output until the command ends, and return its exit code; SIGTERM and SIGHUP cancel this."""
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    assert task is not None
    for number in (signal.SIGTERM, signal.SIGHUP):
        loop.add_signal_handler(number, task.cancel)
    if has_input:
        threading.Thread(target=_send_input, args=(terminal, loop), daemon=True).start()
    sizing = asyncio.create_task(_send_sizes(terminal) if tty else asyncio.sleep(0))
    try:
        with _raw_mode() if tty else nullcontext():
            async for data in terminal.output():
                relay_output(data)
    finally:
        sizing.cancel()
    return 1 if terminal.status is None else terminal.status


def _send_input(terminal: Terminal, loop: asyncio.AbstractEventLoop) -> None:
    """In a thread, because an event loop cannot watch a file. It ends with the input, or with the loop."""
    data = b"?"
    with suppress(RuntimeError, CancelledError):
        while data and not loop.is_closed():
            data = _read_input()
            asyncio.run_coroutine_threadsafe(terminal.write(data), loop).result()


def _read_input() -> bytes:
    """A closed input, or a terminal that is gone, is one that has ended."""
    try:
        return os.read(0, _CHUNK)
    except OSError:
        return b""


async def _send_sizes(terminal: Terminal) -> None:
    changed = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGWINCH, changed.set)
    while True:
        await terminal.resize(*shutil.get_terminal_size())
        await changed.wait()
        changed.clear()


@contextmanager
def _raw_mode() -> Iterator[None]:
    before = termios.tcgetattr(0)
    modes.setraw(0, termios.TCSADRAIN)
    try:
        yield
    finally:
        with suppress(termios.error):
            termios.tcsetattr(0, termios.TCSADRAIN, before)
