"""The events of an engine and their listeners."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

from core.simulator.docker.records import Body, DockerContainer

_MAX_PENDING = 256
"""The largest number of events that wait for a listener. Further events are dropped for it."""


class Events:
    """Distributes events to a queue for each listener."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._listeners: set[asyncio.Queue[Body]] = set()

    def subscribe(self) -> asyncio.Queue[Body]:
        """Subscribe; returns the queue for new events."""
        queue: asyncio.Queue[Body] = asyncio.Queue(_MAX_PENDING)
        self._listeners.add(queue)
        return queue

    def unsubscribe(self, queue: asyncio.Queue[Body]) -> None:
        """End a subscription."""
        self._listeners.discard(queue)

    def publish_container(self, action: str, container: DockerContainer, **extra_attributes: str) -> None:
        """Publish an event of a container."""
        attributes = {**container.labels, "image": container.reference, "name": container.name, **extra_attributes}
        self.publish("container", action, container.id, attributes)

    def publish(self, kind: str, action: str, id: str, attributes: Mapping[str, str]) -> None:
        """Publish an event."""
        now = self._clock()
        actor = {"ID": id, "Attributes": dict(attributes)}
        event: Body = {"Type": kind, "Action": action, "Actor": actor, "scope": "local", "time": int(now)}
        event |= {"timeNano": int(now * 1e9)}
        if kind == "container":
            event |= {"status": action, "id": id, "from": attributes.get("image", "")}
        for queue in self._listeners:
            if not queue.full():
                queue.put_nowait(event)


def matches_filters(event: Body, filters: Mapping[str, Any]) -> bool:
    """Whether an event matches the API's filters: any value of each filter, and all filters."""
    return all(any(_matches(event, name, value) for value in values) for name, values in filters.items())


def _matches(event: Body, name: str, value: str) -> bool:
    attributes: dict[str, str] = event["Actor"]["Attributes"]
    match name:
        case "type":
            return bool(event["Type"] == value)
        case "event":
            return bool(event["Action"] == value)
        case "container":
            named = event["Actor"]["ID"].startswith(value) or attributes.get("name") == value
            return bool(event["Type"] == "container" and named)
        case "label":
            return has_label(attributes, value)
    return True


def has_label(labels: Mapping[str, str], selector: str) -> bool:
    """Whether a label matches "NAME" or "NAME=VALUE"."""
    name, equals, value = selector.partition("=")
    return name in labels and (not equals or labels[name] == value)
