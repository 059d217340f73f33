"""Cordons, drains, uncordons and deletes nodes."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial
from weakref import WeakValueDictionary

from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict
from core.kube.client.lazy_imports import ensure_kubernetes_asyncio
from core.kube.client.watch import Added, Deleted, Modified, Synced, watch
from core.kube.operations.availability import controllers, wait_for_spare, workload_names
from core.kube.rows import PodRow
from core.kube.rows.status_text import is_true, pod_finished
from core.support.backoff import Backoff
from core.support.errors import Refusal, Transient, Trouble

_FIRST_PAUSE = 0.5
_LONGEST_PAUSE = 5.0
_DELETE_SECONDS = 60.0
_UNTRIED = "not deleted yet"

Check = Callable[[], Awaitable[None]]

STEADY_SECONDS = 120.0
"""How long a steady drain waits for a workload, so that one that never recovers does not block it forever."""

_WORKLOAD_LOCKS: WeakValueDictionary[tuple[int, str], asyncio.Lock] = WeakValueDictionary()
"""A lock for each workload that steady drains take pods from, by its cluster."""


@dataclass(frozen=True, slots=True)
class NodePods:
    """The pods of a node, by how draining treats them.

    `moved` are evicted and recreated elsewhere, `orphans` have no controller that would recreate them, `kept` stay with
    the node (DaemonSet and static pods). `losing` are the moved and orphaned pods that lose emptyDir volumes.
    """

    moved: tuple[PodRow, ...]
    orphans: tuple[PodRow, ...]
    kept: tuple[PodRow, ...]
    losing: tuple[PodRow, ...]

    @property
    def unapproved(self) -> tuple[PodRow, ...]:
        """Pods that lose data without consent; for the pods of a document, the document declares volumes temporary."""
        return tuple(pod for pod in self.losing if pod.metadata.annotations.digest is None)

    def without(self, uids: Collection[str]) -> NodePods:
        """A copy without the pods to be moved that have these uids."""
        spared = [pod for pod in self.moved if pod.metadata.uid in uids]
        moved, losing = (tuple(pod for pod in pods if pod not in spared) for pods in (self.moved, self.losing))
        return NodePods(moved, self.orphans, self.kept, losing)


def sort_pods(pods: Sequence[PodRow]) -> NodePods:
    """Sort the pods of a node by how draining treats them."""
    staying = tuple(pod for pod in pods if _stays_with_node(pod))
    leaving = [pod for pod in pods if not _stays_with_node(pod)]
    orphans = tuple(pod for pod in leaving if not _has_controller(pod) and not pod_finished(pod))
    moved = tuple(pod for pod in leaving if pod not in orphans)
    losing = tuple(pod for pod in leaving if not pod_finished(pod) and _has_temporary_volume(pod))
    return NodePods(moved, orphans, staying, losing)


async def cordon(cluster: Cluster, node: str, *, uid: str = "") -> bool:
    """Mark the node as unschedulable; returns False if it does not exist. `uid` is an optional precondition."""
    return await _set_unschedulable(cluster, node, True, uid)


async def uncordon(cluster: Cluster, node: str, *, uid: str = "") -> bool:
    """Mark the node as schedulable; returns False if it does not exist."""
    return await _set_unschedulable(cluster, node, None, uid)


async def drain(
    cluster: Cluster,
    node: str,
    report: Report,
    *,
    deadline: float = 300.0,
    force: bool = False,
    empty: bool = False,
    grace: int | None = None,
    steady: bool = False,
    forcing: str = "drain with force",
    uid: str = "",
    spared: Collection[str] = (),
    while_cordoned: bool = False,
) -> None:
    """Cordon the node, evict its pods within `deadline` seconds, and wait until they are deleted.

    Disruption budgets are respected: a refused eviction is retried until the deadline. `empty` allows the loss of
    emptyDir volumes. `force` also allows the loss of pods without a controller, and deletes the remaining pods after
    the deadline regardless of their budgets. Each loss is reported as a warning. A missing node counts as drained.
    With `steady`, a workload without a budget does not lose all of its pods at once either, see `wait_for_spare`.
    `forcing` is the hint in error messages on how to get `force`.
    With `uid`, another node of the same name is left alone. Pods whose uids are `spared` stay for now.
    With `while_cordoned`, a refused eviction is not tried again after somebody has uncordoned the node.

    Raises:
        Refusal: something would be lost without permission; no pod was evicted.
        Trouble: the deadline passed without `force`; the message names the remaining pods and the reasons.
    """
    fields = f"spec.nodeName={node}"

    async def read_pods() -> NodePods:
        by_treatment = sort_pods(await cluster.list(paths.pods(), PodRow, fields=fields))
        if not force:
            check_losses(by_treatment, node, cluster.name, empty=empty, forcing=forcing)
        return by_treatment.without(spared)

    if await cluster.fetch(paths.node(node)) is None:
        return
    # Checked before the node is cordoned, as a refusal must not cordon it; and again when no new pods can arrive.
    await read_pods()
    await cordon(cluster, node, uid=uid)
    await evict_pods(
        cluster,
        node,
        await read_pods(),
        report,
        deadline=deadline,
        force=force,
        grace=grace,
        steady=steady,
        forcing=forcing,
        before_retry=partial(_require_cordoned, cluster, node) if while_cordoned else None,
    )


async def _require_cordoned(cluster: Cluster, node: str) -> None:
    manifest = await cluster.fetch(paths.node(node))
    if manifest is not None and not json.loads(manifest).get("spec", {}).get("unschedulable"):
        raise Trouble(f"node {node} was uncordoned, so its drain has stopped", where=cluster.name)


async def evict_pods(
    cluster: Cluster,
    node: str,
    node_pods: NodePods,
    report: Report,
    *,
    deadline: float,
    force: bool,
    steady: bool,
    forcing: str,
    grace: int | None = None,
    before_retry: Check | None = None,
) -> None:
    """Evict pods as `drain` does, from a node that already accepts no new ones."""
    _report_pods(node_pods, node, report)
    leaving = (*node_pods.moved, *node_pods.orphans)
    if not leaving:
        return
    # Evictions need it, and its import must not count against the deadline.
    await ensure_kubernetes_asyncio()
    async with _deletion_events(cluster, f"spec.nodeName={node}", leaving) as deletions:
        eviction = _Eviction(cluster, deletions, report, grace, before_retry)
        remaining = await eviction.all(leaving, deadline, steady=steady)
        if remaining and not force:
            raise _deadline_error(remaining, node, cluster.name, deadline, forcing)
        for pod, reason in remaining:
            report(f"pod {pod_name(pod)} is deleted regardless of its budget and grace period: {reason}", "warning")
            await _delete(cluster, pod, deletions[pod.metadata.uid])


def check_losses(
    node_pods: NodePods, node: str, where: str, *, empty: bool = False, forcing: str = "drain with force"
) -> None:
    """Raise `Refusal` if draining would lose pods or, without `empty`, data (as kubectl does)."""
    if node_pods.orphans:
        raise Refusal(
            f"no controller would recreate these pods of node {node}: {_names(node_pods.orphans)}",
            where=where,
            fix=f"move them first, or {forcing}, which deletes them",
        )
    if node_pods.unapproved and not empty:
        raise Refusal(
            f"these pods of node {node} would lose the data in their emptyDir volumes: {_names(node_pods.unapproved)}",
            where=where,
            fix="save what you need, then drain the node from the console and choose to delete the rest, "
            f"or with `kubectl drain {node} --ignore-daemonsets --delete-emptydir-data`",
        )


def _report_pods(node_pods: NodePods, node: str, report: Report) -> None:
    for pod in node_pods.orphans:
        report(f"pod {pod_name(pod)} has no controller and will not be recreated", "warning")
    for pod in node_pods.losing:
        report(f"pod {pod_name(pod)} loses the data in its emptyDir volumes", "warning")
    moving = len(node_pods.moved) + len(node_pods.orphans)
    leave = "1 pod leaves" if moving == 1 else f"{moving} pods leave"
    report(f"draining {node}: {leave}, {len(node_pods.kept)} stay with the node")


@asynccontextmanager
async def _deletion_events(
    cluster: Cluster, fields: str, pods: Sequence[PodRow]
) -> AsyncIterator[dict[str, asyncio.Event]]:
    """An event for each pod, set when the pod is deleted."""
    deletions = {pod.metadata.uid: asyncio.Event() for pod in pods}
    task = asyncio.create_task(_watch_deletions(cluster, fields, deletions))
    try:
        yield deletions
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def _watch_deletions(cluster: Cluster, fields: str, deletions: dict[str, asyncio.Event]) -> None:
    present: set[str] = set()
    async for delta in watch(cluster, paths.pods(), PodRow, fields=fields):
        if isinstance(delta, Added | Modified):
            present.add(delta.row.metadata.uid)
        elif isinstance(delta, Deleted):
            present.discard(delta.row.metadata.uid)
        if isinstance(delta, Deleted | Synced):
            for uid in deletions.keys() - present:
                deletions[uid].set()


class _Eviction:
    """Evicts pods concurrently, as far as their budgets allow, and records why the others remain."""

    def __init__(
        self,
        cluster: Cluster,
        deletions: dict[str, asyncio.Event],
        report: Report,
        grace: int | None,
        before_retry: Check | None,
    ) -> None:
        self._before_retry = before_retry
        self._cluster = cluster
        self._deletions = deletions
        self._report = report
        self._grace = grace
        self._reasons = dict.fromkeys(deletions, _UNTRIED)

    async def all(self, pods: Sequence[PodRow], deadline: float, *, steady: bool) -> list[tuple[PodRow, str]]:
        """Evict the pods; returns those that remain at the deadline, each with the reason."""
        groups = _by_workload(pods) if steady else [[pod] for pod in pods]
        tasks = [asyncio.create_task(self._evict_group(group, steady=steady)) for group in groups]
        tasks += [asyncio.create_task(self._report_deletion(pod)) for pod in pods]
        try:
            finished, _ = await asyncio.wait(tasks, timeout=deadline, return_when=asyncio.FIRST_EXCEPTION)
            for task in finished:
                task.result()
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        remaining = [pod for pod in pods if not self._deletions[pod.metadata.uid].is_set()]
        return [(pod, self._reasons[pod.metadata.uid]) for pod in remaining]

    async def _evict_group(self, pods: Sequence[PodRow], *, steady: bool) -> None:
        for pod in sorted(pods, key=_is_ready):
            workload = next(controllers(pod), "")
            if steady and workload and _is_ready(pod):
                # Several nodes may be drained at once.
                async with _WORKLOAD_LOCKS.setdefault((id(self._cluster), workload), asyncio.Lock()):
                    steady = await self._can_leave(pod, workload)
                    await self._evict(pod)
            else:
                await self._evict(pod)

    async def _can_leave(self, pod: PodRow, workload: str) -> bool:
        self._reasons[pod.metadata.uid] = "its workload lacks other pods"
        if await wait_for_spare(self._cluster, workload, STEADY_SECONDS):
            return True
        self._report(f"{workload_names([workload])} still lacks replicas: evicting its pods anyway", "warning")
        return False

    async def _report_deletion(self, pod: PodRow) -> None:
        await self._deletions[pod.metadata.uid].wait()
        self._report(f"pod {pod_name(pod)} evicted")

    async def _evict(self, pod: PodRow) -> None:
        """Request the eviction until it is accepted."""
        uid, pauses = pod.metadata.uid, Backoff(_FIRST_PAUSE, _LONGEST_PAUSE, 2)
        while not self._deletions[uid].is_set():
            try:
                if self._before_retry is not None and self._reasons[uid] != _UNTRIED:
                    await self._before_retry()
                await self._cluster.evict(pod.metadata.namespace, pod.metadata.name, uid=uid, grace=self._grace)
            except Conflict:
                # A newer pod has this name, so the old one is deleted; the watch will report it.
                return
            except Transient as error:
                self._record_reason(pod, error)
                await _wait(self._deletions[uid], error.after or pauses.take())
            else:
                self._reasons[uid] = "evicted, but its node has not reported that it ended"
                return

    def _record_reason(self, pod: PodRow, error: Transient) -> None:
        if self._reasons[pod.metadata.uid] != error.what:
            self._report(f"pod {pod_name(pod)} cannot be evicted yet: {error.what}", "warning")
        self._reasons[pod.metadata.uid] = error.what


def _is_ready(pod: PodRow) -> bool:
    return is_true(pod.status.conditions, "Ready")


def _by_workload(pods: Sequence[PodRow]) -> Collection[Sequence[PodRow]]:
    groups: dict[object, list[PodRow]] = {}
    for pod in pods:
        groups.setdefault(next(controllers(pod), pod.metadata.uid), []).append(pod)
    return groups.values()


async def _wait(deleted: asyncio.Event, seconds: float) -> None:
    try:
        async with asyncio.timeout(seconds):
            await deleted.wait()
    except TimeoutError:
        return


async def _delete(cluster: Cluster, pod: PodRow, deleted: asyncio.Event) -> None:
    path = paths.pod(pod.metadata.namespace, pod.metadata.name)
    try:
        await cluster.delete(path, uid=pod.metadata.uid, grace=0)
        async with asyncio.timeout(_DELETE_SECONDS):
            await deleted.wait()
    except Conflict:
        return
    except TimeoutError:
        fix = "a finalizer delays its deletion: see its metadata"
        raise Trouble(f"pod {pod_name(pod)} was deleted but still exists", where=cluster.name, fix=fix) from None


async def _set_unschedulable(cluster: Cluster, node: str, value: bool | None, uid: str) -> bool:
    if await cluster.fetch(paths.node(node)) is None:
        return False
    await cluster.patch(paths.node(node), {"spec": {"unschedulable": value}}, uid=uid)
    return True


def _deadline_error(
    remaining: Sequence[tuple[PodRow, str]], node: str, where: str, deadline: float, forcing: str
) -> Trouble:
    reasons = "; ".join(f"{pod_name(pod)} – {reason}" for pod, reason in remaining)
    return Trouble(
        f"node {node} is not empty after {deadline:.0f} s: {reasons}",
        where=where,
        fix=f"give the workloads more replicas or loosen their budgets, then try again, or {forcing}",
    )


def _stays_with_node(pod: PodRow) -> bool:
    owned = any(owner.kind == "DaemonSet" and owner.controller for owner in pod.metadata.owner_references)
    return (owned and not pod_finished(pod)) or pod.metadata.annotations.mirror is not None


def _has_controller(pod: PodRow) -> bool:
    return any(owner.controller for owner in pod.metadata.owner_references)


def _has_temporary_volume(pod: PodRow) -> bool:
    return any(volume.empty_dir is not None for volume in pod.spec.volumes)


def pod_name(pod: PodRow) -> str:
    return f"{pod.metadata.namespace}/{pod.metadata.name}"


def _names(pods: Sequence[PodRow]) -> str:
    return ", ".join(pod_name(pod) for pod in pods)
