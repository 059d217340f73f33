"""A thread with an event loop of its own, on which the parts of the backend that use the database run.

The store is synchronous, and steps use it between their awaits. Moving whole calls to one other loop keeps every
transaction on one thread, and keeps the caller's loop free while SQLite waits for its lock.
"""

from __future__ import annotations

import asyncio
import inspect
import threading
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, aclosing, asynccontextmanager, suppress
from functools import partial
from typing import Any, Generic, TypeVar, cast

T = TypeVar("T")

READ_AHEAD = 64
"""How far a stream may be ahead of its reader; otherwise each element would wait for two thread switches."""

_END = object()


class Worker:
    """Runs calls on its thread, which starts with the first of them."""

    def __init__(self) -> None:
        self._thread: _LoopThread | None = None

    def host(self, part: T) -> T:
        """A proxy whose coroutines, async generators and async context managers run on the worker."""
        return cast("T", _Proxy(part, self))

    async def call(self, function: Callable[[], Awaitable[T]]) -> T:
        """Await a function on the worker; a cancellation is passed on, and raised after the function has ended."""
        if isinstance(threading.current_thread(), _LoopThread):
            return await function()
        thread, call = self._started(), _Call(function)
        thread.schedule(call.start)
        ended, cancellation = asyncio.wrap_future(call.ended), None
        while not ended.done():
            try:
                await asyncio.wait([ended])
            except asyncio.CancelledError as error:
                cancellation = error
                thread.schedule(call.cancel)
        returned = call.outcome.result()
        if cancellation is not None:
            raise cancellation
        return returned

    async def stream(
        self, open_stream: Callable[[], AsyncGenerator[T, None]], read_ahead: int = READ_AHEAD
    ) -> AsyncGenerator[T, None]:
        """Iterate over a generator on the worker, in one task from its start to its clean-up."""
        thread, loop = self._started(), asyncio.get_running_loop()
        arrived, credit = asyncio.Queue[Any](), asyncio.Semaphore(read_ahead)

        async def pump() -> None:
            async with aclosing(open_stream()) as source:
                async for element in source:
                    loop.call_soon_threadsafe(arrived.put_nowait, element)
                    await credit.acquire()

        pumping = asyncio.create_task(self.call(pump))
        pumping.add_done_callback(lambda _: arrived.put_nowait(_END))
        try:
            while (element := await arrived.get()) is not _END:
                yield element
                thread.schedule(credit.release)
            await pumping
        finally:
            pumping.cancel()
            await asyncio.gather(pumping, return_exceptions=True)

    @asynccontextmanager
    async def enter(self, open_context: Callable[[], AbstractAsyncContextManager[T]]) -> AsyncIterator[T]:
        """Hold a context manager on the worker; an error in the block reaches it as `GeneratorExit`."""

        async def hold() -> AsyncGenerator[T, None]:
            async with open_context() as resource:
                yield resource

        async with aclosing(self.stream(hold, read_ahead=0)) as holding:
            yield await anext(holding)
            await anext(holding, None)

    async def close(self) -> None:
        """Cancel what is still running, and wait for the thread to end."""
        thread, self._thread = self._thread, None
        if thread is not None:
            thread.schedule(thread.loop.stop)
            await asyncio.to_thread(thread.join)

    def _started(self) -> _LoopThread:
        if self._thread is None:
            self._thread = _LoopThread()
            self._thread.start()
        return self._thread


class _LoopThread(threading.Thread):
    """A daemon thread, so that a call that hangs cannot keep an interrupted program alive."""

    def __init__(self) -> None:
        super().__init__(name="gondolier-backend", daemon=True)
        self.loop = asyncio.new_event_loop()

    def run(self) -> None:
        # On exit the runner cancels the remaining tasks and closes the loop, as `asyncio.run` does.
        with asyncio.Runner(loop_factory=lambda: self.loop):
            self.loop.run_forever()

    def schedule(self, callback: Callable[[], object]) -> None:
        """Call a function on the loop, in the order of scheduling."""
        # A closed loop has ended all its calls, so there is nothing left to cancel or to wake.
        with suppress(RuntimeError):
            self.loop.call_soon_threadsafe(callback)


class _Call(Generic[T]):
    """One call; `start` and `cancel` run on the worker, and `outcome` is set before `ended`."""

    def __init__(self, function: Callable[[], Awaitable[T]]) -> None:
        self.outcome: Future[T] = Future()
        self.ended: Future[None] = Future()
        self._function = function

    def start(self) -> None:
        self._task = asyncio.create_task(self._run())
        self._task.add_done_callback(self._finish)

    def cancel(self) -> None:
        self._task.cancel()

    async def _run(self) -> None:
        try:
            self.outcome.set_result(await self._function())
        except BaseException as error:
            # Also `SystemExit` from a callback of a command, which would otherwise stop the worker's loop.
            self.outcome.set_exception(error)

    def _finish(self, task: asyncio.Task[None]) -> None:
        if not self.outcome.done():
            self.outcome.set_exception(asyncio.CancelledError())
        self.ended.set_result(None)


class _Proxy:
    """Forwards the asynchronous methods of a part to a worker; its other attributes are used directly."""

    def __init__(self, part: object, worker: Worker) -> None:
        self._part = part
        self._worker = worker

    def __getattr__(self, name: str) -> Any:
        method, worker = getattr(self._part, name), self._worker

        async def call(*arguments: Any, **keywords: Any) -> Any:
            return await worker.call(partial(method, *arguments, **keywords))

        if inspect.iscoroutinefunction(method):
            return call
        if inspect.isasyncgenfunction(method):
            return lambda *arguments, **keywords: worker.stream(partial(method, *arguments, **keywords))
        if inspect.isasyncgenfunction(getattr(method, "__wrapped__", None)):
            return lambda *arguments, **keywords: worker.enter(partial(method, *arguments, **keywords))
        return method
