"""Removes the workloads, services, secrets and files of pods that are no longer declared.

Volume claims are kept: data is never deleted with a pod.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from core.engine.step import Change, Report
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import AnyRow, Metadata, ServiceRow
from core.support.deadlines import awaiting_turn
from core.workloads.gitops import marked_by
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.jobs.schedules import RESOURCES as JOBS
from core.workloads.pods.jobs.schedules import undeclared_jobs
from core.workloads.pods.policies import RESOURCES as POLICIES
from core.workloads.pods.ports import is_alias, is_application_service
from core.workloads.pods.publishing import RESOURCES as PUBLISHING
from core.workloads.pods.publishing import live_publishing_objects
from core.workloads.pods.renames import pull_for_successors, renamed_pods
from core.workloads.pods.rendering import API_VERSIONS
from core.workloads.pods.rendering import RESOURCES as WORKLOADS
from core.workloads.pods.secrets_and_files import RESOURCES
from core.workloads.pods.workload import remove_workload
from core.workloads.tenant import ID

_DELETED_AT_ONCE = PUBLISHING | POLICIES | JOBS | {kind: ("v1", resource) for kind, resource in RESOURCES.items()}
"""Objects that are deleted without waiting, because nothing depends on them."""


@dataclass(frozen=True, slots=True)
class _Leftover:
    """An object of a pod that is no longer declared."""

    kind: str
    metadata: Metadata

    @property
    def pod(self) -> str:
        return self.metadata.labels[ID]

    @property
    def applier(self) -> str:
        """What of Flux or Argo CD has taken it over, or ""."""
        version = API_VERSIONS.get(self.kind) or _DELETED_AT_ONCE.get(self.kind, ("v1",))[0]
        return marked_by(ObjectRef(version, self.kind, self.metadata.namespace, self.metadata.name), self.metadata)

    @property
    def change(self) -> Change:
        name = f"{self.kind} {self.metadata.name}"
        return (
            Change("update", f"{name}, which now belongs to {self.applier}") if self.applier else Change("delete", name)
        )


class PodRemoval:
    """Probe and apply of the removal of pods that are no longer declared; a renamed one is left to its successor."""

    def __init__(self, context: WorkloadContext) -> None:
        self._context = context
        self._declared = {pod.name for pod in context.pods}

    async def probe(self) -> Sequence[Change]:
        leftovers = await self._without_successor() if self._context.exists() else []
        # What was taken over keeps its labels, as its source may have them too; only the pod's endpoints are forgotten.
        return [
            leftover.change for leftover in leftovers if not leftover.applier or self._context.recorded(leftover.pod)
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        leftovers = await self._without_successor()
        if any(leftover.kind in API_VERSIONS for leftover in leftovers):
            with awaiting_turn():
                await pull_for_successors(self._context, await self._renamed(), report)
        await self._remove_all(leftovers, "it is no longer declared", report)

    async def remove_pod(self, name: str, reason: str, report: Report) -> None:
        """Remove the objects of one undeclared pod."""
        await self._remove_all([each for each in await self._leftovers() if each.pod == name], reason, report)

    async def _remove_all(self, leftovers: Sequence[_Leftover], reason: str, report: Report) -> None:
        # Before the objects are deleted, so that an interrupted run finds them again.
        for pod in {leftover.pod for leftover in leftovers if leftover.kind not in JOBS}:
            self._context.record(pod, [])
        # In parallel: containers that ignore SIGTERM take half a minute to end.
        removals = (self._remove(leftover, reason, report) for leftover in leftovers if not leftover.applier)
        results = await asyncio.gather(*removals, return_exceptions=True)
        if failed := next((result for result in results if result is not None), None):
            raise failed

    async def _remove(self, leftover: _Leftover, reason: str, report: Report) -> None:
        await _remove(await self._context.cluster(), leftover)
        report(f"{leftover.kind} {leftover.metadata.name} removed, because {reason}")

    async def _without_successor(self) -> list[_Leftover]:
        leftovers = await self._leftovers()
        renamed = await self._renamed() if leftovers else ()
        return [leftover for leftover in leftovers if leftover.pod not in renamed]

    async def _renamed(self) -> list[str]:
        return [workload["metadata"]["name"] for workload in (await renamed_pods(self._context)).values()]

    async def _leftovers(self) -> list[_Leftover]:
        lists = await asyncio.gather(*(self._workloads(kind) for kind in API_VERSIONS))
        cluster, selector = await self._context.cluster(), self._context.tenant.pod_selector
        services = await cluster.list(self._context.path("v1", "services"), ServiceRow, labels=selector)
        settings = await asyncio.gather(*(self._simple_objects(kind) for kind in (*RESOURCES, *POLICIES)))
        leftovers = [leftover for group in (*lists, *settings) for leftover in group]
        leftovers += [
            _Leftover("Service", row.metadata)
            for row in services
            if is_application_service(row, self._context.tenant) or is_alias(row, self._context.tenant)
        ]
        leftovers += [
            _Leftover(kind, row.metadata) for (kind, _), row in (await live_publishing_objects(self._context)).items()
        ]
        jobs = [_Leftover(*job) for job in await undeclared_jobs(self._context)]
        return [*(leftover for leftover in leftovers if not self._is_declared(leftover)), *jobs]

    def _is_declared(self, leftover: _Leftover) -> bool:
        return leftover.pod in self._declared or (leftover.kind, leftover.metadata.name) in self._context.raw_objects

    async def _simple_objects(self, kind: str) -> list[_Leftover]:
        rows = await self._list(*_DELETED_AT_ONCE[kind])
        return [_Leftover(kind, row.metadata) for row in rows]

    async def _workloads(self, kind: str) -> list[_Leftover]:
        rows = await self._list(API_VERSIONS[kind], WORKLOADS[kind])
        # Objects with an owner are deleted with it.
        return [_Leftover(kind, row.metadata) for row in rows if not row.metadata.owner_references]

    async def _list(self, version: str, resource: str) -> Sequence[AnyRow]:
        cluster = await self._context.cluster()
        return await cluster.list(
            self._context.path(version, resource), AnyRow, labels=self._context.tenant.pod_selector
        )


async def _remove(cluster: Cluster, leftover: _Leftover) -> None:
    metadata = leftover.metadata
    if leftover.kind in _DELETED_AT_ONCE:
        version, resource = _DELETED_AT_ONCE[leftover.kind]
        path = paths.item(version, resource, metadata.namespace, metadata.name)
        await cluster.delete(path, uid=metadata.uid)
    else:
        await remove_workload(cluster, leftover.kind, metadata.namespace, metadata.name, metadata.uid)
