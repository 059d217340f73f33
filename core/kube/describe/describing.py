"""Builds the description of an object: metadata, details of its kind, and events."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime

from core.agent.common.periods import age_text
from core.api.built_in import built_in
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.describe.allocation import allocation
from core.kube.describe.formatting import Object, as_text, fields, key_value_lines, section, table
from core.kube.describe.kinds import DESCRIBERS, describe_generic
from core.kube.objects.editing import read_object
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.events import event_count
from core.support.errors import Trouble
from core.support.redact.objects import hide_copies

_MOST_EVENTS = 30
_LONG_AGO = datetime.min.replace(tzinfo=UTC)


async def describe(cluster: Cluster, target: Target) -> str:
    """Describe an object.

    Raises:
        Trouble: the object no longer exists, or the server does not answer.
    """
    manifest = await read_object(cluster, target)
    lines = description(manifest)
    lines += await allocation(cluster, manifest) if target.kind.built_in == "Node" else []
    lines += section("Events", await _events(cluster, replace(target, uid=manifest["metadata"].get("uid", ""))))
    return "\n".join(lines) + "\n"


def description(manifest: Object) -> list[str]:
    """The lines that describe an object, without its events."""
    metadata = hide_copies(manifest)["metadata"]
    pairs = [("Name", metadata["name"])]
    pairs += [("Namespace", metadata["namespace"])] if metadata.get("namespace") else []
    pairs += [
        ("Kind", f"{manifest.get('kind', '')} ({manifest.get('apiVersion', '')})"),
        ("Labels", key_value_lines(metadata.get("labels"))),
        ("Annotations", key_value_lines(metadata.get("annotations"))),
        ("Created", as_text(metadata.get("creationTimestamp"))),
    ]
    if owners := metadata.get("ownerReferences"):
        pairs.append(("Owned by", ", ".join(f"{owner['kind']} {owner['name']}" for owner in owners)))
    if deleted_at := metadata.get("deletionTimestamp"):
        finalizers = ", ".join(metadata.get("finalizers") or ())
        pairs.append(("Deleted", f"{deleted_at}{', held by ' + finalizers if finalizers else ''}"))
    describer = DESCRIBERS.get(built_in(str(manifest.get("apiVersion", "")), str(manifest.get("kind"))))
    return [*fields(pairs), *(describer or describe_generic)(manifest)]


async def _events(cluster: Cluster, target: Target) -> list[str]:
    selector = f"involvedObject.name={target.name},involvedObject.kind={target.kind.kind}"
    path = paths.events(target.namespace) if target.namespace else paths.collection("v1", "events")
    try:
        events = await cluster.list(path, EventRow, fields=selector)
    except Trouble as trouble:
        return [f"the events cannot be read: {trouble}"]
    matching = [event for event in events if event.involved_object.refers_to(target)]
    return event_lines(matching, datetime.now(UTC))


def event_lines(events: Sequence[EventRow], now: datetime) -> list[str]:
    """The latest events as a table, oldest first."""
    newest = sorted(events, key=lambda event: event_time(event) or _LONG_AGO)[-_MOST_EVENTS:]
    rows = [
        [_ago(event, now), event.type, event.reason, f"x{event_count(event)}", " ".join(event.message.split())]
        for event in newest
    ]
    return table(["Ago", "Type", "Reason", "Count", "Message"], rows) if rows else ["none"]


def _ago(event: EventRow, now: datetime) -> str:
    moment = event_time(event)
    return "?" if moment is None else age_text(max(0, int((now - moment).total_seconds())))
