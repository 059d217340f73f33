"""The overview of an environment or one of its parts: verdict, addresses, usage, upkeep, parts and details."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from core.api.data_ages import age_of_copy, data_title
from core.api.health import BACKUPS_ON_SCHEDULE, impact_parts
from core.api.home.versions import KnownVersions
from core.api.status import EndpointStatus
from tui.main.pane.application_page import ApplicationPage, answer_text
from tui.main.pane.facts import detail_rows, machines_of, member_rows, parts_of
from tui.main.pane.hints import Hints
from tui.main.pane.other_workloads import fault_rows, others_overview
from tui.main.pane.readings import Readings
from tui.main.pane.sheet import ADDRESSES, Sheet, SheetRow
from tui.main.pane.usage_rows import container_rows, usage_rows
from tui.main.pane.verdict import component_rows, condition_rows, verdict
from tui.objects.endpoints import address_of, endpoints_of, name_of, no_endpoints, state_behind, widest_by_port
from tui.state.newer_versions import newer_versions
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.health import age
from tui.widgets.text import Link, Span

_MOST_ADDRESSES = _MOST_DATA = 8


def environment_overview(line: TreeLine, readings: Readings, shared: SharedState) -> Sheet:
    """The overview of a tree item. Unless the item is healthy, its conditions come before usage and upkeep."""
    hints, now = Hints(line, shared), shared.clock()
    if line.kind in ("undeclared", "fault"):
        return others_overview(line, readings.diagnosis.value or "", hints)
    own = line.component if line.is_component else None
    page = ApplicationPage(line, line.component, readings, hints, now) if line.has_page and line.component else None
    routine = {
        "Usage": [*usage_rows(line, shared), *container_rows(line, readings.containers, shared.glyphs)],
        "Upkeep": list(_upkeep_rows(line, readings, hints, now)),
    }
    health = {
        "Faults": list(fault_rows(line, own.faults)) if own else [],
        "Conditions": list(condition_rows(line, own, hints)) if own else [],
        "Components": list(component_rows(line)),
    }
    sections: dict[str, Sequence[SheetRow]] = {
        ADDRESSES: list(_address_rows(line, readings, hints, page)),
        **(page.sections() if page else {}),
        "If this machine dies": list(_impact_rows(line)),
        **(routine | health if line.state == "ready" else health | routine),
        **member_rows(line),
        "Details": [*detail_rows(line), SheetRow("no diagnosis", readings.diagnosis.trouble)],
    }
    top = verdict(line, readings.diagnosis.value or "", hints, now)
    summary = ", ".join(filter(None, (answer_text(line) if page else "", top.summary)))
    return top._replace(summary=summary, sections=sections, section_keys=page.section_keys() if page else {})


def _impact_rows(line: TreeLine) -> Iterator[SheetRow]:
    for node in machines_of(line) if line.kind in ("machine", "host") and line.branch.stale_since is None else ():
        parts = impact_parts(node.impact) or {"": "nothing stops, and no data is lost"} if node.impact else {}
        yield from (SheetRow(label, names) for label, names in parts.items())


def _address_rows(line: TreeLine, readings: Readings, hints: Hints, page: ApplicationPage | None) -> Iterator[SheetRow]:
    if line.kind in ("control-plane", "workers", "pool", "machine", "other"):
        return
    if readings.endpoints.value is None:
        yield SheetRow("unknown", readings.endpoints.trouble)
        return
    endpoints = endpoints_of(line, readings.endpoints.value)
    ports = widest_by_port(endpoints)
    shown = ports[:_MOST_ADDRESSES]
    width = max((len(address_of(port[0])) for port in shown), default=0)
    yield from (_address_row(line, port, width, page.audience(port[0]) if page else "") for port in shown)
    if not ports:
        yield SheetRow("", (Span(no_endpoints(line), "dim"),))
    elif shown != ports and (key := hints.binding("pane.endpoints", "")[:1]):
        yield SheetRow("", (Span("press ", "dim"), *key, Span(f" for all {len(ports)} ports", "dim")))


def _address_row(line: TreeLine, port: Sequence[EndpointStatus], width: int, audience: str) -> SheetRow:
    first, (address, *others) = port[0], map(address_of, port)
    value = ((Link if "://" in address else Span)(address), Span(" " * (width - len(address))))
    note = (audience or first.scope) + (f", also {', '.join(others)}" if others else "")
    return SheetRow(name_of(first), value, state_behind(line, first), (Span(note, "dim"),))


def _upkeep_rows(line: TreeLine, readings: Readings, hints: Hints, now: float) -> Iterator[SheetRow]:
    environment = line.environment
    if line.kind not in ("environment", "cluster", "host") or not environment.deployed:
        return
    if environment.draft and not line.branch.running:
        yield SheetRow("draft", "has changes that are not deployed", hint=hints.action("draft", "Show them"))
    # The machines' scheduled backups are in no journal; their condition has the last one.
    is_scheduled = any(condition.type == BACKUPS_ON_SCHEDULE for condition in environment.conditions)
    yield SheetRow(
        "backup by hand" if is_scheduled else "last backup",
        _backup_text(line, readings, now),
        hint=hints.action("backup"),
    )
    yield from _data_rows(line, now)
    for condition in environment.conditions:
        label = re.sub("(?<=[a-z])(?=[A-Z])", " ", condition.type).lower()
        yield SheetRow(label, condition.message, "ready" if condition.status == "True" else "degraded")
    if readings.versions.value is not None:
        yield from _version_rows(line, readings.versions.value, hints)
    yield SheetRow("newer versions", readings.versions.trouble and f"unknown: {readings.versions.trouble}")


def _backup_text(line: TreeLine, readings: Readings, now: float) -> str:
    last = readings.backup.value
    if last is None:
        return readings.backup.trouble and f"unknown: {readings.backup.trouble}"
    parts = [part for part in parts_of(line) if part.kind in ("KubernetesCluster", "DockerStandaloneHost")]
    backup = last.backup_of(part.name for part in parts)
    snapshot = last.snapshot_of(part.name for part in parts if part.kind == "KubernetesCluster")
    saved = ", ".join(part.name for part in parts if part.name in last.components)
    text = f"{age(now - backup)} ago" if backup else f"only of {saved}" if saved else "never"
    data = [each for part in parts for each in part.data]
    lacks = ", without volumes" if backup and data and not any(each.saved for each in data) else ""
    return text + lacks + (f"; etcd snapshot {age(now - snapshot)} ago" if snapshot else "")


def _data_rows(line: TreeLine, now: float) -> Iterator[SheetRow]:
    """The data that no backup has comes first, then the oldest."""
    owners = [part for part in parts_of(line) if part.data]
    rows = sorted(((each, part.name) for part in owners for each in part.data), key=lambda row: row[0].saved or 0)
    for data, owner in rows[:_MOST_DATA]:
        title = data_title(data) + (f" of {owner}" if len(owners) > 1 else "")
        yield SheetRow("data", f"{title}: {age_of_copy(data, now, age)}", "ready" if data.saved else "degraded")
    if rest := [data for data, _ in rows[_MOST_DATA:]]:
        unsaved = sum(data.saved is None for data in rest)
        yield SheetRow(
            "data", f"{len(rest)} more, {unsaved or 'none'} of them in no backup; `gondolier status` lists all"
        )


def _version_rows(line: TreeLine, known: KnownVersions, hints: Hints) -> Iterator[SheetRow]:
    places = {(line.environment.environment, part.name) for part in parts_of(line)}
    clusters = [each for each in known.clusters if (each.environment, each.cluster) in places and each.installed]
    for cluster in clusters:
        label = f"{cluster.cluster} version" if len(clusters) > 1 else "Kubernetes"
        installed, newer = cluster.installed.get("kubernetes", ""), ", ".join(newer_versions(cluster, known).values())
        offer = (Span(installed), Span(f"   newer: {newer}", "working"))
        yield SheetRow(label, offer, hint=hints.action("upgrade", "Upgrade")) if newer else SheetRow(label, installed)
