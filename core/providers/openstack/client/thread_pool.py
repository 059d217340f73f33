"""Threads for blocking calls, which do not keep the program from exiting while a request is still waiting."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import Executor, Future
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any, ParamSpec, TypeVar

Given = ParamSpec("Given")
Result = TypeVar("Result")

_Order = tuple[Future[Any], Callable[[], Any]]


class Threads(Executor):
    """A pool of at most `most` threads, started as needed.

    Unlike those of the standard library's pool they are daemon threads, for which the interpreter does not wait.
    """

    def __init__(self, most: int, name: str) -> None:
        self._most = most
        self._name = name
        self._orders: SimpleQueue[_Order | None] = SimpleQueue()
        self._idle = threading.Semaphore(0)
        self._started: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._ended = False

    def submit(self, fn: Callable[Given, Result], /, *args: Given.args, **kwargs: Given.kwargs) -> Future[Result]:
        """Run the call in the next free thread. Raises `RuntimeError` after `stop`."""
        future: Future[Result] = Future()
        with self._lock:
            if self._ended:
                raise RuntimeError("the threads were stopped")
            self._orders.put((future, partial(fn, *args, **kwargs)))
            if len(self._started) < self._most and not self._idle.acquire(blocking=False):
                self._begin()
        return future

    def stop(self, within: float) -> None:
        """Accept no more calls; return when all threads have ended, or after `within` seconds."""
        with self._lock:
            self._ended = True
            self._drop()
            for _ in self._started:
                self._orders.put(None)
        ends = time.monotonic() + within
        for thread in self._started:
            thread.join(max(0.0, ends - time.monotonic()))

    def _begin(self) -> None:
        thread = threading.Thread(target=self._serve, name=f"{self._name}-{len(self._started)}", daemon=True)
        self._started.append(thread)
        thread.start()

    def _drop(self) -> None:
        while True:
            try:
                order = self._orders.get_nowait()
            except Empty:
                return
            if order is not None:
                order[0].cancel()

    def _serve(self) -> None:
        while (order := self._next()) is not None:
            future, work = order
            if not future.set_running_or_notify_cancel():
                continue
            try:
                future.set_result(work())
            except BaseException as error:
                future.set_exception(error)

    def _next(self) -> _Order | None:
        try:
            return self._orders.get_nowait()
        except Empty:
            self._idle.release()
            return self._orders.get()
