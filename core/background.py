"""The process of a background run: `python -m core.background ENVIRONMENT CALLER`.

It reads an `Order` from standard input and answers with an `Ending`, both as JSON. Its report goes to standard error.
"""

from __future__ import annotations

import asyncio
import os
import signal
import sys
from contextlib import suppress

import msgspec

from core.api.home.foreground import Outcome
from core.backend import Backend
from core.backend.runs.orders import DEPLOY, Order
from core.backend.runs.runner import Ending, Runner, perform
from core.cli.environments.drafts import print_draft_notes
from core.cli.output import PlainPrinter
from core.support.gc_tuning import tune_garbage_collection


async def _run(environment: str, caller: str, order: Order, printer: PlainPrinter) -> Ending:
    async with Backend.open(caller) as backend:

        async def work() -> Outcome:
            if order.work.action == DEPLOY:
                await print_draft_notes(backend, environment)
            return await perform(backend.foreground, environment, order, printer)

        runner = Runner(backend.store.home / "logs" / "commands.log", signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
        return await runner.run(work(), backend.foreground.cancel)


def _reserve_output() -> int:
    """The descriptor of standard output; whatever is printed from now on goes to standard error instead."""
    reserved = os.dup(sys.stdout.fileno())
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
    return reserved


def main() -> None:
    tune_garbage_collection()
    (environment, caller), answer, printer = sys.argv[1:], _reserve_output(), PlainPrinter()
    order = msgspec.json.decode(sys.stdin.buffer.read(), type=Order)
    ending = asyncio.run(_run(environment, caller, order, printer))
    # The console may have quit while the run went on.
    with suppress(BrokenPipeError), os.fdopen(answer, "wb") as pipe:
        pipe.write(msgspec.json.encode(ending))
    message = f"{ending.state}: {ending.message}" if ending.failure else ending.message
    printer.end(ending.state, message, simulated=ending.simulated)


if __name__ == "__main__":
    main()
