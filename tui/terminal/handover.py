"""Hands the terminal over to a program or a remote session; the console returns when it ends."""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import sys
import termios
import tty
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, contextmanager
from typing import TYPE_CHECKING
from weakref import WeakSet

from textual.app import App, SuspendNotSupported

from core.support.cleaning import clean_line
from tui.terminal.ordered_keys import OrderedKeysApp
from tui.widgets.background_work import commit_to_work

if TYPE_CHECKING:
    from core.api.terminal import Terminal

_LEAVE_KEY = b"\x1d"
"""Ctrl-] leaves a session that does not end by itself, as in telnet."""

_TURN_SECONDS = 0.1

_handed_over: WeakSet[App[None]] = WeakSet()
"""The consoles whose terminal another program is using."""


@contextmanager
def hand_over_terminal(app: App[None], fix: str) -> Iterator[str]:
    """Suspend the console for another program, one at a time: a second one would take the keys of the first one.

    The value is the text that was typed for the program before it had the terminal; it must not act on the console.

    Raises:
        Refusal: another program is already using the terminal.
    """
    from core.support.errors import Refusal, Trouble

    if app in _handed_over:
        raise Refusal("another program is already using the terminal", fix="exit that program first")
    _handed_over.add(app)
    commit_to_work(app)
    failure: BaseException | None = None
    try:
        with app.suspend():
            # Textual does not resume the console after an exception, so none may leave this block.
            try:
                yield _take_typed(app)
            except BaseException as error:
                failure = error
    except SuspendNotSupported:
        raise Trouble("the console does not run in a terminal", fix=fix) from None
    finally:
        _handed_over.discard(app)
    if failure is not None:
        raise failure


def suspend_to_shell(app: App[None]) -> None:
    """Stop the console's job, as ctrl+z does with other programs; returns after `fg`.

    Raises:
        Refusal: no shell could continue it.
    """
    from core.support.errors import Refusal

    # A shell with job control gives each job a process group other than that of the session's leader.
    if app.is_web or app.is_headless or os.getpgrp() == os.getsid(0):
        raise Refusal("the console cannot be suspended: there is no shell to return to")
    with hand_over_terminal(app, fix="open the console in a terminal"):
        sys.stdout.write("Gondolier is suspended; `fg` returns to it. Runs continue, port-forwards pause.\n")
        sys.stdout.flush()
        # Textual's handler sends SIGSTOP, which also stops a group that no shell would continue.
        handler = signal.signal(signal.SIGTSTP, signal.SIG_DFL)
        try:
            # The whole group, because the shell may be waiting for a script that started the console.
            os.killpg(os.getpgrp(), signal.SIGTSTP)
        finally:
            signal.signal(signal.SIGTSTP, handler)


def _take_typed(app: App[None]) -> str:
    return app.take_typed() if isinstance(app, OrderedKeysApp) else ""


@contextmanager
def _surviving_interrupts() -> Iterator[None]:
    """Let interrupt and quit end only the program; the terminal sends their signals to the console, too."""
    # A program would inherit SIG_IGN, but not a handler.
    before = {number: signal.signal(number, lambda *_: None) for number in (signal.SIGINT, signal.SIGQUIT)}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


async def run_program(app: App[None], command: Sequence[str], variables: Mapping[str, str] | None = None) -> int:
    """Run a program in the foreground, with these variables in addition; returns its exit status.

    Raises:
        Refusal: another program has the terminal.
        Trouble: the console does not run in a terminal, or the program cannot be started.
    """
    from core.support.errors import Trouble
    from core.support.programs import describe_start_error

    environment = {**os.environ, **(variables or {})}
    try:
        with hand_over_terminal(app, fix=f"run it yourself: {' '.join(command)}"), _surviving_interrupts():
            process = await asyncio.create_subprocess_exec(*command, env=environment)
            return await process.wait()
    except OSError as error:
        cause = describe_start_error(command[0], error, environment)
        raise Trouble(f"{command[0]} cannot be started: {cause}") from error


async def run_session(app: App[None], opening: AbstractAsyncContextManager[Terminal], title: str) -> int | None:
    """Connect this terminal to a remote session until it ends; returns the exit status.

    Raises:
        Refusal: another program has the terminal.
        Trouble: the console does not run in a terminal, or the session cannot be opened.
    """
    try:
        async with opening as terminal:
            with hand_over_terminal(app, fix="open the console in a terminal") as typed:
                sys.stdout.write(f"\r\n{clean_line(title)} – press ctrl+] to leave\r\n")
                sys.stdout.flush()
                await _bridge(terminal, typed)
            return terminal.status
    except Exception:
        # What was typed for a session that cannot be opened must not act on the console.
        _take_typed(app)
        raise


async def run_prompt(app: App[None], terminal: Terminal, title: str) -> None:
    """Connect this terminal to a program that asks something of its own accord, as soon as no other one has it.

    Raises:
        Trouble: the console does not run in a terminal.
    """
    while app in _handed_over:
        await asyncio.sleep(_TURN_SECONDS)
    if terminal.status is not None:
        return
    # What was typed before was meant for the console, and is no answer.
    with hand_over_terminal(app, fix="open the console in a terminal"):
        termios.tcflush(sys.stdin.fileno(), termios.TCIFLUSH)
        sys.stdout.write(f"\r\n{clean_line(title)} – press ctrl+c to cancel\r\n")
        sys.stdout.flush()
        await _bridge(terminal, "")


async def _bridge(terminal: Terminal, typed: str) -> None:
    loop = asyncio.get_running_loop()
    descriptor = sys.stdin.fileno()
    before = termios.tcgetattr(descriptor)
    keys: asyncio.Queue[bytes] = asyncio.Queue()
    if typed:
        keys.put_nowait(typed.encode())
    resized = asyncio.Event()
    tty.setraw(descriptor)
    loop.add_reader(descriptor, lambda: keys.put_nowait(os.read(descriptor, 65536)))
    loop.add_signal_handler(signal.SIGWINCH, resized.set)
    tasks = [
        asyncio.create_task(work) for work in (_output(terminal), _input(terminal, keys), _size(terminal, resized))
    ]
    try:
        done, _ = await asyncio.wait(tasks[:2], return_when=asyncio.FIRST_COMPLETED)
        for task in done:
            task.result()
    finally:
        loop.remove_reader(descriptor)
        loop.remove_signal_handler(signal.SIGWINCH)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        termios.tcsetattr(descriptor, termios.TCSADRAIN, before)


async def _output(terminal: Terminal) -> None:
    async for data in terminal.output():
        sys.stdout.buffer.write(data)
        sys.stdout.buffer.flush()


async def _input(terminal: Terminal, keys: asyncio.Queue[bytes]) -> None:
    while (data := await keys.get()) and _LEAVE_KEY not in data:
        await terminal.write(data)


async def _size(terminal: Terminal, resized: asyncio.Event) -> None:
    while True:
        columns, rows = shutil.get_terminal_size()
        await terminal.resize(columns, rows)
        await resized.wait()
        resized.clear()
