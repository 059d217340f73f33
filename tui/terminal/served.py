"""The driver of a console that `gondolier web` shows in a browser."""

from __future__ import annotations

from contextlib import suppress

from textual.drivers import web_driver
from textual.messages import ExitApp

from tui.terminal.key_parser import KeyParser
from tui.textual_internals import set_web_parser

set_web_parser(KeyParser)


class ServedDriver(web_driver.WebDriver):
    """Textual's web driver, which also quits the console at the end of its input, because the server is gone then.

    Output without a reader is discarded, so that the console can close its connections.
    """

    def run_input_thread(self) -> None:
        """Process input until it ends, then quit the console."""
        super().run_input_thread()
        if not self.exit_event.is_set():
            self.send_message(ExitApp())

    def write(self, data: str) -> None:
        """Write output, if there is a reader."""
        with suppress(BrokenPipeError):
            super().write(data)

    def write_meta(self, data: dict[str, object]) -> None:
        """Send a message to the server, if it still runs."""
        with suppress(BrokenPipeError):
            super().write_meta(data)

    def write_binary_encoded(self, data: tuple[str | bytes, ...]) -> None:
        """Send a part of a file, if there is a reader."""
        with suppress(BrokenPipeError):
            super().write_binary_encoded(data)
