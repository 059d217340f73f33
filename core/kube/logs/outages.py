"""Tracks log outages: an outage that interrupts many streams is reported once, and so is its end."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.kube.logs.lines import LogLost, LogResumed
from core.support.errors import Trouble, Unreachable

LogKey = tuple[str, str, str]
"""Namespace, pod and container of a log; all are empty for the whole API server."""

_API: LogKey = ("", "", "")


class Outages:
    """The log outages of a cluster, shared by all its log streams."""

    def __init__(self) -> None:
        self._since: dict[LogKey, float] = {}
        self._ended: dict[LogKey, float] = {}

    def lost(self, place: LogKey, trouble: Trouble, began: float) -> Sequence[LogLost]:
        """The records to report after an attempt to read a log, started at `began`, has failed."""
        return self._lost(_API if isinstance(trouble, Unreachable) else place, trouble.what, began)

    def api_lost(self, reason: str, began: float) -> Sequence[LogLost]:
        """The records to report when the pods of the cluster cannot be watched."""
        return self._lost(_API, reason, began)

    def resumed(self, place: LogKey = _API) -> Sequence[LogResumed]:
        """The records to report when a log is read again, or when the API server answers again."""
        return [record for outage in dict.fromkeys((_API, place)) if (record := self._end_outage(outage))]

    def _lost(self, place: LogKey, reason: str, began: float) -> Sequence[LogLost]:
        # An attempt that started before the end of an outage may fail after it: this is not a new outage.
        if place in self._since or began < self._ended.get(place, began):
            return ()
        self._since[place] = now()
        namespace, pod, container = place
        return [LogLost(pod, container, reason, namespace)]

    def _end_outage(self, place: LogKey) -> LogResumed | None:
        since = self._since.pop(place, None)
        if since is None:
            return None
        self._ended[place] = now()
        namespace, pod, container = place
        return LogResumed(pod, container, now() - since, namespace)


def now() -> float:
    """The clock for the start times of attempts."""
    return asyncio.get_running_loop().time()
