"""Groups of commands: their help in sections, and a sentence instead of a traceback for an unexpected error."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

import click

from core.cli.running import FAILED, WRONG_USAGE, is_output_error, stop


class HelpGroup(click.Group):
    """A group that lists each command with its whole first sentence, where click would cut that off.

    `sections` are the names of commands by heading; the others are listed last.
    """

    def __init__(self, *arguments: Any, sections: Mapping[str, Sequence[str]] | None = None, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self.sections = sections or {}

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the sections, with the same column widths in all of them."""
        summaries = {name: self.commands[name].get_short_help_str(sys.maxsize) for name in self.list_commands(ctx)}
        width = max(map(len, summaries))
        unlisted = [name for name in summaries if not any(name in names for names in self.sections.values())]
        for heading, names in {**self.sections, ("Other commands" if self.sections else "Commands"): unlisted}.items():
            if rows := [(name.ljust(width), summaries[name]) for name in names if name in summaries]:
                with formatter.section(heading):
                    formatter.write_dl(rows)


class Commands(HelpGroup):
    """Commands that report an unexpected error as a sentence; click itself handles a closed pipe."""

    def main(self, *arguments: Any, **keywords: Any) -> Any:
        """Run the command; see `click.Command.main`."""
        try:
            return super().main(*arguments, **keywords)
        except (click.ClickException, click.Abort):
            # Called as a function, it returns what click returns.
            raise
        except Exception as error:
            stop(*_exit_code_and_message(error))


def _exit_code_and_message(error: Exception) -> tuple[int, str]:
    if isinstance(error, OSError) and is_output_error(error):
        # Otherwise Python writes what is left when it exits, and complains.
        with suppress(OSError):
            sys.stdout.close()
        return FAILED, f"failed: the output cannot be written: {error.strerror}"
    if isinstance(error, UnicodeEncodeError):
        return WRONG_USAGE, "an argument is not valid text: type it again, in a terminal that is set to UTF-8"
    from core.api.local.tracebacks import describe_error

    return FAILED, f"failed: {describe_error(error)} – this should not happen; {_save_traceback(error)}"


def _save_traceback(error: Exception) -> str:
    from core.api.local.files import home_directory
    from core.api.local.tracebacks import log_traceback
    from core.support.errors import Trouble

    try:
        return log_traceback(home_directory() / "logs" / "commands.log", " ".join(sys.argv[1:2]), error)
    except Trouble:
        return "its details could not be saved"
