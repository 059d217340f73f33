"""Runs an order in a process of its own, for background runs and for the tasks of a server."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import IO, cast

from core.api.access import COUNT_ACTIONS
from core.api.home.foreground import Outcome
from core.api.home.orders import DEPLOY, DESTROY, Order
from core.api.home.printer import Printer
from core.api.team.errors import Failure, failure_of
from core.api.team.tasks import TaskState
from core.backend.runs.foreground import ForegroundRuns
from core.engine.consent import Consent
from core.engine.downtime import Downtime
from core.engine.plan import describe_error
from core.engine.tracebacks import log_traceback
from core.model.problem import DocumentError
from core.support.errors import NotFound, Refusal, Trouble
from core.support.startup import module_command


@dataclass(frozen=True, slots=True)
class Ending:
    """How an order ended; `failure` is the error, if it ended with one instead of an outcome."""

    state: TaskState
    message: str
    simulated: bool = False
    failure: Failure | None = None
    downtimes: tuple[Downtime, ...] = ()


def start_process(
    home: Path, log: IO[bytes], module: str, *arguments: str, answers: IO[bytes] | None = None
) -> subprocess.Popen[bytes]:
    """Start a module in a process that outlives this one.

    If `answers` is given, standard output goes to that file, and standard input is a pipe.
    """
    # Since Python 3.12, asyncio's subprocess API kills a child that outlives the event loop
    # (asyncio/base_subprocess.py, `BaseSubprocessTransport.__del__`).
    return subprocess.Popen(
        module_command(module, *arguments),
        stdin=subprocess.PIPE if answers else subprocess.DEVNULL,
        stdout=answers or log,
        stderr=log,
        start_new_session=True,
        env=os.environ | {"GONDOLIER_HOME": str(home)},
    )


async def perform(runs: ForegroundRuns, environment: str, order: Order, printer: Printer) -> Outcome:
    """Deploy, destroy, or act on a component."""
    consent = Consent(frozenset(order.accepted))
    if order.action == DEPLOY:
        return await runs.deploy(environment, printer, order.take_over, consent, order.only)
    if order.action == DESTROY:
        return await runs.destroy(environment, printer)
    if order.action in COUNT_ACTIONS:
        return await runs.set_count(environment, order, printer, consent)
    return await runs.act(environment, order.target, order.action, printer, consent)


class Runner:
    """Awaits an order's coroutine, and turns its outcome or error into an `Ending`.

    Each of `signals` cancels it. The traceback of an unexpected error goes to `log`.
    """

    def __init__(self, log: Path, *signals: signal.Signals) -> None:
        self._log = log
        self._signals = asyncio.Queue[None]()
        for number in signals:
            asyncio.get_running_loop().add_signal_handler(number, self._signals.put_nowait, None)

    async def run(self, work: Awaitable[Outcome], cancel_run: Callable[[], Awaitable[bool]]) -> Ending:
        """`cancel_run` stops the current run gracefully. If it returns False, `work` itself is cancelled."""
        task = asyncio.ensure_future(work)
        cancelling = asyncio.create_task(self._cancel_on_signal(task, cancel_run))
        try:
            return await self._ending_of(task)
        finally:
            cancelling.cancel()

    async def _cancel_on_signal(self, task: asyncio.Future[Outcome], cancel_run: Callable[[], Awaitable[bool]]) -> None:
        while True:
            await self._signals.get()
            if not await cancel_run():
                task.cancel()

    async def _ending_of(self, task: Awaitable[Outcome]) -> Ending:
        try:
            outcome = await task
        except asyncio.CancelledError:
            return Ending("cancelled", "cancelled")
        except (Trouble, DocumentError) as error:
            is_refused = isinstance(error, Refusal | NotFound | DocumentError)
            return Ending("refused" if is_refused else "failed", str(error), failure=failure_of(error))
        except Exception as error:
            return Ending("failed", f"{describe_error(error)} – {log_traceback(self._log, 'run', error)}")
        return Ending(cast("TaskState", outcome.state), outcome.message, outcome.simulated, downtimes=outcome.downtimes)
