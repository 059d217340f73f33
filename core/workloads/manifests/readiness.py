"""Waits for the workloads of a manifest or a release, and explains why they are not ready."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence

from core.api.status import ApplicationStatus
from core.engine.step import Change, Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.objects.events import event_text, recent_warnings
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.rollout import status_text
from core.kube.rows import PodRow
from core.support.deadlines import Deadline, moved
from core.support.errors import Trouble
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.rollout import unready_reasons

_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
_INTERVAL = 1.0
_SHOWN = 3
"""How many pods and events of a workload a failure lists."""

FindObjects = Callable[[], Awaitable[Iterable[ObjectRef] | None]]


def workloads_of(names: Iterable[ObjectRef]) -> list[ObjectRef]:
    return [name for name in names if name.built_in in _WORKLOADS]


def unready(live: Mapping[ObjectRef, Object]) -> dict[ObjectRef, str]:
    """The workloads among these objects whose rollout is not complete, each with its progress."""
    texts = {name: _progress(name, workload) for name, workload in live.items() if name.built_in in _WORKLOADS}
    return {name: f"{name}: {text}" for name, text in texts.items() if text}


def applications_of(names: Iterable[ObjectRef], live: Mapping[ObjectRef, Object]) -> tuple[ApplicationStatus, ...]:
    """The statuses of the workloads among these objects. A workload that should have no pods counts as reachable."""
    workloads = (name for name in names if name.built_in in _WORKLOADS)
    return tuple(ApplicationStatus(name.name, _serves(live.get(name)), name.kind, name.namespace) for name in workloads)


def _serves(workload: Object | None) -> bool:
    if workload is None:
        return False
    status = workload.get("status", {})
    wanted = status.get("desiredNumberScheduled", workload.get("spec", {}).get("replicas", 0))
    return bool(status.get("readyReplicas") or status.get("numberReady") or not wanted)


def _progress(name: ObjectRef, workload: Object) -> str:
    """Nothing replaces the pods of a paused workload or of one with the strategy OnDelete."""
    spec = workload.get("spec", {})
    if spec.get("paused") or spec.get("updateStrategy", {}).get("type") == "OnDelete":
        return ""
    text = status_text(name.kind, workload).partition(": ")[2]
    return "" if text.startswith("complete") else text


class ManifestReadiness:
    """Probe and apply of the workloads of a `subject`; `apply` gives up after `timeout` seconds without progress.

    `find` returns the subject's objects, or None while they do not exist.
    """

    def __init__(self, context: WorkloadContext, subject: str, timeout: int, find: FindObjects) -> None:
        self._context, self._subject, self._timeout, self._find = context, subject, timeout, find
        self._workloads: list[ObjectRef] = []

    async def probe(self) -> Sequence[Change]:
        if (names := await self._find() if self._context.exists() else None) is None:
            return [Change("wait", f"workloads of {self._subject}")]
        self._workloads = workloads_of(names)
        live = await find_live(await self._context.cluster(), self._workloads)
        return [Change("wait", text) for text in unready(live).values()]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, namespaces = await self._context.cluster(), {name.namespace for name in self._workloads}
        prefixes = tuple(f"{name.name}-" for name in self._workloads)
        namespace = namespaces.pop() if len(namespaces) == 1 else None
        progress = watching_pods(cluster, namespace, "", lambda pod: pod.metadata.name.startswith(prefixes))
        try:
            async with Deadline(self._timeout), progress:
                await self._wait(cluster, report)
        except TimeoutError:
            what = "\n".join([f"not ready after {self._timeout} s without progress", *await self._reasons(cluster)])
            fix = "correct it, raise `timeout`, or set `wait: false`"
            raise Trouble(what, where=self._subject, fix=fix) from None

    async def _wait(self, cluster: Cluster, report: Report) -> None:
        """Only a state that was not seen before is progress: a crashing pod goes back and forth."""
        reported: set[str] = set()
        while waiting := unready(await find_live(cluster, self._workloads)):
            for text in (text for text in waiting.values() if text not in reported):
                reported.add(text)
                report(text)
                moved()
            await asyncio.sleep(_INTERVAL)

    async def _reasons(self, cluster: Cluster) -> list[str]:
        live, reasons = await find_live(cluster, self._workloads), []
        for name, text in unready(live).items():
            labels = paths.selector(live[name]["spec"]["selector"].get("matchLabels") or {})
            pods = await cluster.list(paths.pods(name.namespace), PodRow, labels=labels) if labels else ()
            conditions = live[name].get("status", {}).get("conditions") or ()
            rejected = (entry.get("message", "") for entry in conditions if entry["type"] == "ReplicaFailure")
            events = await recent_warnings(
                cluster, name.namespace, {name.name, *(pod.metadata.name for pod in pods)}, _SHOWN
            )
            reasons += [text, *rejected, *unready_reasons(pods)[:_SHOWN], *map(event_text, events)]
        return reasons
