"""The output of commands: sanitized text, unmodified data, and the report of a run."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.api.status import strip_name
from core.support.cleaning import clean_line, clean_text
from core.support.columns import aligned

if TYPE_CHECKING:
    from core.api.home.events import Downtime


def say(text: str = "", *, err: bool = False) -> None:
    """Print lines for a person to read, on standard error with `err`."""
    print(clean_text(text), file=sys.stderr if err else sys.stdout, flush=True)


def print_progress(text: str, level: str = "info") -> None:
    """Print a line of progress on standard error."""
    say(text if level == "info" else f"{level}: {text}", err=True)


def print_data(text: str) -> None:
    """Print a document, a kubeconfig or a log unchanged, unless a terminal gets it; no line end is added."""
    print(clean_text(text) if sys.stdout.isatty() else text, end="", flush=True)


def relay_output(data: bytes) -> None:
    """Pass on what a command of the user's has printed. As with `ssh`, the terminal is that command's to control."""
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()


def print_json_line(record: Mapping[str, object]) -> None:
    """Print one object of a stream."""
    say(json.dumps(record))


def prompt(question: str) -> str:
    """Ask on standard error for a line of standard input; raises `click.Abort` if none comes."""
    return str(click.prompt(clean_line(question), err=True))


def confirm(question: str) -> bool:
    """Ask in the same way for yes or no."""
    return click.confirm(clean_line(question), err=True)


class PlainPrinter:
    """One line for each report line, after the seconds since the start."""

    def __init__(self) -> None:
        self._start = time.monotonic()

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        say(self.timed(machine or component, level, text))

    def timed(self, about: str, level: str, text: str) -> str:
        """A report line as it is printed."""
        mark = "" if level == "info" else f"{level}: "
        return f"{time.monotonic() - self._start:7.1f}  {about:<14} {mark}{strip_name(about, text)}"

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        label = "simulated: " if simulated else ""
        say(f"{label}{message}", err=state != "succeeded")


class JsonPrinter:
    """One JSON object a line: time (seconds since the epoch), component, machine, level, text.

    The last one has time, state, message, simulated and the `costs`. `machine` is the component where it is about no
    single machine.
    """

    def __init__(self) -> None:
        self.downtimes: Sequence[Downtime] = ()

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        fields = {"component": component, "machine": machine, "level": level, "text": text}
        print_json_line({"time": time.time(), **fields})

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        fields = {"state": state, "message": message, "simulated": simulated, "costs": [*map(asdict, self.downtimes)]}
        print_json_line({"time": time.time(), **fields})


def can_redraw() -> bool:
    """Whether standard output is a terminal; a dumb one, or an unknown one, would show the escape codes."""
    return sys.stdout.isatty() and os.environ.get("TERM", "") not in ("", "dumb", "unknown")


def columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Rows as lines with aligned columns; the first row is the header."""
    return aligned([[clean_line(cell) for cell in row] for row in rows])
