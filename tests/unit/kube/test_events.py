"""The table of events."""

from __future__ import annotations

import msgspec

from core.api.objects import ClusterRef
from core.api.tables import LiveRow
from core.kube.rows import EventRow
from core.kube.tables.events import order
from core.kube.tables.kinds import TYPED

_KIND = next(typed.kind for typed in TYPED if typed.kind.kind == "Event")


def _event(name: str, seen: str, version: str) -> LiveRow:
    thing = {
        "metadata": {"name": name, "namespace": "default", "resourceVersion": version},
        "involvedObject": {"kind": "Pod", "name": "web"},
        "lastTimestamp": seen,
    }
    return LiveRow(name, ClusterRef("lab", "alpha"), _KIND, msgspec.convert(thing, EventRow))


def test_events_of_the_same_second_are_sorted_by_version() -> None:
    events = [
        _event("scheduled", "2026-05-01T12:00:00Z", "9"),
        _event("started", "2026-05-01T12:00:00Z", "11"),
        _event("killed", "2026-05-01T12:00:07Z", "8"),
    ]
    assert [event.key for event in sorted(events, key=order)] == ["killed", "started", "scheduled"]
