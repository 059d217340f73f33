"""Records events like the real components: repeated events are counted, not stored again."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable

from core.simulator.kubernetes.objects import ApiError, Objects
from core.simulator.kubernetes.unstructured import Object, format_time, new_object

_MAX_CACHED = 2_000


class Recorder:
    """Records the events of one component. Errors caused by a missing namespace or object are ignored.

    Event names increase with time, like real ones, so that an object's events are listed in order.
    """

    def __init__(self, objects: Objects, clock: Callable[[], float], component: str, host: str = "") -> None:
        self._objects = objects
        self._clock = clock
        self._component = component
        self._host = host
        self._names: OrderedDict[tuple[str, ...], str] = OrderedDict()
        self._last = 0

    def record(self, involved_object: Object, reason: str, message: str, type: str = "Normal") -> None:
        """Record an event; `involved_object` is an object reference."""
        namespace = involved_object.get("namespace") or "default"
        name = self._name((namespace, involved_object["name"], involved_object.get("uid", ""), type, reason, message))
        existing = self._objects.get("events", namespace, name)
        now = format_time(self._clock())
        try:
            if existing is None:
                event = self._event({"name": name, "namespace": namespace}, involved_object, reason, message, type)
                self._objects.create("events", event | {"firstTimestamp": now, "lastTimestamp": now, "count": 1})
            else:
                repetition = {"count": existing.get("count", 1) + 1, "lastTimestamp": now}
                self._objects.update("events", existing | repetition, expected="")
        except ApiError as error:
            # A terminating namespace accepts no events.
            if error.status not in (403, 404, 409):
                raise

    def _name(self, identity: tuple[str, ...]) -> str:
        """The event's name: the same for a repeated event, as long as it is cached."""
        name = self._names.pop(identity, "")
        if not name:
            self._last = max(self._last + 1, int(self._clock() * 1e9))
            name = f"{identity[1]}.{self._last:x}"
        self._names[identity] = name
        if len(self._names) > _MAX_CACHED:
            self._names.popitem(last=False)
        return name

    def _event(self, metadata: Object, involved_object: Object, reason: str, message: str, type: str) -> Object:
        source = {"component": self._component} | ({"host": self._host} if self._host else {})
        return new_object(
            "events",
            metadata,
            involvedObject=involved_object,
            reason=reason,
            message=message,
            type=type,
            source=source,
            eventTime=None,
            reportingComponent=self._component,
            reportingInstance=self._host,
        )
