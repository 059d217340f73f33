"""Diagnoses of live objects: from the cluster, the last lines of logs, and the machine if Gondolier manages it."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime

from core.actions import action, subjects_of
from core.api.live.diagnosis import ActionLink, Diagnosis, Evidence, Finding
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Modified, watch
from core.kube.diagnosis.explaining import explain
from core.kube.diagnosis.phrases import one_line
from core.kube.rows import AnyRow, EventRow
from core.operations.connections import ClusterConnections, client_of
from core.operations.diagnosis.machine_evidence import add_machine_evidence
from core.operations.home import NodeAccess
from core.support.cleaning import without_escapes
from core.support.errors import Trouble

_LOGS = {"instance-logs": False, "previous-logs": True}
"""The actions that show a container's log, and whether it is that of the previous run."""

_LINES = 5
_MOST_BYTES = 1 << 16
_PAUSE = 1.0
"""Seconds for which changes are collected before the object is diagnosed again."""

_REFRESH = 15.0
"""Seconds after which the ages in sentences are renewed though nothing changed."""


class Diagnoses:
    """Implements `DiagnosisApi`."""

    def __init__(self, connections: ClusterConnections, nodes: NodeAccess) -> None:
        self._nodes = nodes
        self._connections = connections

    async def explain(self, target: Target) -> Diagnosis:
        cluster = (await client_of(self._connections, target)).cluster
        diagnosis = await explain(cluster, target, datetime.now(UTC))
        findings = [replace(finding, remedies=_possible(finding.remedies)) for finding in diagnosis.findings]
        if findings:
            findings[0] = await _with_log(cluster, findings[0])
        return await add_machine_evidence(self._nodes, replace(diagnosis, findings=tuple(findings)))

    async def follow(self, target: Target) -> AsyncGenerator[Diagnosis, None]:
        cluster = (await client_of(self._connections, target)).cluster
        changed = asyncio.Event()
        watches = [
            asyncio.create_task(_note_changes(cluster, target, changed)),
            asyncio.create_task(_note_warnings(cluster, target, changed)),
        ]
        try:
            while True:
                changed.clear()
                yield await self.explain(target)
                await asyncio.sleep(_PAUSE)
                with suppress(TimeoutError):
                    async with asyncio.timeout(_REFRESH):
                        await changed.wait()
        finally:
            for task in watches:
                task.cancel()
            await asyncio.gather(*watches, return_exceptions=True)


async def _note_changes(cluster: Cluster, target: Target, changed: asyncio.Event) -> None:
    """Note each change of the object."""
    path = paths.collection(target.kind.version, target.kind.resource, target.namespace or None)
    async for _ in watch(cluster, path, AnyRow, fields=f"metadata.name={target.name}"):
        changed.set()


async def _note_warnings(cluster: Cluster, target: Target, changed: asyncio.Event) -> None:
    """Note each warning about the object, and about others that are named after it, such as its pods."""
    path = paths.events(target.namespace or "default")
    async for delta in watch(cluster, path, EventRow, fields="type=Warning"):
        if isinstance(delta, Added | Modified) and delta.row.involved_object.name.startswith(target.name):
            changed.set()


def _possible(remedies: Sequence[ActionLink]) -> tuple[ActionLink, ...]:
    """The remedies that the registry offers on the kind of their object."""
    return tuple(link for link in remedies if action(link.action).subjects & set(subjects_of(link.target.kind)))


async def _with_log(cluster: Cluster, finding: Finding) -> Finding:
    """Add the last lines of the log that the finding links to; a log that cannot be read is left out."""
    links = [finding.link, *(evidence.link for evidence in finding.evidence)]
    link = next((link for link in links if link is not None and link.action in _LOGS), None)
    if link is None:
        return finding
    first = _LOGS[link.action]
    # The container may have been started or have ended again since its status was read.
    lines = await _last_lines(cluster, link, finding.container, first) or await _last_lines(
        cluster, link, finding.container, not first
    )
    return replace(finding, evidence=(*finding.evidence, *lines))


async def _last_lines(cluster: Cluster, link: ActionLink, container: str, previous: bool) -> Sequence[Evidence]:
    """The last lines of a container's log; empty if it cannot be read: logs of former runs do not stay for ever."""
    query = [("tailLines", str(_LINES)), ("limitBytes", str(_MOST_BYTES)), ("timestamps", "true")]
    query += [("container", container), ("previous", str(previous).lower())]
    try:
        body = await cluster.fetch(paths.pod(link.target.namespace, link.target.name, "log"), query)
    except Trouble:
        return ()
    lines = (_logged(line, link) for line in (body or b"").decode(errors="replace").splitlines())
    return [line for line in lines if line is not None]


def _logged(line: str, link: ActionLink) -> Evidence | None:
    """A line of a log, which begins with its time."""
    stamp, _, text = line.partition(" ")
    cleaned = one_line(without_escapes(text))
    return Evidence("log", cleaned, datetime.fromisoformat(stamp).timestamp(), link=link) if cleaned else None
