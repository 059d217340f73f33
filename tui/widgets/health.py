"""States of environments, components, machines and replicas, and the words for them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from core.api.health import NOT_CHECKED, condition_health, verdict_of
from core.api.status import (
    LIVE_RUN,
    NOTICES,
    ComponentStatus,
    ConditionStatus,
    EnvironmentStatus,
    InstanceStatus,
    NodeStatus,
    ObjectFault,
)
from tui.widgets.glyphs import State

_ENVIRONMENT: Mapping[str, State] = {
    "new": "planned",
    "pending": "planned",
    "deploying": "working",
    "deleting": "working",
    "deploy failure": "failed",
    "delete failure": "failed",
}

_OF_HEALTH: Mapping[str, State] = {"degraded": "degraded", "down": "failed", "unknown": "stale"}
_NOT_READY: Mapping[str, State] = {
    **dict.fromkeys(("Pending", "ContainerCreating", "PodInitializing", "Terminating", "SchedulingGated"), "working"),
    **dict.fromkeys(("Running", "unhealthy", "paused"), "degraded"),
    **dict.fromkeys(("Succeeded", "Completed"), "unknown"),
    "Unknown": "stale",
}
"""The statuses of pods and Docker containers that are not ready and have not failed, as the tables rate them."""

_ORDER: tuple[State, ...] = ("failed", "degraded", "working", "stale", "planned", "unknown", "ready")


def worst(states: Iterable[State]) -> State:
    """The most urgent state, "unknown" if there are none."""
    return min(states, key=_ORDER.index, default="unknown")


def environment_state(environment: EnvironmentStatus) -> State:
    """The state of an environment.

    For a deployed one it follows from its health, or marks a notice if it is healthy.
    """
    if environment.status in _ENVIRONMENT and not _runs_with_draft(environment):
        return _ENVIRONMENT[environment.status]
    verdict = verdict_of(environment)
    if verdict.health == "well":
        parts = environment.components
        others = (fault_state(environment) for part in parts if part.others and part.others.broken)
        return worst(["ready", *(component_state(environment, part) for part in parts), *others])
    return "unknown" if verdict.cause == NOT_CHECKED else _OF_HEALTH[verdict.health]


def _runs_with_draft(environment: EnvironmentStatus) -> bool:
    """Whether a deployed environment is pending only because it has a draft."""
    return environment.status == "pending" and environment.deployed


def environment_label(environment: EnvironmentStatus) -> str:
    """The environment's status, or its state in the words of its parts once it is deployed."""
    if environment.status != "ready" and not _runs_with_draft(environment):
        return "not deployed" if environment.status == "pending" else environment.status
    verdict = verdict_of(environment)
    if verdict.health == "unknown":
        return NOT_CHECKED if verdict.cause == NOT_CHECKED else verdict.health
    failed = [part.name for part in environment.components if component_state(environment, part) == "failed"]
    if verdict.health == "down" and failed:
        # The others may still answer.
        return f"{failed[0] if len(failed) == 1 else len(failed)} failed"
    return environment_state(environment)


def component_state(environment: EnvironmentStatus, component: ComponentStatus) -> State:
    """The state that a component's conditions add up to."""
    if not component.conditions:
        return "planned" if environment.status in ("new", "pending") else "unknown"
    unmet = (condition for condition in component.conditions if condition.status != "True")
    faults = [fault_state(environment)] if component.faults else []
    return worst(["ready", *(condition_state(environment, component, condition) for condition in unmet), *faults])


def object_state(environment: EnvironmentStatus, fault: ObjectFault) -> State:
    """The state of a broken object, unless a run may be about to mend it."""
    return "working" if environment.status in LIVE_RUN else _OF_HEALTH.get(fault.health, "degraded")


def others_state(environment: EnvironmentStatus, cluster: ComponentStatus) -> State:
    """The state of what a cluster runs beside its document."""
    if cluster.others is None or cluster.others.trouble:
        return "stale" if cluster.others else "unknown"
    return worst(["ready", *(object_state(environment, fault) for fault in cluster.others.faults)])


def fault_state(environment: EnvironmentStatus) -> State:
    """The state that a condition with status False means: a fault, unless a run is still working on it."""
    if environment.status == "ready" or _runs_with_draft(environment):
        return "degraded"
    return _ENVIRONMENT.get(environment.status, "degraded")


def condition_state(environment: EnvironmentStatus, component: ComponentStatus, condition: ConditionStatus) -> State:
    """The state of one condition."""
    if condition.status == "True":
        return "degraded" if condition.type in NOTICES else "ready"
    if condition.reason == "NotLooked":
        return "unknown" if environment.deployed else "planned"
    state, health = fault_state(environment), condition_health(component, condition)
    if health == "unknown":
        return state if state == "working" else "stale"
    return "failed" if health == "down" and state == "degraded" else state


def node_state(environment: EnvironmentStatus, component: ComponentStatus, node: NodeStatus) -> State:
    """A machine's state; one that is not ready is "working" during a run and "unknown" if it was never seen."""
    if node.ready and not node.note:
        return "ready"
    if environment.status in LIVE_RUN:
        return "working"
    return "unknown" if component.seen == 0 else "degraded" if node.ready else "failed"


def instance_state(instance: InstanceStatus) -> State:
    """A replica's state; "Init:1/2" is progress, "Init:Error" is not."""
    if instance.ready:
        return "ready"
    if instance.stuck and (instance.status in _NOT_READY or instance.status.removeprefix("Init:")[:1].isdigit()):
        return "degraded" if instance.node else "failed"
    return (
        "working" if instance.status.removeprefix("Init:")[:1].isdigit() else _NOT_READY.get(instance.status, "failed")
    )


def restarts_text(instances: Sequence[InstanceStatus]) -> str:
    """The number of restarts, and how long ago the last one was: "74 (12 s ago)"."""
    count = sum(instance.restarts for instance in instances)
    last = min(
        (replica.restarted_seconds for replica in instances if replica.restarted_seconds is not None), default=None
    )
    return str(count) if last is None else f"{count} ({age(last)} ago)"


def age(seconds: float) -> str:
    """Format a duration in its largest unit, such as "12 s" or "3 min"."""
    seconds = max(seconds, 0)
    for unit, length in (("d", 86400), ("h", 3600), ("min", 60)):
        if seconds >= length:
            return f"{int(seconds // length)} {unit}"
    return f"{int(seconds)} s"
