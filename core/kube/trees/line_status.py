"""The status and notes in the lines of a tree."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from core.api.tables import Health, LiveRow, TableShape
from core.kube.rows import Container, ContainerStatus, PodRow
from core.kube.rows.status_text import pod_summary
from core.kube.tables.network import hosts, port_text

_COLUMNS = ("STATUS", "READY", "PHASE")
"""The first of these columns in the table of a kind gives an object's status."""

EXISTS, MISSING, UNCHECKED = "exists", "missing", "unchecked"


@dataclass(frozen=True, slots=True)
class LineStatus:
    """The status of a line as a word and as a health, a note, and its start time."""

    status: str
    health: Health
    note: str = ""
    began: float | None = None


def line_status(live: LiveRow, shape: TableShape) -> LineStatus:
    """The status of an object's line; `shape` is the table of its kind."""
    metadata, kind = live.row.metadata, live.kind.built_in
    status_text = _STATUS[kind](live.row) if kind in _STATUS else _status(live, shape)
    note = _NOTES[kind](live.row) if kind in _NOTES else ""
    terminating = metadata.deletion_timestamp is not None
    return LineStatus(
        "Terminating" if terminating else status_text,
        (live.fault or "busy") if terminating else shape.health(live),
        note,
        _seconds(metadata.creation_timestamp),
    )


def containers_of(pod: PodRow) -> Iterator[tuple[str, str, LineStatus]]:
    """The kind, the name and the state of each container, in the order in which they start."""
    spec, status = pod.spec, pod.status
    statuses = (*status.init_container_statuses, *status.container_statuses, *status.ephemeral_container_statuses)
    states = {entry.name: entry for entry in statuses}
    for container in spec.init_containers:
        always = container.restart_policy == "Always"
        yield "sidecar" if always else "init container", container.name, _container_status(container, states, always)
    for container in spec.containers:
        yield "container", container.name, _container_status(container, states, True)
    for container in spec.ephemeral_containers:
        yield "debug container", container.name, _container_status(container, states, False)


def _container_status(container: Container, states: Mapping[str, ContainerStatus], long_running: bool) -> LineStatus:
    """The state of a container; a `long_running` one should be ready, and not end."""
    status = states.get(container.name)
    if status is None:
        return LineStatus("waiting", "busy", container.image)
    image = container.image
    count = status.restart_count
    note = f"{image}, {count} restart{'s' if count > 1 else ''}" if count else image
    if (running := status.state.running) is not None:
        ready = status.ready or not long_running
        return LineStatus(
            "running" if ready else "not ready", "good" if ready else "warn", note, _seconds(running.started_at)
        )
    if (ended := status.state.terminated) is not None:
        outcome = ended.reason or f"exit code {ended.exit_code}"
        return LineStatus(outcome, "bad" if ended.exit_code else "done", note, _seconds(ended.started_at))
    reason = status.state.waiting.reason if status.state.waiting is not None else ""
    starts = reason in ("", "ContainerCreating", "PodInitializing")
    return LineStatus(reason or "waiting", "busy" if starts else "bad", note)


def _status(live: LiveRow, shape: TableShape) -> str:
    columns = {column.title: column for column in shape.columns}
    title = next((title for title in _COLUMNS if title in columns), None)
    text = columns[title].text(live, 0) if title is not None else ""
    return f"{text} ready" if title == "READY" and text[:1].isdigit() else text or EXISTS


def _pod_status(pod: PodRow) -> str:
    summary = pod_summary(pod)
    partly = summary.status == "Running" and summary.ready < summary.total
    return f"{summary.ready}/{summary.total} ready" if partly else summary.status


def _replicas(row: Any) -> str:
    return f"{row.status.ready_replicas}/{row.spec.replicas} ready"


_STATUS: Mapping[str, Callable[[Any], str]] = {
    "Pod": _pod_status,
    "ReplicaSet": _replicas,
    "ReplicationController": _replicas,
    "DaemonSet": lambda row: f"{row.status.number_ready}/{row.status.desired_number_scheduled} ready",
    "CronJob": lambda row: "suspended" if row.spec.suspend else "scheduled",
    "Service": lambda row: str(row.spec.type),
    "Ingress": lambda row: "has address" if row.status.load_balancer.ingress else "no address",
}
"""The states of kinds whose tables have no column for it, or say less."""

_NOTES: Mapping[str, Callable[[Any], str]] = {
    "Pod": lambda row: f"on {row.spec.node_name}" if row.spec.node_name else "",
    "CronJob": lambda row: str(row.spec.schedule),
    "Service": lambda row: ", ".join(port_text(port) for port in row.spec.ports),
    "Ingress": hosts,
}


def _seconds(moment: datetime | None) -> float | None:
    return moment.timestamp() if moment is not None else None
