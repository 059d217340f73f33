"""Threads for blocking calls, which do not keep the program from exiting while a request is still waiting."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import Executor, Future
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any, ParamSpec, TypeVar

Params = ParamSpec("Params")
Result = TypeVar("Result")

_PendingCall = tuple[Future[Any], Callable[[], Any]]


class DaemonThreadPool(Executor):
    """A pool of at most `most` threads, started as needed.

    Unlike those of the standard library's pool they are daemon threads, for which the interpreter does not wait.
    """

    def __init__(self, max_workers: int, name: str) -> None:
        self._max_workers = max_workers
        self._name = name
        self._queue: SimpleQueue[_PendingCall | None] = SimpleQueue()
        self._idle = threading.Semaphore(0)
        self._started: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._stopped = False

    def submit(self, fn: Callable[Params, Result], /, *args: Params.args, **kwargs: Params.kwargs) -> Future[Result]:
        """Run the call in the next free thread. Raises `RuntimeError` after `stop`."""
        future: Future[Result] = Future()
        with self._lock:
            if self._stopped:
                raise RuntimeError("the threads were stopped")
            self._queue.put((future, partial(fn, *args, **kwargs)))
            if len(self._started) < self._max_workers and not self._idle.acquire(blocking=False):
                self._start_thread()
        return future

    def stop(self, timeout: float) -> None:
        """Accept no more calls; return when all threads have ended, or after `timeout` seconds."""
        with self._lock:
            self._stopped = True
            self._cancel_pending()
            for _ in self._started:
                self._queue.put(None)
        deadline = time.monotonic() + timeout
        for thread in self._started:
            thread.join(max(0.0, deadline - time.monotonic()))

    def _start_thread(self) -> None:
        thread = threading.Thread(target=self._serve, name=f"{self._name}-{len(self._started)}", daemon=True)
        self._started.append(thread)
        thread.start()

    def _cancel_pending(self) -> None:
        while True:
            try:
                pending = self._queue.get_nowait()
            except Empty:
                return
            if pending is not None:
                pending[0].cancel()

    def _serve(self) -> None:
        while (pending := self._next()) is not None:
            future, call = pending
            if not future.set_running_or_notify_cancel():
                continue
            try:
                future.set_result(call())
            except BaseException as error:
                future.set_exception(error)

    def _next(self) -> _PendingCall | None:
        try:
            return self._queue.get_nowait()
        except Empty:
            self._idle.release()
            return self._queue.get()
