"""Checks whether workloads have all their replicas available, and waits for that."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.objects.pod_progress import watching_pods
from core.kube.rows import PodRow
from core.kube.rows.status_text import is_true
from core.support.backoff import Backoff
from core.support.deadlines import counting_down

UNPLACED_SECONDS = 20.0
"""How long the scheduler may take to find a node; it retries at least every 10 s (kubernetes, pkg/scheduler,
`DefaultPodMaxBackoffDuration`)."""

_KINDS = {"ReplicaSet": "replicasets", "StatefulSet": "statefulsets"}


@dataclass(frozen=True, slots=True)
class IncompleteWorkloads:
    """Workloads that lack replicas; the pods of those in `unplaced` cannot be scheduled."""

    waiting: frozenset[str] = frozenset()
    unplaced: frozenset[str] = frozenset()


def controllers(pod: PodRow) -> Iterator[str]:
    """The API path of the workload that recreates a pod elsewhere, if it has one."""
    for owner in pod.metadata.owner_references:
        if owner.controller and owner.built_in in _KINDS:
            yield paths.item("apps/v1", _KINDS[owner.kind], pod.metadata.namespace, owner.name)


async def complete_workloads(api: Cluster, pods: Sequence[PodRow]) -> tuple[str, ...]:
    """The API paths of the complete workloads that these pods belong to."""
    workloads = tuple(dict.fromkeys(path for pod in pods for path in controllers(pod)))
    lacking = await _incomplete(api, workloads)
    return tuple(path for path in workloads if path not in lacking)


async def wait_until_complete(api: Cluster, workloads: Collection[str], seconds: float) -> IncompleteWorkloads:
    """Wait until all replicas of the workloads are available; returns those still lacking.

    It ends after `seconds` without progress, or earlier if all missing pods are unschedulable.
    """
    started, pauses = time.monotonic(), Backoff(maximum=2)
    with counting_down(seconds) as deadline:
        async with watching_pods(api, is_relevant=lambda pod: any(path in workloads for path in controllers(pod))):
            while lacking := await _incomplete(api, workloads):
                is_late = time.monotonic() - started > UNPLACED_SECONDS
                unplaced = lacking & await _unplaced(api) if is_late else frozenset()
                if lacking == unplaced or deadline.remaining < 0:
                    return IncompleteWorkloads(lacking - unplaced, unplaced)
                await pauses.wait()
    return IncompleteWorkloads()


async def wait_for_spare(api: Cluster, workload: str, seconds: float) -> bool:
    """Wait until a workload can lose another pod, at most `seconds`; returns whether it can.

    It may miss a quarter of its replicas, as during the rollout of a Deployment, and always one.
    """
    started, pauses = time.monotonic(), Backoff(maximum=1)
    while not await _has_spare(api, workload):
        waited = time.monotonic() - started
        if waited > seconds or (waited > UNPLACED_SECONDS and workload in await _unplaced(api)):
            return False
        await pauses.wait()
    return True


async def _has_spare(api: Cluster, workload: str) -> bool:
    """Counts pods: they show an eviction at once, the workload's own status a moment later."""
    live = await api.get(workload)
    if live is None:
        return True
    labels, namespace = live["spec"]["selector"].get("matchLabels", {}), live["metadata"]["namespace"]
    pods = await api.list(paths.pods(namespace), PodRow, labels=paths.selector(labels))
    serving = sum(is_serving(pod) and workload in controllers(pod) for pod in pods)
    desired: int = live["spec"].get("replicas", 1)
    return desired - serving < max(1, desired // 4)


def is_serving(pod: PodRow) -> bool:
    """Whether a pod is ready, and not about to end."""
    return is_true(pod.status.conditions, "Ready") and pod.metadata.deletion_timestamp is None


async def _incomplete(api: Cluster, workloads: Collection[str]) -> frozenset[str]:
    manifests = await asyncio.gather(*(api.get(path) for path in workloads))
    return frozenset(path for path, live in zip(workloads, manifests, strict=True) if live and _is_incomplete(live))


def _is_incomplete(live: Object) -> bool:
    return bool(live.get("status", {}).get("availableReplicas", 0) < live["spec"].get("replicas", 1))


async def _unplaced(api: Cluster) -> frozenset[str]:
    """The workloads with pods that have no node."""
    waiting = await api.list(paths.pods(), PodRow, fields="spec.nodeName=")
    return frozenset(path for pod in waiting for path in controllers(pod))


def workload_names(workloads: Collection[str]) -> str:
    """The workloads as "namespace/name", for messages."""
    return ", ".join(sorted("/".join(path.split("/")[-3::2]) for path in workloads))
