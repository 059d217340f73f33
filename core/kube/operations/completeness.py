"""Whether workloads have all their pods, and the wait for it."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows import PodRow
from core.kube.rows.status_text import is_true
from core.support.backoff import Backoff

UNPLACED_SECONDS = 20.0
"""How long the scheduler may take to find a node; it looks again at least every 10 s (kubernetes, pkg/scheduler,
`DefaultPodMaxBackoffDuration`)."""

_KINDS = {"ReplicaSet": "replicasets", "StatefulSet": "statefulsets"}


@dataclass(frozen=True, slots=True)
class Lacking:
    """Workloads that are not complete; no node takes the pods of `unplaced`."""

    waiting: frozenset[str] = frozenset()
    unplaced: frozenset[str] = frozenset()


def controllers(pod: PodRow) -> Iterator[str]:
    """The API path of the workload that recreates a pod elsewhere, if it has one."""
    for owner in pod.metadata.owner_references:
        if owner.controller and owner.built_in in _KINDS:
            yield paths.item("apps/v1", _KINDS[owner.kind], pod.metadata.namespace, owner.name)


async def complete_workloads(api: Cluster, pods: Sequence[PodRow]) -> tuple[str, ...]:
    """The API paths of the complete workloads that these pods belong to."""
    found = tuple(dict.fromkeys(path for pod in pods for path in controllers(pod)))
    lacking = await _incomplete(api, found)
    return tuple(path for path in found if path not in lacking)


async def wait_until_complete(api: Cluster, workloads: Collection[str], seconds: float) -> Lacking:
    """Wait until all replicas of the workloads are available, at most so long; returns what is lacking then.

    It ends earlier if only pods are missing that no node takes.
    """
    began, pauses = time.monotonic(), Backoff(maximum=2)
    while lacking := await _incomplete(api, workloads):
        waited = time.monotonic() - began
        unplaced = lacking & await _unplaced(api) if waited > UNPLACED_SECONDS else frozenset()
        if lacking == unplaced or waited > seconds:
            return Lacking(lacking - unplaced, unplaced)
        await pauses.wait()
    return Lacking()


async def wait_for_spare(api: Cluster, workload: str, seconds: float) -> bool:
    """Wait until a workload can lose another pod, at most so long; returns whether it can.

    It may miss a quarter of its replicas, as during the rollout of a Deployment, and always one.
    """
    began, pauses = time.monotonic(), Backoff(maximum=1)
    while not await _has_spare(api, workload):
        waited = time.monotonic() - began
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
    serving = sum(_serves(pod) and workload in controllers(pod) for pod in pods)
    wanted: int = live["spec"].get("replicas", 1)
    return wanted - serving < max(1, wanted // 4)


def _serves(pod: PodRow) -> bool:
    return is_true(pod.status.conditions, "Ready") and pod.metadata.deletion_timestamp is None


async def _incomplete(api: Cluster, workloads: Collection[str]) -> frozenset[str]:
    found = await asyncio.gather(*(api.get(path) for path in workloads))
    return frozenset(path for path, live in zip(workloads, found, strict=True) if live and _is_incomplete(live))


def _is_incomplete(live: Object) -> bool:
    return bool(live.get("status", {}).get("availableReplicas", 0) < live["spec"].get("replicas", 1))


async def _unplaced(api: Cluster) -> frozenset[str]:
    """The workloads with pods that have no node."""
    waiting = await api.list(paths.pods(), PodRow, fields="spec.nodeName=")
    return frozenset(path for pod in waiting for path in controllers(pod))


def workload_names(workloads: Collection[str]) -> str:
    """The workloads as "namespace/name", for messages."""
    return ", ".join(sorted("/".join(path.split("/")[-3::2]) for path in workloads))
