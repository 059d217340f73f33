"""Groups of commands: their help in sections, and a sentence instead of a traceback for an unexpected error."""

from __future__ import annotations

import os
import sys
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import click

from core.cli.arguments import complete_context
from core.cli.command_table import CommandTable
from core.cli.running import FAILED, WRONG_USAGE, is_output_error, stop
from core.support.spelling import DOCUMENT_SUFFIXES

if TYPE_CHECKING:
    from click.shell_completion import CompletionItem

COMPLETE_VARIABLE = "_GONDOLIER_COMPLETE"
"""Set by a shell that asks for completions."""


class HelpGroup(click.Group):
    """A group that lists each command with its whole first sentence, where click would cut that off.

    `sections` are the names of commands by heading; the others are listed last.
    """

    def __init__(self, *arguments: Any, sections: Mapping[str, Collection[str]] | None = None, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self.sections = sections or {}

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the sections, with the same column widths in all of them."""
        listed = (name for name in self.list_commands(ctx) if not self.commands[name].hidden)
        summaries = {name: self.commands[name].get_short_help_str(sys.maxsize) for name in listed}
        width = max(map(len, summaries))
        unlisted = [name for name in summaries if not any(name in names for names in self.sections.values())]
        for heading, names in {**self.sections, ("Other commands" if self.sections else "Commands"): unlisted}.items():
            if rows := [(name.ljust(width), summaries[name]) for name in names if name in summaries]:
                with formatter.section(heading):
                    formatter.write_dl(rows)


class Commands(HelpGroup):
    """Commands that report an unexpected error as a sentence; click itself handles a closed pipe.

    `hints` are the answers to some words that are no commands. `tables` are the kinds that open the console.
    """

    def __init__(self, *arguments: Any, hints: Mapping[str, str] | None = None, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self.hints = hints or {}
        self.tables: Collection[str] = ()

    def add_console(self, places: Mapping[str, str], tables: Collection[str]) -> None:
        """Add what the console brings, which `core` must not import: commands as in `CommandTable`, and its kinds."""
        if isinstance(self.commands, CommandTable):
            self.commands.entries.update(places)
        self.tables = tables

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, or say what to type instead."""
        try:
            return super().resolve_command(ctx, args)
        except click.NoSuchCommand:
            name = args[0]
        if (
            hint := f"`gondolier up {name}` deploys a document"
            if name.endswith(DOCUMENT_SUFFIXES)
            else self.hints.get(name)
        ):
            raise click.NoSuchCommand(name, f"No such command {name!r}: {hint}.", ctx=ctx)
        raise click.NoSuchCommand(name, possibilities=[*self.commands, *self.tables], ctx=ctx)

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem[str]]:
        """Offer commands and options, and what the console opens with."""
        from click.shell_completion import CompletionItem

        if incomplete.startswith("@"):
            return [CompletionItem(name) for name in complete_context(ctx, self.params[0], incomplete)]
        kinds = (name for name in self.tables if incomplete and name.startswith(incomplete))
        return [
            *super().shell_complete(ctx, incomplete),
            *(CompletionItem(name, help="Open this table.") for name in kinds),
        ]

    def main(self, *arguments: Any, **keywords: Any) -> Any:
        """Run the command; see `click.Command.main`."""
        if os.environ.get(COMPLETE_VARIABLE):
            from core.cli.shells import register_shells

            register_shells()
        try:
            return super().main(*arguments, **{"complete_var": COMPLETE_VARIABLE, **keywords})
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
