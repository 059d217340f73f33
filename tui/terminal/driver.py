"""A terminal driver that waits for input, where Textual's checks ten times a second whether to stop."""

from __future__ import annotations

import os
import signal
import sys
import termios
from codecs import getincrementaldecoder
from collections.abc import Iterator
from contextlib import suppress
from selectors import EVENT_READ, SelectSelector
from time import monotonic
from typing import Any

from textual.constants import ESCAPE_DELAY

from tui.terminal.key_parser import KeyParser
from tui.textual_internals import TerminalDriver

_SEQUENCE_SECONDS = 1.0
"""How long after input the parser may wait for the rest of a sequence, as after an escape character."""


class BlockingDriver(TerminalDriver):
    """Textual's driver with a reader that blocks until there is input or the driver stops."""

    def __init__(self, *args: Any, debug: bool = False, **kwargs: Any) -> None:
        super().__init__(*args, debug=debug, **kwargs)
        self._log_input = debug
        # Textual starts a reader at every SIGCONT, also after a SIGSTOP; a second one keeps the process from ending.
        signal.signal(signal.SIGCONT, signal.SIG_DFL)
        if not (sys.__stderr__ and sys.__stderr__.isatty()):
            # Textual draws on standard error, which `2>errors.log` redirects.
            self.draw_on(sys.__stdout__)
        self._wake_reader, self._wake_writer = os.pipe()

    def start_application_mode(self) -> None:
        """Take the terminal; in the background, `tcdrain` stops the process until it is in the foreground (POSIX)."""
        with suppress(termios.error):
            termios.tcdrain(self.fileno)
        super().start_application_mode()  # type: ignore[no-untyped-call]

    def disable_input(self) -> None:
        """Stop the reader, if there is one; Textual waits for its thread."""
        os.write(self._wake_writer, b"!")
        super().disable_input()
        os.read(self._wake_reader, 1)

    def run_input_thread(self) -> None:
        """Process input until it is disabled."""
        parser, decode = KeyParser(self._log_input), getincrementaldecoder("utf-8")().decode
        for data in self._read_input():
            # An incomplete character decodes to an empty text, which the parser would take for the end of the input.
            text = decode(data)
            for event in (*(parser.feed(text) if text else ()), *parser.tick()):
                self.process_message(event)

    def _read_input(self) -> Iterator[bytes]:
        """Yield input, and empty data each time that the parser has waited long enough for the rest of a sequence."""
        sequence_end = 0.0
        with SelectSelector() as selector:
            selector.register(self.fileno, EVENT_READ)
            selector.register(self._wake_reader, EVENT_READ)
            while True:
                ready = {key.fd for key, _ in selector.select(ESCAPE_DELAY if monotonic() < sequence_end else None)}
                if self._wake_reader in ready:
                    return
                data = os.read(self.fileno, 4096) if self.fileno in ready else b""
                if data:
                    sequence_end = monotonic() + _SEQUENCE_SECONDS
                elif self.fileno in ready:
                    selector.unregister(self.fileno)
                yield data
