"""Runs a command with an open backend, and turns errors into a sentence and an exit code.

Exit codes: 0 done, perhaps with warnings; 1 failed; 2 wrong usage; 3 the document is wrong; 4 refused, with the
reason; 5 no such environment, component, or whatever else an argument names;
6 compared namespaces differ; 7, 8, 9 `status --check` found it degraded, down, unknown; 130 cancelled.

The backend and asyncio are imported when a command runs, so that help and completion do not wait for them.
"""

from __future__ import annotations

import errno
import json
import signal
import sys
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

import click

from core.cli.arguments import Choice
from core.cli.output import JsonPrinter, PlainPrinter, can_redraw, prompt, say
from core.model.problem import DocumentError
from core.opening import open_for_command
from core.support.errors import NotFound, Refusal, Trouble

if TYPE_CHECKING:
    import asyncio

    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome
    from core.api.home.printer import Printer

FAILED, WRONG_USAGE, WRONG_DOCUMENT, REFUSED, NOT_FOUND, CANCELLED = 1, 2, 3, 4, 5, 130
HEALTH_CODES = {"well": 0, "degraded": 7, "down": 8, "unknown": 9}

Result = TypeVar("Result")
Command = TypeVar("Command", bound=Callable[..., Any])
Start = Callable[["BackendApi", "Printer"], Awaitable["Outcome"]]

_JSON, _VERBOSE = "gondolier.json", "gondolier.verbose"


def json_option(command: Command) -> Command:
    """The options `--json` and `-o json`, for the parameter `as_json`."""
    choice, text = Choice(["text", "json"]), "The format; `-o json` is the same as --json."
    output = click.option("-o", "--output", type=choice, is_eager=True, expose_value=False, callback=_note, help=text)
    return json_flag(output(command))


def json_flag(command: Command) -> Command:
    """Only `--json`, for a command whose `-o` names a file."""
    return click.option("--json", "as_json", is_flag=True, callback=_wants_json, help="Print JSON.")(command)


def run_options(command: Command) -> Command:
    """The options of a command that shows a run: `--verbose`, and those of `json_option`."""
    text = "On a terminal, print every line of the report."
    verbose = click.option("-v", "--verbose", is_flag=True, expose_value=False, callback=_note_verbose, help=text)
    return verbose(json_option(command))


def is_verbose() -> bool:
    """Whether the command has `--verbose`."""
    return bool(click.get_current_context().meta.get(_VERBOSE))


def _note_verbose(context: click.Context, _option: click.Parameter, flag: bool) -> None:
    context.meta[_VERBOSE] = flag


def _note(context: click.Context, _option: click.Parameter, output: str | None) -> None:
    if output == "json":
        context.meta[_JSON] = True


def _wants_json(context: click.Context, _option: click.Parameter, flag: bool) -> bool:
    # Subcommands share `meta`, so `trash --json restore ID` prints JSON, too.
    context.meta[_JSON] = as_json = flag or bool(context.meta.get(_JSON))
    return as_json


def run(work: Callable[[BackendApi], Awaitable[Result]], *, local: bool = False) -> Result:
    """Run one command with an open backend, if `local` without a server; errors become a sentence and an exit code."""
    with reporting_errors():
        return run_raising(work, local=local)


def run_raising(work: Callable[[BackendApi], Awaitable[Result]], *, local: bool = False) -> Result:
    """Like `run`, for a command that handles an error itself."""
    import asyncio

    from core.cli.prompts import ask_hidden, at_terminal

    async def inside() -> Result:
        async with open_for_command(ask_hidden if at_terminal() else None, local=local) as backend:
            return await work(backend)

    try:
        return asyncio.run(inside())
    except asyncio.CancelledError:
        stop(CANCELLED, "cancelled")


@contextmanager
def reporting_errors() -> Iterator[None]:
    """Turn the errors of the block into a sentence and an exit code."""
    try:
        yield
    except DocumentError as error:
        stop(WRONG_DOCUMENT, *(str(problem) for problem in error.problems))
    except NotFound as error:
        stop(NOT_FOUND, str(error))
    except Refusal as error:
        stop(REFUSED, f"refused: {error}")
    except Trouble as error:
        stop(FAILED, f"failed: {error}")
    except OSError as error:
        if isinstance(error, BrokenPipeError) or is_output_error(error):
            raise
        stop(FAILED, f"failed: {error}")
    except KeyboardInterrupt:
        stop(CANCELLED, "cancelled")


def run_foreground(start: Start, *, as_json: bool, plain: bool = False, local: bool = False) -> NoReturn:
    """Wait for a run and show it, on a terminal as stages unless `plain`; the first Ctrl-C stops it gracefully."""
    if as_json or plain or not can_redraw():
        work = partial(_print_lines, start, JsonPrinter() if as_json else PlainPrinter())
    else:
        work = partial(_show_stages, start, is_verbose())
    outcome = run(work, local=local)
    sys.exit(0 if outcome.good else CANCELLED if outcome.state == "cancelled" else FAILED)


async def _print_lines(start: Start, printer: Printer, backend: BackendApi) -> Outcome:
    outcome = await _until_signal(backend, start(backend, printer))
    if isinstance(printer, JsonPrinter):
        printer.downtimes = outcome.downtimes
    printer.end(outcome.state, outcome.message, simulated=outcome.simulated)
    return outcome


async def _show_stages(start: Start, verbose: bool, backend: BackendApi) -> Outcome:
    from core.cli.stages.printer import TerminalPrinter

    printer = TerminalPrinter(verbose=verbose)
    try:
        outcome = await _until_signal(backend, start(backend, printer))
    finally:
        printer.leave()
    printer.end(outcome.state, outcome.message, simulated=outcome.simulated)
    await _until_signal(backend, printer.conclude(backend))
    return outcome


async def _until_signal(backend: BackendApi, work: Awaitable[Result]) -> Result:
    import asyncio

    task, signals = asyncio.ensure_future(work), asyncio.Queue[signal.Signals]()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, signals.put_nowait, number)
    cancelling = asyncio.create_task(_cancel_on_signal(signals, backend, task))
    try:
        return await task
    finally:
        cancelling.cancel()


async def _cancel_on_signal(
    signals: asyncio.Queue[signal.Signals], backend: BackendApi, command: asyncio.Future[Result]
) -> None:
    """Cancel the run on each signal, or the whole command while no run has started."""
    while await signals.get():
        if not await backend.foreground.cancel():
            command.cancel()


def require_name(name: str, question: str, consequences: Iterable[str], untouched: str) -> None:
    """Show the consequences and ask for a name; without it, exit with `untouched` as the message."""
    for line in consequences:
        say(line, err=True)
    try:
        typed = prompt(question)
    except click.Abort:
        stop(REFUSED, "", f"{untouched}: the name was not typed (--yes skips the question)")
    if typed != name:
        stop(REFUSED, f"refused: the name does not match; {untouched}")


def split_target(target: str) -> tuple[str, str]:
    """The environment and the component of a command's argument."""
    # Shell completion of names may add a slash.
    environment, slash, component = target.rstrip("/").partition("/")
    if not (environment and slash and component):
        raise click.UsageError(f"{target!r}: expected ENVIRONMENT/COMPONENT, for example lab/alpha")
    return environment, component


def stop(code: int, *lines: str) -> NoReturn:
    """End with an exit code and lines on standard error."""
    for line in lines:
        say(line, err=True)
    sys.exit(code)


def is_output_error(error: OSError) -> bool:
    """Whether standard output failed because its disk is full or its terminal is gone; other errors name a file."""
    return error.filename is None and error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO)


def print_json(value: Any) -> None:
    """Print a value as indented JSON."""
    say(json.dumps(value, indent=2))


def print_result(message: str, *, as_json: bool, **fields: object) -> None:
    """Print what a command has done; the JSON has these fields beside the message."""
    if as_json:
        print_json({**fields, "message": message})
    else:
        say(message)
