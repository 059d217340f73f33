"""Distributes a run's events to any number of listeners without blocking the run."""

from __future__ import annotations

import asyncio
import logging
import queue
import threading
import time
from collections import deque
from collections.abc import Callable

from core.engine.events import DowntimeMeasured, Event, EventsMissed

BACKLOG = 20_000
"""Number of events kept for listeners that subscribe later."""

Listener = Callable[[Event], None]

_log = logging.getLogger(__name__)


class Subscription:
    """The events for one listener: an async iterator that ends once the bus is closed and all events are read.

    It buffers at most `size` events. Older ones are dropped, and `EventsMissed` reports their number.
    """

    def __init__(self, size: int, bus: Bus, backlog: tuple[Event, ...] = ()) -> None:
        self._buffer: deque[Event] = deque(backlog)
        self._size = max(size, len(backlog))
        self._missed = 0
        self._closed = False
        self._arrived = asyncio.Event()
        self._bus = bus

    def put(self, event: Event) -> None:
        """Add an event without blocking."""
        if len(self._buffer) >= self._size:
            self._missed += not isinstance(self._buffer.popleft(), DowntimeMeasured)
        self._buffer.append(event)
        self._arrived.set()

    def end(self) -> None:
        """End the iteration after the buffered events."""
        self._closed = True
        self._arrived.set()

    def close(self) -> None:
        """Unsubscribe."""
        self._bus.forget(self)
        self.end()

    def __aiter__(self) -> Subscription:
        return self

    async def __anext__(self) -> Event:
        while not self._buffer and not self._missed:
            if self._closed:
                raise StopAsyncIteration
            self._arrived.clear()
            await self._arrived.wait()
        if self._missed:
            missed, self._missed = self._missed, 0
            return EventsMissed(time=time.time(), count=missed)
        return self._buffer.popleft()


class _ListenerThread:
    """Calls one listener in a separate thread, so that a blocking one (a full pipe) does not block the others."""

    def __init__(self, listener: Listener, size: int) -> None:
        self._listener = listener
        self._queue: queue.Queue[Event | None] = queue.Queue(size)
        self._missed = 0
        self._thread = threading.Thread(target=self._work, name="gondolier-listener", daemon=True)
        self._thread.start()

    def put(self, event: Event | None) -> None:
        while True:
            try:
                return self._queue.put_nowait(event)
            except queue.Full:
                self._drop_oldest()

    def _drop_oldest(self) -> None:
        try:
            self._queue.get_nowait()
            self._missed += 1
        except queue.Empty:
            return  # the listener's thread has emptied the queue in the meantime

    def join(self, seconds: float) -> None:
        self._thread.join(seconds)

    def _work(self) -> None:
        while (event := self._queue.get()) is not None:
            if self._missed:
                missed, self._missed = self._missed, 0
                self._call(EventsMissed(time=time.time(), count=missed))
            self._call(event)

    def _call(self, event: Event) -> None:
        try:
            self._listener(event)
        except Exception:
            _log.exception("a listener failed on %s", type(event).__name__)


class Bus:
    """Passes events to all listeners in order; must be used from one event loop.

    `publish` never blocks or raises, whatever the listeners do. Of the downtimes, only the latest are kept.
    """

    def __init__(self, backlog: int = BACKLOG) -> None:
        self._backlog: deque[Event] = deque(maxlen=backlog)
        self._dropped = 0
        self.latest_downtime: DowntimeMeasured | None = None
        self._subscriptions: list[Subscription] = []
        self._threads: list[_ListenerThread] = []
        self._closed = False

    def publish(self, event: Event) -> None:
        """Pass an event to all listeners; does nothing after `close`."""
        if self._closed:
            return
        if isinstance(event, DowntimeMeasured):
            self.latest_downtime = event
        else:
            self._dropped += len(self._backlog) == self._backlog.maxlen
            self._backlog.append(event)
        for subscription in self._subscriptions:
            subscription.put(event)
        for thread in self._threads:
            thread.put(event)

    def listen(self, listener: Listener, size: int = 10_000) -> None:
        """Call a function with every future event, in a separate thread; its exceptions are logged."""
        self._threads.append(_ListenerThread(listener, size))

    def subscribe(self, size: int = 10_000, replay: bool = False) -> Subscription:
        """Subscribe to future events, with `replay` also to the previous ones."""
        subscription = Subscription(size, self, self._past_events() if replay else ())
        if self._closed:
            subscription.end()
        else:
            self._subscriptions.append(subscription)
        return subscription

    def _past_events(self) -> tuple[Event, ...]:
        if not self._dropped:
            return tuple(self._backlog)
        return (EventsMissed(time=time.time(), count=self._dropped), *self._backlog)

    def forget(self, subscription: Subscription) -> None:
        """Remove a subscription."""
        if subscription in self._subscriptions:
            self._subscriptions.remove(subscription)

    async def close(self, timeout: float = 2.0) -> None:
        """End all subscriptions; listeners in threads get `timeout` seconds to process their remaining events."""
        self._closed = True
        for subscription in self._subscriptions:
            subscription.end()
        for thread in self._threads:
            thread.put(None)
        deadline = time.monotonic() + timeout
        for thread in self._threads:
            await asyncio.to_thread(thread.join, max(0.0, deadline - time.monotonic()))
