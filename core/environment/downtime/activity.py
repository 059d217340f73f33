"""What a run was doing when a request failed; no I/O."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from core.cluster.updates.node_update import PODS_STAY
from core.engine.step import Change, Step
from core.environment.downtime.targets import Target
from core.model.phases import Phase, Trait

_AFTERMATH = 30.0
"""Seconds for which a step that stops something still explains a failure; pods end long after their update."""

_STOPPING: Mapping[Phase, str] = {
    Phase.DRAIN: "{} drained",
    Phase.FORMER_WORKERS: "pods left the control planes of {}",
    Phase.REBOOT: "{} rebooted",
    Phase.UPGRADE_PACKAGES: "{} upgraded its packages",
    Phase.DELETE_MACHINE: "{} was deleted",
    Phase.MOVE_VOLUMES: "the volumes of {} moved",
    Phase.SWAP_VOLUMES: "the volumes of {} were restored",
    Phase.RESTORE_ETCD: "etcd was restored on {}",
    Phase.SPREAD_REPLICAS: "the replicas of {} were spread",
    Phase.INGRESS: "the ingress controller of {} was updated",
    Phase.GATEWAY: "gateway {} was updated",
    Phase.DOCKER_ENGINE: "Docker was updated on {}",
    Phase.WORKLOAD: "{} was updated",
    Phase.MANIFESTS: "{} was updated",
    Phase.RELEASE: "{} was updated",
    Phase.CONTAINER: "its container was replaced",
    Phase.RECREATE_POD: "{} was recreated",
    Phase.RECREATE_CONTAINERS: "{} was recreated",
    Phase.RESTART_CONTAINERS: "{} restarted",
    Phase.STOP_CONTAINERS: "{} was stopped",
}


@dataclass(slots=True)
class Activity:
    """A change in words that follow "while"; with `stops`, it is known to stop what visitors use.

    It concerns a `component`, or all if that is empty, and there one `application` or all. Only one that `mends`
    may bring back a port that did not answer before. One that `ends` it leaves its ports without an answer on purpose.
    """

    text: str
    component: str = ""
    application: str = ""
    stops: bool = True
    mends: bool = True
    ends: bool = False
    began: float = 0.0
    ended: float = math.inf


def activity_of(step: Step, changes: Iterable[Change]) -> Activity:
    """The activity of a step that begins to apply these changes."""
    drains = step.phase is Phase.NODE_UPDATE and not any(each.after.startswith(PODS_STAY) for each in changes)
    words = _STOPPING.get(Phase.DRAIN if drains else step.phase)
    text = words.format(step.target) if words else f'{step.target} was at "{step.phase.title}"'
    if step.phase is Phase.STOP_CONTAINERS:
        return Activity(text, step.component, "" if step.target == step.component else step.target, ends=True)
    application = step.id.split("/")[-2] if step.phase is Phase.CONTAINER else ""
    return Activity(text, step.component, application, bool(words) or Trait.RESTARTS in step.phase.traits)


def doing(activities: Iterable[Activity], target: Target, time: float) -> str:
    """The likeliest reason why a request to this target failed at that time; empty if nothing concerned it."""

    def concerns(activity: Activity) -> bool:
        route, end = target.route, activity.ended + (_AFTERMATH if activity.stops else 0.0)
        is_near = activity.component in ("", route.component, route.site)
        return is_near and activity.application in ("", route.application) and activity.began <= time <= end

    candidates = filter(concerns, activities)
    likeliest = max(candidates, key=lambda each: (each.stops, min(each.ended, time), each.began), default=None)
    return likeliest.text if likeliest else ""
