"""The faults in a status, each with a key that stays the same while the fault does. Pure functions.

A cause's text has numbers and names of pods, which change. So a fault is known by its component, its condition's type
and reason, and the lasting things that the message names: machines, daemons, applications, objects and ports.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace

from core.agent.alerts.window import Fault
from core.api.health import SELF_EXPLAINING, Verdict, verdicts_of
from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus

_KINDS = "Job|CronJob|Deployment|StatefulSet|DaemonSet|Service|Ingress|ConfigMap|Secret|PersistentVolumeClaim"
_OBJECT = re.compile(rf"\b(?:{_KINDS}) [a-z0-9](?:[\w./-]*\w)?")
_HOST_OR_PORT = re.compile(r"\b(?:(?:[a-z0-9-]+\.)+[a-z]{2,}|port \d+)(?=[:,] )")
_SCHEDULED = re.compile(r"-\d{8}$")
"""A CronJob names a Job after its minute since the epoch (kubernetes, pkg/controller/cronjob, `getJobName`)."""
_PART_OF_MACHINE = re.compile(r"(?:^|; )([\w-]+):? (?:the disk of )?([^\s;]+)")


def faults_of(status: EnvironmentStatus) -> list[Fault]:
    """All faults, the worst first; that one has the status's cause, which may be a diagnosis."""
    components = {component.name: component for component in status.components}
    faults: dict[str, Fault] = {}
    for index, verdict in enumerate(verdicts_of(status)):
        for fault in _faults(verdict, components):
            cause = status.cause if index == 0 and fault.cause == verdict.cause else ""
            faults.setdefault(fault.key, replace(fault, cause=cause or fault.cause))
    return [*faults.values()]


def _faults(verdict: Verdict, components: Mapping[str, ComponentStatus]) -> Iterator[Fault]:
    component, condition = verdict.component, verdict.condition
    if component is None:
        key, hides = (f"/{condition.type}/{condition.reason}", None) if condition else ("/", "")
        yield Fault(key, verdict.health, verdict.cause, hides)
    elif condition is not None:
        yield from _of_condition(verdict, component, condition, components.get(component.cluster, component))
    elif not _is_explained(component, verdict.application):
        yield Fault(f"{component.name}/{verdict.application}", verdict.health, verdict.cause)


def _is_explained(component: ComponentStatus, application: str) -> bool:
    """Whether a condition already stands for the application's outage. Those of a pod share their replicas."""
    messages = [condition.message for condition in component.conditions if condition.status == "False"]
    return any(component.kind == "KubernetesPod" or application in _words(message) for message in messages)


def _of_condition(
    verdict: Verdict, component: ComponentStatus, condition: ConditionStatus, cluster: ComponentStatus
) -> Iterator[Fault]:
    """A machine that is away fails one condition after another, and all of that is one fault."""
    away = {node.name for node in cluster.nodes if cluster.seen is None and (not node.ready or node.answers is False)}
    subjects = _subjects(component, condition, cluster) or {""}
    if parts := _parts_of_machines(component, condition):
        yield from (Fault(f"{component.name}/{part}", verdict.health, verdict.cause) for part in parts)
    elif verdict.health != "down":
        for place in (f"{cluster.name}/{machine}/" for machine in sorted(subjects & away)):
            yield Fault(place, verdict.health, verdict.cause, hides=place)
        yield from (_own_fault(verdict, component, condition, subject) for subject in sorted(subjects - away))
    elif _has_only_replicas_on(component, away):
        yield Fault(f"{component.name}/", verdict.health, verdict.cause, hides=f"{component.name}/")
    else:
        yield from (_own_fault(verdict, component, condition, subject) for subject in sorted(subjects))


def _parts_of_machines(component: ComponentStatus, condition: ConditionStatus) -> list[str]:
    """The daemons and disks that a condition is about, after their machine, whose absence hides them."""
    is_about_parts = condition.type in SELF_EXPLAINING and condition.status == "False"
    machines = {node.name for node in component.nodes if is_about_parts}
    parts = _PART_OF_MACHINE.findall(condition.message)
    return [f"{machine}/{condition.type}/{part}" for machine, part in parts if machine in machines]


def _own_fault(verdict: Verdict, component: ComponentStatus, condition: ConditionStatus, subject: str) -> Fault:
    whole, place = f"{component.name}/", f"{component.name}/{condition.type}/"
    # The verdict's cause would name a silent machine instead, which this fault has nothing to do with.
    cause = f"{component.name}: {(condition.message or condition.reason).removeprefix(f'{component.name}: ')}"
    if condition.status == "Unknown":
        hides = place if component.seen is None else whole
        return Fault(f"{hides}?/{subject if component.seen is None else ''}", verdict.health, cause, hides)
    # While a pod is down, its lesser faults do not show, but have not ended.
    is_out = component.kind == "KubernetesPod" and verdict.health == "down"
    return Fault(f"{place}{condition.reason}/{subject}", verdict.health, cause, whole if is_out else None)


def _subjects(component: ComponentStatus, condition: ConditionStatus, cluster: ComponentStatus) -> set[str]:
    """The lasting things that a condition is about."""
    words, machines = _words(condition.message), {node.name for node in cluster.nodes}
    if condition.reason == "ReplicasNotReady":
        unready = {instance.node for instance in component.instances if not instance.ready}
        away = {node.name for node in cluster.nodes if not node.ready}
        return (unready & away) | ({""} if unready - away else set())
    if condition.status == "Unknown":
        return words & machines
    applications = {application.name for application in component.applications}
    objects = {_SCHEDULED.sub("", name) for name in _OBJECT.findall(condition.message)}
    places = set(_HOST_OR_PORT.findall(condition.message))
    return (words & (machines | applications)) | objects | places


def _has_only_replicas_on(component: ComponentStatus, machines: set[str]) -> bool:
    placed = {instance.node for instance in component.instances if instance.node}
    return component.kind == "KubernetesPod" and bool(placed) and placed <= machines


def _words(message: str) -> set[str]:
    return set(re.findall(r"[\w-]+", message))
