"""Reports an unexpected error as a sentence instead of a traceback."""

from __future__ import annotations

import sys
from contextlib import suppress
from typing import Any

import click

from core.cli.running import FAILED, WRONG_USAGE, is_of_output, stop


class Commands(click.Group):
    """Commands that report an unexpected error as a sentence; click itself handles a closed pipe."""

    def main(self, *given: Any, **named: Any) -> Any:
        """Run the command; see `click.Command.main`."""
        try:
            return super().main(*given, **named)
        except (click.ClickException, click.Abort):
            # Called as a function, it returns what click returns.
            raise
        except Exception as error:
            stop(*_told(error))


def _told(error: Exception) -> tuple[int, str]:
    if isinstance(error, OSError) and is_of_output(error):
        # Otherwise Python writes what is left when it exits, and complains.
        with suppress(OSError):
            sys.stdout.close()
        return FAILED, f"failed: the output cannot be written: {error.strerror}"
    if isinstance(error, UnicodeEncodeError):
        return WRONG_USAGE, "an argument is not valid text: type it again, in a terminal that is set to UTF-8"
    from core.api.local.tracebacks import describe_error

    return FAILED, f"failed: {describe_error(error)} – this should not happen; {_kept(error)}"


def _kept(error: Exception) -> str:
    from core.api.local.files import home_directory
    from core.api.local.tracebacks import log_traceback
    from core.support.errors import Trouble

    try:
        return log_traceback(home_directory() / "logs" / "commands.log", " ".join(sys.argv[1:2]), error)
    except Trouble:
        return "its details could not be saved"
