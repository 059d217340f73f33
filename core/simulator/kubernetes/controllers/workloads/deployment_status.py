"""The status of a Deployment: replica counts, availability and progress.

Rules: kubernetes/pkg/controller/deployment/progress.go and sync.go (calculateStatus).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, RequeueAfter, SetStatus
from core.simulator.kubernetes.controllers.workloads.rolling import max_unavailable
from core.simulator.kubernetes.unstructured import Object, condition, format_time, key_of, parse_time, replicas_of

_DEADLINE = 600
_NO_DEADLINE = 2**31 - 1
_COUNTS = ("replicas", "readyReplicas", "availableReplicas", "terminatingReplicas")


def status_changes(deployment: Object, current: Object | None, sets: Sequence[Object], now: float) -> Iterator[Change]:
    """Update the status, and reconcile again at the progress deadline."""
    status = _count_replicas(deployment, current, sets)
    conditions = [
        computed
        for computed in (
            _available_condition(deployment, status),
            _progress_condition(deployment, current, status, now),
        )
        if computed
    ]
    status["conditions"] = [_with_timestamps(deployment, computed, now) for computed in conditions]
    if status != deployment.get("status"):
        yield SetStatus("deployments.apps", key_of(deployment), status)
    yield from _check_deadline(deployment, status, now)


def is_complete(deployment: Object, status: Object) -> bool:
    """Whether all desired replicas are updated and available, and no old ones remain."""
    desired = replicas_of(deployment)
    names = ("updatedReplicas", "replicas", "availableReplicas")
    return all(status.get(name, 0) == desired for name in names)


def _count_replicas(deployment: Object, current: Object | None, sets: Sequence[Object]) -> Object:
    sums = {name: sum(replica_set.get("status", {}).get(name, 0) for replica_set in sets) for name in _COUNTS}
    sums["updatedReplicas"] = (current or {}).get("status", {}).get("replicas", 0)
    sums["unavailableReplicas"] = max(
        0, sum(replica_set["spec"]["replicas"] for replica_set in sets) - sums["availableReplicas"]
    )
    counts = {name: count for name, count in sums.items() if count}
    return {"observedGeneration": deployment["metadata"].get("generation", 1), **counts}


def _available_condition(deployment: Object, status: Object) -> Object:
    needed = replicas_of(deployment) - max_unavailable(deployment)
    if status.get("availableReplicas", 0) >= needed:
        return _condition("Available", "True", "MinimumReplicasAvailable", "Deployment has minimum availability.")
    return _condition(
        "Available", "False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability."
    )


def _progress_condition(deployment: Object, current: Object | None, status: Object, now: float) -> Object | None:
    old = condition(deployment, "Progressing")
    if deployment["spec"].get("paused"):
        return _condition("Progressing", "Unknown", "DeploymentPaused", "Deployment is paused")
    if current is None:
        return old
    name = current["metadata"]["name"]
    if is_complete(deployment, status):
        text = f'ReplicaSet "{name}" has successfully progressed.'
        return _condition("Progressing", "True", "NewReplicaSetAvailable", text)
    if old is None:
        return _condition("Progressing", "True", "NewReplicaSetCreated", f'Created new replica set "{name}"')
    if _has_progressed(deployment, status) or _is_outdated(deployment, old, name):
        return _condition("Progressing", "True", "ReplicaSetUpdated", f'ReplicaSet "{name}" is progressing.')
    if _is_overdue(deployment, old, now):
        text = f'ReplicaSet "{name}" has timed out progressing.'
        return _condition("Progressing", "False", "ProgressDeadlineExceeded", text)
    return old


def _has_progressed(deployment: Object, status: Object) -> bool:
    """Whether there are more updated, ready or available replicas, or fewer old ones, than before."""
    before: Object = deployment.get("status", {})

    def has_grown(name: str) -> bool:
        return bool(status.get(name, 0) > before.get(name, 0))

    old = status.get("replicas", 0) - status.get("updatedReplicas", 0)
    old_before = before.get("replicas", 0) - before.get("updatedReplicas", 0)
    return any(map(has_grown, ("updatedReplicas", "readyReplicas", "availableReplicas"))) or old < old_before


def _is_outdated(deployment: Object, old: Object, name: str) -> bool:
    """Whether the old condition is about another ReplicaSet, or about a paused Deployment."""
    return f'"{name}"' not in old["message"] or old["reason"] == "DeploymentPaused"


def _is_overdue(deployment: Object, old: Object, now: float) -> bool:
    if old["reason"] == "NewReplicaSetAvailable":
        return False
    return now >= parse_time(old["lastUpdateTime"]) + _deadline_seconds(deployment)


def _deadline_seconds(deployment: Object) -> int:
    return int(deployment["spec"].get("progressDeadlineSeconds", _DEADLINE))


def _check_deadline(deployment: Object, status: Object, now: float) -> Iterator[Change]:
    progressing = next((candidate for candidate in status["conditions"] if candidate["type"] == "Progressing"), None)
    if progressing is None or progressing["status"] != "True" or progressing["reason"] == "NewReplicaSetAvailable":
        return
    if _deadline_seconds(deployment) < _NO_DEADLINE:
        yield RequeueAfter(max(0.1, parse_time(progressing["lastUpdateTime"]) + _deadline_seconds(deployment) - now))


def _condition(kind: str, status: str, reason: str, message: str) -> Object:
    return {"type": kind, "status": status, "reason": reason, "message": message}


def _with_timestamps(deployment: Object, new: Object, now: float) -> Object:
    """The condition with its timestamps; an unchanged condition keeps the old ones."""
    old = condition(deployment, new["type"])
    same = old is not None and all(old.get(name) == new[name] for name in ("status", "reason", "message"))
    moved = new["type"] == "Progressing" and new["reason"] == "ReplicaSetUpdated" and "lastUpdateTime" not in new
    if old is not None and same and not moved:
        return old
    since = old["lastTransitionTime"] if old and old["status"] == new["status"] else format_time(now)
    return {**new, "lastUpdateTime": format_time(now), "lastTransitionTime": since}
