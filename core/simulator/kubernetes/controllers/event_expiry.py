"""Events expire after an hour; only the latest 10,000 are kept."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from dataclasses import dataclass, field

from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.objects import ApiError, Objects
from core.simulator.kubernetes.unstructured import Key

MAX_EVENTS = 10_000
HOUR = 3600.0


@dataclass(slots=True)
class EventExpiry:
    """Removes old events between `start` and `stop`; an event's age counts from its last change that was seen here."""

    objects: Objects
    clock: Callable[[], float]
    limit: int = MAX_EVENTS
    _changed_at: OrderedDict[Key, float] = field(default_factory=OrderedDict)
    _task: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Start the task and return at once."""
        self._task = asyncio.create_task(self._run())

    async def stop(self) -> None:
        """Stop the task; the remaining events are kept."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run(self) -> None:
        while True:
            subscription = self.objects.subscribe("events")
            try:
                now = self.clock()
                self._changed_at = OrderedDict(
                    (key, self._changed_at.get(key, now)) for key, _ in self.objects.items("events")
                )
                while True:
                    for event in await subscription.batch():
                        self._record(event)
                    self._expire()
            except ApiError as error:
                if error.status != 410:
                    raise
            finally:
                subscription.close()

    def _record(self, event: Event) -> None:
        key = (event.namespace, event.name)
        self._changed_at.pop(key, None)
        if event.type != "DELETED":
            self._changed_at[key] = self.clock()

    def _expire(self) -> None:
        """Remove the oldest events first; checking whenever events arrive is often enough."""
        limit = self.clock() - HOUR
        while self._changed_at and (
            len(self._changed_at) > self.limit or next(iter(self._changed_at.values())) < limit
        ):
            key, _ = self._changed_at.popitem(last=False)
            self.objects.remove("events", *key)
