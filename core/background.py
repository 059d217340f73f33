"""The process of a background run: `python -m core.background ENVIRONMENT CALLER`.

It reads an `Order` from standard input and answers with its report and an `Ending`, as lines of JSON. The report
also goes to standard error, as text.
"""

from __future__ import annotations

import asyncio
import os
import signal
import sys
from typing import IO

import msgspec

from core.api.home.foreground import Outcome
from core.api.home.orders import DEPLOY, Order
from core.backend import Backend
from core.backend.runs.orders import COMMANDS
from core.backend.runs.process import PrintedLine
from core.backend.runs.runner import Ending, Runner, perform
from core.cli.environments.drafts import print_draft_notes
from core.cli.output import PlainPrinter
from core.opening import open_for_command
from core.store.home import home_directory
from core.support.cleaning import clean_text
from core.support.decodable import decodable
from core.support.errors import Refusal
from core.support.gc_tuning import tune_garbage_collection


class _AnsweringPrinter(PlainPrinter):
    """A printer that also sends each line, as JSON, to the process that started this one."""

    def __init__(self, answers: IO[bytes]) -> None:
        super().__init__()
        self._answers = answers

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        super().line(component, machine, level, text)
        self.answer((component, machine, level, clean_text(text)))

    def answer(self, answer: PrintedLine | Ending) -> None:
        self._answers.write(msgspec.json.encode(answer) + b"\n")
        self._answers.flush()


async def _run(environment: str, caller: str, order: Order, printer: PlainPrinter) -> Ending:
    async with Backend.open(caller) as backend:

        async def work() -> Outcome:
            if order.action == DEPLOY:
                await print_draft_notes(backend, environment)
            return await perform(backend.foreground, environment, order, printer)

        return await _runner().run(work(), backend.foreground.cancel)


async def _run_command(environment: str, caller: str, order: Order, printer: PlainPrinter) -> Ending:
    async with open_for_command(_refuse_secret, caller=caller) as backend:
        work = COMMANDS[order.action](backend, environment, order, printer)
        return await _runner().run(work, backend.foreground.cancel)


async def _refuse_secret(question: str) -> str:
    raise Refusal(f"a run of the console cannot ask `{question.strip()}`", fix="add the key to your SSH agent")


def _runner() -> Runner:
    return Runner(home_directory() / "logs" / "commands.log", signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def _reserve_output() -> int:
    """Return a copy of the descriptor of standard output, and redirect later prints to standard error."""
    reserved = os.dup(sys.stdout.fileno())
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
    return reserved


def main() -> None:
    tune_garbage_collection()
    environment, caller = sys.argv[1:]
    order = msgspec.json.decode(sys.stdin.buffer.read(), type=decodable(Order))
    with os.fdopen(_reserve_output(), "wb") as answers:
        run, printer = _run_command if order.action in COMMANDS else _run, _AnsweringPrinter(answers)
        ending = asyncio.run(run(environment, caller, order, printer))
        printer.answer(ending)
    message = f"{ending.state}: {ending.message}" if ending.failure else ending.message
    printer.end(ending.state, message, simulated=ending.simulated)


if __name__ == "__main__":
    main()
