"""The sizes of a Deployment's ReplicaSets during a rollout; pure functions.

Rules: kubernetes/pkg/controller/deployment/rolling.go, recreate.go, sync.go and util/deployment_util.go.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence

from core.simulator.kubernetes.unstructured import Object, replicas_of

Sizes = dict[str, int]


def bounds(deployment: Object) -> tuple[int, int]:
    """maxSurge and maxUnavailable in pods; not both 0 in a rolling update, which could not progress then."""
    spec = deployment["spec"]
    strategy = spec.get("strategy") or {}
    if strategy.get("type") == "Recreate":
        return 0, 0
    rolling, desired = strategy.get("rollingUpdate") or {}, spec.get("replicas", 1)
    surge = resolve(rolling.get("maxSurge", "25%"), desired, math.ceil)
    unavailable = resolve(rolling.get("maxUnavailable", "25%"), desired, math.floor)
    return (surge, unavailable) if surge or unavailable else (0, 1)


def max_surge(deployment: Object) -> int:
    """How many pods may exist above the desired number."""
    return bounds(deployment)[0]


def max_unavailable(deployment: Object) -> int:
    """How many of the desired pods may be unavailable."""
    return min(bounds(deployment)[1], replicas_of(deployment))


def resolve(amount: int | str, total: int, rounding: Callable[[float], int]) -> int:
    """Convert a number or a percentage of the total to pods."""
    if isinstance(amount, str) and amount.endswith("%"):
        return rounding(int(amount[:-1]) * total / 100)
    return int(amount)


def roll_out(deployment: Object, current: Object, old: Sequence[Object]) -> Sizes:
    """Grow the new ReplicaSet as far as allowed; shrink the old ones only when it cannot grow."""
    grown = _grow_current(deployment, current, old)
    if grown != size(current):
        return {current["metadata"]["name"]: grown}
    return _shrink_old(deployment, current, old)


def recreate(deployment: Object, current: Object, old: Sequence[Object]) -> Sizes:
    """Remove all old pods, and wait until they are gone, before creating new ones."""
    if any(size(replica_set) for replica_set in old):
        return {replica_set["metadata"]["name"]: 0 for replica_set in old if size(replica_set)}
    if any(_count(replica_set, "replicas") or _count(replica_set, "terminatingReplicas") for replica_set in old):
        return {}
    return {current["metadata"]["name"]: replicas_of(deployment)}


def scale_proportionally(deployment: Object, current: Object | None, old: Sequence[Object]) -> Sizes:
    """Distribute a changed number of replicas in proportion to size; the largest ReplicaSet gets the remainder."""
    desired = replicas_of(deployment)
    sets = [replica_set for replica_set in [*old, current] if replica_set is not None and size(replica_set)]
    if len(sets) <= 1:
        latest = sets[0] if sets else current
        return {latest["metadata"]["name"]: desired} if latest is not None else {}
    if current is not None and size(current) == _count(current, "availableReplicas") == desired:
        return {replica_set["metadata"]["name"]: 0 for replica_set in old if size(replica_set)}
    total = sum(map(size, sets))
    allowed = desired + max_surge(deployment) if desired else 0
    return _distribute(sorted(sets, key=size, reverse=True), total, allowed)


def size(replica_set: Object) -> int:
    """The desired replicas of a ReplicaSet."""
    return int(replica_set["spec"].get("replicas", 0))


def _distribute(sets: Sequence[Object], total: int, allowed: int) -> Sizes:
    sizes = {replica_set["metadata"]["name"]: round(size(replica_set) * allowed / total) for replica_set in sets}
    largest = sets[0]["metadata"]["name"]
    sizes[largest] = max(0, sizes[largest] + allowed - sum(sizes.values()))
    return sizes


def _grow_current(deployment: Object, current: Object, old: Sequence[Object]) -> int:
    desired, before = replicas_of(deployment), size(current)
    if before >= desired:
        return desired
    headroom = desired + max_surge(deployment) - before - sum(map(size, old))
    return before + max(0, min(headroom, desired - before))


def _shrink_old(deployment: Object, current: Object, old: Sequence[Object]) -> Sizes:
    needed = replicas_of(deployment) - max_unavailable(deployment)
    waiting = size(current) - _count(current, "availableReplicas")
    spare = size(current) + sum(map(size, old)) - needed - waiting
    if spare <= 0:
        return {}
    sizes = {replica_set["metadata"]["name"]: size(replica_set) for replica_set in old}
    _scale_down_unhealthy(sizes, old, spare)
    available = sum(_count(replica_set, "availableReplicas") for replica_set in [*old, current])
    _scale_down(sizes, old, available - needed)
    return sizes


def _scale_down_unhealthy(sizes: Sizes, old: Sequence[Object], spare: int) -> None:
    """Remove unavailable pods first: this does not reduce availability."""
    for replica_set in old:
        removed = max(0, min(spare, size(replica_set) - _count(replica_set, "availableReplicas")))
        sizes[replica_set["metadata"]["name"]] -= removed
        spare -= removed


def _scale_down(sizes: Sizes, old: Sequence[Object], spare: int) -> None:
    for replica_set in old:
        removed = max(0, min(spare, sizes[replica_set["metadata"]["name"]]))
        sizes[replica_set["metadata"]["name"]] -= removed
        spare -= removed


def _count(replica_set: Object, name: str) -> int:
    return int(replica_set.get("status", {}).get(name, 0))
