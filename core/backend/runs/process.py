"""Starts a process of `core.background`, and reads its report and its ending."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from tempfile import TemporaryFile
from typing import IO
from urllib.parse import quote

import msgspec

from core.api.home.foreground import Outcome
from core.api.home.orders import Order
from core.api.team.errors import error_of
from core.backend.runs.runner import Ending, start_process
from core.engine.lock import require_no_active_run
from core.store.home import private_directory
from core.store.store import Store
from core.support.decodable import decodable
from core.support.errors import Trouble

POLL_SECONDS = 0.1

PrintedLine = tuple[str, str, str, str]
"""The arguments of `Printer.line`."""

_ANSWERS = msgspec.json.Decoder(decodable(PrintedLine | Ending))


class BackgroundProcess:
    """A running order. A daemon thread waits for its process, so that this program can exit first."""

    def __init__(self, store: Store, environment: str, order: Order, answers: IO[bytes]) -> None:
        self._environment, self._answers, self._position = environment, answers.fileno(), 0
        self._ending: Ending | None = None
        self._log = store.home / "logs" / f"run-{quote(environment, safe='')}.log"
        with self._log.open("wb") as log:
            self._process = start_process(
                store.home, log, "core.background", environment, store.caller, answers=answers
            )
        self._waiting = threading.Thread(
            target=self._process.communicate, args=[msgspec.json.encode(order)], daemon=True
        )
        self._waiting.start()

    @property
    def has_ended(self) -> bool:
        return not self._waiting.is_alive()

    def cancel(self) -> None:
        self._process.terminate()

    def new_lines(self) -> list[PrintedLine]:
        """The lines that the process has reported since the last call."""
        # `pread`, because both processes share the file's offset.
        unread = os.pread(self._answers, os.fstat(self._answers).st_size - self._position, self._position)
        complete = unread[: unread.rfind(b"\n") + 1]
        self._position += len(complete)
        answers = _ANSWERS.decode_lines(complete)
        if answers and isinstance(answers[-1], Ending):
            self._ending = answers.pop()
        return answers

    def outcome(self) -> Outcome:
        """The outcome of the finished process. Raises its error, if it ended with one."""
        self.new_lines()
        if (ending := self._ending) is not None:
            if ending.failure:
                raise error_of(ending.failure)
            return Outcome(ending.state, ending.message, ending.simulated, ending.downtimes)
        if self._process.returncode == -signal.SIGTERM:
            return Outcome("cancelled", "cancelled")
        what = f"the run ended with {self._process.returncode}"
        raise Trouble(what, where=self._environment, fix=f"details in {self._log}")


@contextmanager
def background_process(store: Store, environment: str, order: Order) -> Iterator[BackgroundProcess]:
    """Start an order in a process that outlives the block. Raises `Refusal` while a run is active."""
    # Check first: starting a process would empty the active run's log.
    require_no_active_run(store, environment)
    # Not a pipe: a full one would stop the run while the console is suspended.
    with TemporaryFile(dir=private_directory(store.home / "logs")) as answers:
        yield BackgroundProcess(store, environment, order, answers)
