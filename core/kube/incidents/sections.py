"""Reads the sections of an incident report; each is a list of lines."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime

from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.describe.describing import event_lines
from core.kube.describe.formatting import table
from core.kube.logs.lines import LogLine, LogLost
from core.kube.logs.reading import history, sources
from core.kube.rows import EventRow, PodRow
from core.kube.rows.status_text import pod_summary

LINES = 100
"""The last lines of each log."""

LONGEST_LINE = 1000
MOST_PODS = 10
_LONGEST_LOG = 200_000
"""Characters of one log, at most: a few lines can have size_text."""


async def read_pods(cluster: Cluster, namespace: str, labels: str = "", name: str = "") -> Sequence[PodRow]:
    """The pods that match, those that are not ready first."""
    fields = f"metadata.name={name}" if name else ""
    pods = await cluster.list(paths.pods(namespace), PodRow, labels=labels, fields=fields)
    return sorted(pods, key=lambda pod: (is_healthy(pod), pod.metadata.name))


def is_healthy(pod: PodRow) -> bool:
    """Whether all containers of a pod are ready, or it has finished successfully, without restarts."""
    summary = pod_summary(pod)
    return pod.status.phase == "Succeeded" or (summary.ready == summary.total > 0 and not pod.status.restarts)


def pod_lines(pods: Sequence[PodRow]) -> list[str]:
    """The pods as a table, with the last termination of their containers."""
    rows = []
    for pod in pods:
        summary = pod_summary(pod)
        ready = f"{summary.ready}/{summary.total}"
        rows.append(
            [pod.metadata.name, ready, summary.status, str(pod.status.restarts), pod.spec.node_name, _terminations(pod)]
        )
    return table(["Pod", "Ready", "Status", "Restarts", "Node", "Ended last"], rows) if rows else ["none"]


async def events(cluster: Cluster, namespace: str, targets: Sequence[Target]) -> list[str]:
    """The latest events about these objects, or about all."""
    path = paths.events(namespace) if namespace else paths.collection("v1", "events")
    rows = await cluster.list(path, EventRow)
    return event_lines(
        [event for event in rows if not targets or any(map(event.involved_object.refers_to, targets))],
        datetime.now(UTC),
    )


async def has_events(cluster: Cluster, target: Target) -> bool:
    """Whether the cluster still has events about an object; False if they may not be read."""
    path = paths.events(target.namespace) if target.namespace else paths.collection("v1", "events")
    fields = f"involvedObject.name={target.name},involvedObject.kind={target.kind.kind}"
    try:
        return bool(await cluster.list(path, EventRow, fields=fields))
    except Forbidden:
        return False


async def log(cluster: Cluster, pod: PodRow, container: str, *, previous: bool) -> list[str]:
    """The last lines of a container's log, in full."""
    lines: list[str] = []
    size = 0
    async for entry in history(cluster, sources(pod, container, tail=LINES), previous=previous):
        if isinstance(entry, LogLost):
            lines.append(f"the log cannot be read: {entry.reason}")
        elif isinstance(entry, LogLine):
            size += len(entry.text)
            lines.append(entry.text)
        if size > _LONGEST_LOG:
            lines.append("the log is cut here")
            break
    return lines


def _terminations(pod: PodRow) -> str:
    ended = [
        (status.name, end)
        for status in pod.status.container_statuses
        if (end := status.last_state.terminated or status.state.terminated) is not None
    ]
    return ", ".join(f"{name}: exit {end.exit_code} {end.reason}".strip() for name, end in ended)
