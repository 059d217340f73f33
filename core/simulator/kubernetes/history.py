"""The event history of objects, and subscriptions to it."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterable
from typing import Any, Literal

import msgspec

from core.simulator.kubernetes.errors import gone

EventType = Literal["ADDED", "MODIFIED", "DELETED", "BOOKMARK"]

_MAX_EVENTS = 10_000
# A subscriber with more unread events gets the error that its version is too old, as from etcd.
_MAX_QUEUE = 20_000


class _Labels(msgspec.Struct, frozen=True, rename="camel"):
    """The metadata that selectors need, decoded without the rest of the object."""

    labels: dict[str, str] | None = None


class _LabelledObject(msgspec.Struct, frozen=True):
    metadata: _Labels


class Event:
    """A change of an object. `raw` is the object's JSON after the change; for a deleted object, its last state.

    `before` is the object before the change, None for a new one. All subscribers share both; derived values are
    computed once.
    """

    __slots__ = ("_line", "before", "name", "namespace", "raw", "resource", "type", "version")

    def __init__(
        self,
        type: EventType,
        resource: str,
        key: tuple[str, str],
        raw: bytes,
        version: int,
        *,
        before: bytes | None = None,
    ) -> None:
        self.type = type
        self.resource = resource
        self.namespace, self.name = key
        self.raw = raw
        self.version = version
        self.before = before
        self._line = b""

    @property
    def object(self) -> dict[str, Any]:
        """The object, decoded separately for each caller."""
        obj: dict[str, Any] = msgspec.json.decode(self.raw)
        return obj

    @property
    def line(self) -> bytes:
        """The event as a watch sends it."""
        if not self._line:
            self._line = b'{"type":"%s","object":%s}\n' % (self.type.encode(), self.raw)
        return self._line


def labels_of(raw: bytes) -> dict[str, str]:
    """An object's labels, decoded without the rest of the object."""
    return msgspec.json.decode(raw, type=_LabelledObject).metadata.labels or {}


class Subscription:
    """The events of some resources from a version on: an asynchronous iterator that ends when it is closed."""

    def __init__(self, history: History, resources: tuple[str, ...], past: Iterable[Event]) -> None:
        self.resources = resources
        self._history = history
        self._queue: deque[Event] = deque(past)
        self._arrived = asyncio.Event()
        self._closed = False
        self._fell_behind = False

    def __aiter__(self) -> Subscription:
        return self

    async def __anext__(self) -> Event:
        while not self._queue and not self._closed:
            self._arrived.clear()
            await self._arrived.wait()
        if self._queue:
            return self._queue.popleft()
        raise self._end()

    async def batch(self) -> list[Event]:
        """All pending events; waits for at least one. Raises StopAsyncIteration once closed."""
        events = [await self.__anext__(), *self._queue]
        self._queue.clear()
        return events

    @property
    def pending(self) -> int:
        """The number of pending events."""
        return len(self._queue)

    def drain(self) -> list[Event]:
        """All pending events, without waiting. Raises ApiError 410 if too many had accumulated."""
        if self._fell_behind:
            raise self._end()
        events = list(self._queue)
        self._queue.clear()
        return events

    def close(self) -> None:
        """End the subscription and wake its reader."""
        self._history.unsubscribe(self)
        self._closed = True
        self._arrived.set()

    def put(self, event: Event) -> None:
        """Queue an event; a subscription with too many pending events is closed."""
        self._queue.append(event)
        self._arrived.set()
        if len(self._queue) > _MAX_QUEUE:
            self._queue.clear()
            self._fell_behind = True
            self.close()

    def _end(self) -> Exception:
        return gone(0, self._history.oldest) if self._fell_behind else StopAsyncIteration()


class History:
    """The latest events of all resources, and their subscribers; `oldest` is the first version to resume from."""

    def __init__(self) -> None:
        self.oldest = 0
        self._events: deque[Event] = deque()
        self._subscribers: dict[str, list[Subscription]] = {}
        self._of_all_resources: list[Subscription] = []

    def add(self, event: Event) -> None:
        """Store an event and pass it to its subscribers."""
        self._events.append(event)
        if len(self._events) > _MAX_EVENTS:
            self.oldest = self._events.popleft().version
        for subscription in self.subscribers(event.resource):
            subscription.put(event)

    def compact(self, version: int) -> None:
        """Discard all events up to this version."""
        self.oldest = max(self.oldest, version)
        while self._events and self._events[0].version <= version:
            self._events.popleft()

    def subscribe(self, resources: tuple[str, ...], since: int | None) -> Subscription:
        """Subscribe to resources (default: all), from the version after `since` or from now on.

        Raises:
            ApiError: 410, the history does not reach back to `since`.
        """
        if since is not None and since < self.oldest:
            raise gone(since, self.oldest)
        subscription = Subscription(self, resources, self._past(resources, since))
        for resource in resources:
            self._subscribers.setdefault(resource, []).append(subscription)
        if not resources:
            self._of_all_resources.append(subscription)
        return subscription

    def subscribers(self, resource: str) -> list[Subscription]:
        """The subscribers of a resource, including those of all resources."""
        return [*self._subscribers.get(resource, ()), *self._of_all_resources]

    def unsubscribe(self, subscription: Subscription) -> None:
        """Remove a subscription."""
        for group in (
            self._of_all_resources,
            *(self._subscribers.get(resource, []) for resource in subscription.resources),
        ):
            if subscription in group:
                group.remove(subscription)

    def _past(self, resources: tuple[str, ...], since: int | None) -> list[Event]:
        if since is None:
            return []
        events: list[Event] = []
        for event in reversed(self._events):
            if event.version <= since:
                break
            if not resources or event.resource in resources:
                events.append(event)
        return events[::-1]
