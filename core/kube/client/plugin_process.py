"""Runs a credential plug-in: on this program's terminal as kubectl does, or on one of its own behind the console."""

from __future__ import annotations

import asyncio
import atexit
import ctypes
import fcntl
import os
import shutil
import signal
import termios
import threading
import time
from collections import deque
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import ExitStack, nullcontext, suppress
from functools import partial
from selectors import EVENT_READ, SelectSelector
from subprocess import DEVNULL, PIPE, Popen
from typing import Any

from core.support.cleaning import clean_line

_TICK_SECONDS = 0.02
_QUIET_SECONDS = 0.3
"""After this time without output, a plug-in is taken to be waiting."""

_PROMPT_ENDINGS = (":", "?", ">")
_CHUNK = 65536
_KEPT_BYTES = 16384
_KEPT_LINES = 20
_PR_SET_PDEATHSIG = 1

_TERMINAL = threading.Lock()
"""Held by the plug-in that may use this program's terminal."""


class PluginProcess:
    """One run of a plug-in; `status` is None until it has ended."""

    def __init__(self) -> None:
        self.status: int | None = None
        self.asked = False
        """Whether it is known to have asked the user."""
        self.stopped = False
        self._process: Popen[bytes] | None = None
        self._printed = b""

    @property
    def has_terminal(self) -> bool:
        """Whether it can be given a terminal as its standard input."""
        return os.isatty(0)

    @property
    def message(self) -> str:
        """Its last lines for the user, as one; "" if they went straight to the terminal."""
        return " ".join(self._lines()[-_KEPT_LINES:])

    def run(self, command: Sequence[str], environment: Mapping[str, str], *, interactive: bool) -> bytes:
        """Wait for its end, and return its standard output.

        Raises:
            OSError, ValueError: it cannot be started.
        """
        with _TERMINAL if os.isatty(0) or os.isatty(2) else nullcontext(), ExitStack() as stack:
            if os.isatty(0):
                stack.callback(_restore, modes := termios.tcgetattr(0))
                atexit.register(restore := lambda: _restore(modes))
                stack.callback(atexit.unregister, restore)
            stdin, stderr = None if interactive else DEVNULL, None if os.isatty(2) else PIPE
            process = stack.enter_context(Popen(command, env=environment, stdin=stdin, stdout=PIPE, stderr=stderr))
            return self._wait(process, process.stderr.fileno() if process.stderr else None)

    def stop(self) -> None:
        """End it if it still runs."""
        if self._process is not None and self.status is None:
            self.stopped = True
            self._process.kill()

    def _wait(self, process: Popen[bytes], errors: int | None) -> bytes:
        self._process = process
        atexit.register(self.stop)
        try:
            return self._collect(process, errors)
        finally:
            atexit.unregister(self.stop)
            process.kill()
            self.status = process.wait()

    def _collect(self, process: Popen[bytes], errors: int | None) -> bytes:
        """Read until it has ended; a browser that it has started may keep its streams open for much longer."""
        assert process.stdout is not None
        output = bytearray()
        with SelectSelector() as selector:
            selector.register(process.stdout, EVENT_READ, output.extend)
            if errors is not None:
                selector.register(errors, EVENT_READ, self._show)
            while process.poll() is None:
                _read_ready(selector, _TICK_SECONDS)
                self._observe()
            while _read_ready(selector, 0):
                pass
        return bytes(output)

    def _show(self, chunk: bytes) -> None:
        self._printed = (self._printed + chunk)[-_KEPT_BYTES:]
        with suppress(OSError):
            os.write(2, chunk)

    def _observe(self) -> None:
        """Called repeatedly while it runs."""

    def _lines(self) -> list[str]:
        lines = (clean_line(line).strip() for line in self._printed.decode(errors="replace").splitlines())
        return [line for line in lines if line]


class PluginTerminal(PluginProcess):
    """A run on a pseudo-terminal, which is also its /dev/tty; implements `LoginTerminal`.

    Most runs ask nothing and stay unseen. `changed` is called when one waits with a new message, or asks.
    """

    def __init__(self, changed: Callable[[PluginTerminal], None]) -> None:
        super().__init__()
        self._changed = changed
        self._unshown: deque[bytes] = deque(maxlen=1024)
        self._last_output = 0.0
        self._reported = ""
        self._answered = False
        self._leader = self._follower = -1
        self._closing = threading.Lock()

    @property
    def has_terminal(self) -> bool:
        return True

    def run(self, command: Sequence[str], environment: Mapping[str, str], *, interactive: bool) -> bytes:
        self._leader, follower = os.openpty()
        # Opened once more, so that the plug-in's reads stay blocking.
        self._follower = os.open(os.ttyname(follower), os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY)
        try:
            os.set_blocking(self._leader, False)
            self._resize(*shutil.get_terminal_size())
            with _start_on(follower, command, environment, interactive=interactive) as process:
                return self._wait(process, self._leader)
        finally:
            with self._closing:
                for descriptor in (self._leader, self._follower, follower):
                    os.close(descriptor)
                self._leader = -1

    def stop(self) -> None:
        if self._process is not None and self.status is None:
            self.stopped = True
            with suppress(OSError):
                os.killpg(self._process.pid, signal.SIGTERM)
            self._process.kill()

    async def output(self) -> AsyncIterator[bytes]:
        while self.status is None or self._unshown:
            if self._unshown:
                yield self._unshown.popleft()
            else:
                await asyncio.sleep(_TICK_SECONDS)

    async def write(self, data: bytes) -> None:
        self._printed, self._answered = b"", True
        while data and self.status is None:
            with self._closing, suppress(OSError):
                data = data[os.write(self._leader, data) :]
            await asyncio.sleep(_TICK_SECONDS if data else 0)

    async def resize(self, columns: int, rows: int) -> None:
        self._resize(columns, rows)

    def _resize(self, columns: int, rows: int) -> None:
        with self._closing:
            if self._leader >= 0:
                termios.tcsetwinsize(self._leader, (rows, columns))

    def _show(self, chunk: bytes) -> None:
        self._unshown.append(chunk)
        self._printed, self._last_output = (self._printed + chunk)[-_KEPT_BYTES:], time.monotonic()

    def _lines(self) -> list[str]:
        if not self._answered:
            return super()._lines()
        # The first line is the echo of the answer, which must not get into messages.
        after_answer = self._printed.partition(b"\n")[2].decode(errors="replace")
        return [text for line in after_answer.splitlines() if (text := clean_line(line).strip())]

    def _observe(self) -> None:
        if self.asked:
            return
        message = self.message if time.monotonic() - self._last_output > _QUIET_SECONDS else self._reported
        self.asked = _is_awaited(self._follower) or message.endswith(_PROMPT_ENDINGS)
        if self.asked or message != self._reported:
            self._reported = message
            self._changed(self)


def _start_on(
    terminal: int, command: Sequence[str], environment: Mapping[str, str], *, interactive: bool
) -> Popen[bytes]:
    # GnuPG asks for passphrases on the terminal that this variable names.
    variables = {**environment, "GPG_TTY": os.ttyname(terminal)}
    return Popen(
        command,
        env=variables,
        stdin=terminal if interactive else DEVNULL,
        stdout=PIPE,
        stderr=terminal,
        start_new_session=True,
        preexec_fn=partial(_prepare_child, getattr(ctypes.CDLL(None), "prctl", None)),  # noqa: PLW1509
    )


def _prepare_child(prctl: Callable[..., object] | None) -> None:
    """Runs in the child before the plug-in; it takes no lock that another thread may have held."""
    fcntl.ioctl(2, termios.TIOCSCTTY, 0)
    # The end of a session's leader would hang up on a browser that it has started.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    if prctl is not None:
        # So the plug-in needs another signal if the console is killed; only Linux has one.
        prctl(_PR_SET_PDEATHSIG, int(signal.SIGTERM))


def _is_awaited(terminal: int) -> bool:
    """Whether a program has prepared a terminal for a password or single keys, or is reading from it.

    On Linux, a read of nothing fails while another read waits (drivers/tty/n_tty.c, `atomic_read_lock`).
    """
    usual = termios.ECHO | termios.ICANON
    try:
        os.read(terminal, 0)
        modes: int = termios.tcgetattr(terminal)[3]
    except (OSError, termios.error) as error:
        return isinstance(error, BlockingIOError)
    return modes & usual != usual


def _read_ready(selector: SelectSelector, seconds: float) -> bool:
    """Pass on what the streams have; returns whether any had something."""
    ready = selector.select(seconds)
    for key, _ in ready:
        try:
            chunk = os.read(key.fd, _CHUNK)
        except OSError:
            chunk = b""
        if chunk:
            key.data(chunk)
        else:
            selector.unregister(key.fd)
    return bool(ready)


def _restore(modes: list[Any]) -> None:
    """A plug-in that is ended while it asks for a password leaves the terminal without echo."""
    with suppress(termios.error):
        if termios.tcgetattr(0) != modes:
            termios.tcsetattr(0, termios.TCSANOW, modes)
