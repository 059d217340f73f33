"""Events (kubernetes/pkg/printers/internalversion: printEvent)."""

from __future__ import annotations

from dataclasses import replace

from core.api.tables import Health, LiveRow, SortKey
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.columns import NAMESPACE, number, since, text


def health(event: EventRow) -> Health:
    """Warnings need attention."""
    return "warn" if event.type == "Warning" else "good"


def about(event: EventRow) -> str:
    """The OBJECT column of kubectl: "pod/web-1"."""
    return f"{event.involved_object.kind.lower()}/{event.involved_object.name}"


def order(live: LiveRow) -> SortKey:
    """Newest first; events of the same second are sorted by resource version."""
    last_seen, version = event_time(live.row), live.row.metadata.resource_version
    return (-last_seen.timestamp() if last_seen else 0, -int(version) if version.isdecimal() else 0)


def count(event: EventRow) -> int:
    """How often the event occurred."""
    return event.series.count if event.series else event.count or 1


COLUMNS = (
    NAMESPACE,
    replace(since("LAST SEEN", event_time), sort=order),
    text("TYPE", lambda row: str(row.type), wide=True),
    text("REASON", lambda row: str(row.reason)),
    text("OBJECT", about),
    text("MESSAGE", lambda row: " ".join(row.message.split())),
    number("COUNT", count, wide=True),
)
