"""Events expire after an hour; only the latest 10,000 are kept."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Key
from core.simulator.kubernetes.work_loop import cancel_tasks, follow

MAX_EVENTS = 10_000
HOUR = 3600.0


@dataclass(slots=True)
class EventExpiry:
    """Removes old events between `start` and `stop`; an event's age counts from its last change that was seen here."""

    objects: Objects
    clock: Callable[[], float]
    limit: int = MAX_EVENTS
    _changed_at: OrderedDict[Key, float] = field(default_factory=OrderedDict)
    _tasks: Sequence[asyncio.Task[None]] = ()

    async def start(self) -> None:
        """Start the task and return at once."""
        self._tasks = [asyncio.create_task(follow(self.objects, ["events"], self._record_all, self._handle))]

    async def stop(self) -> None:
        """Stop the task; the remaining events are kept."""
        await cancel_tasks(self._tasks)

    def _record_all(self) -> None:
        now, known = self.clock(), self._changed_at
        self._changed_at = OrderedDict((key, known.get(key, now)) for key, _ in self.objects.items("events"))

    def _handle(self, events: list[Event]) -> None:
        for event in events:
            key = (event.namespace, event.name)
            self._changed_at.pop(key, None)
            if event.type != "DELETED":
                self._changed_at[key] = self.clock()
        self._expire()

    def _expire(self) -> None:
        """Remove the oldest events first; checking whenever events arrive is often enough."""
        limit = self.clock() - HOUR
        while self._changed_at and (
            len(self._changed_at) > self.limit or next(iter(self._changed_at.values())) < limit
        ):
            key, _ = self._changed_at.popitem(last=False)
            self.objects.remove("events", *key)
