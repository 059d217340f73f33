"""Events (kubernetes/pkg/printers/internalversion: printEvent)."""

from __future__ import annotations

from dataclasses import replace

from core.api.tables import Health, LiveRow, SortKey
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.columns import NAMESPACE, age_column, number, text


def health(event: EventRow) -> Health:
    """Warnings need attention."""
    return "warn" if event.type == "Warning" else "good"


def object_text(event: EventRow) -> str:
    """The OBJECT column of kubectl: "pod/web-1"."""
    return f"{event.involved_object.kind.lower()}/{event.involved_object.name}"


def order(live: LiveRow) -> SortKey:
    """Newest first; events of the same second are sorted by resource version."""
    last_seen, version = event_time(live.row), live.row.metadata.resource_version
    return (-last_seen.timestamp() if last_seen else 0, -int(version) if version.isdecimal() else 0)


def event_count(event: EventRow) -> int:
    """How often the event occurred."""
    return event.series.count if event.series else event.count or 1


COLUMNS = (
    NAMESPACE,
    replace(age_column("LAST SEEN", event_time), sort=order),
    text("TYPE", lambda row: str(row.type), wide=True),
    text("REASON", lambda row: str(row.reason)),
    text("OBJECT", object_text),
    text("MESSAGE", lambda row: " ".join(row.message.split())),
    number("COUNT", event_count, wide=True),
)
