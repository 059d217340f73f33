"""Which steps discard a container, and with it its anonymous volumes; no I/O."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from core.cluster.updates.node_update import PODS_STAY
from core.engine.step import Change, Step
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.model.phases import Phase as P

Concerns = Callable[[Step, AnonymousVolume], bool]
Discards = Callable[[Change, AnonymousVolume], bool]

_WORKLOADS = "Deployment|StatefulSet|DaemonSet|ReplicaSet|ReplicationController|Pod|container"


def _own_pod(step: Step, volume: AnonymousVolume) -> bool:
    return step.component == volume.owner != volume.component


def _any_pod(step: Step, volume: AnonymousVolume) -> bool:
    """The first step of a renamed pod removes its predecessor."""
    return not volume.is_foreign and step.component != volume.owner


def _own_container(step: Step, volume: AnonymousVolume) -> bool:
    """An action on all containers of a host has the host's name in place of an application's."""
    return step.component == volume.component and step.id.split("/")[-2] in (volume.owner, step.component)


def _own_site(step: Step, volume: AnonymousVolume) -> bool:
    return step.component == volume.component


def _own_node(step: Step, volume: AnonymousVolume) -> bool:
    return step.target == volume.machine


def _foreign(step: Step, volume: AnonymousVolume) -> bool:
    return volume.is_foreign


def _always(change: Change, volume: AnonymousVolume) -> bool:
    return True


def _names_owner(change: Change, volume: AnonymousVolume) -> bool:
    named = re.match(rf"(?i)({_WORKLOADS})\S* (\S+/)?([\w.-]+)", change.subject)
    return change.action != "create" and named is not None and named[3] == volume.owner.rpartition("/")[2]


def _leaves_machine(change: Change, volume: AnonymousVolume) -> bool:
    return change.before == f"on {volume.machine}" or change.subject == f"container {volume.owner} on {volume.machine}"


def _replaces(change: Change, volume: AnonymousVolume) -> bool:
    """A wait finishes a replacement that was interrupted, and removes the previous version."""
    return change.action in ("update", "delete", "wait") and not _adds_replicas(change)


def _replaces_container(change: Change, volume: AnonymousVolume) -> bool:
    """By the change's subject, since the step of a renamed application replaces a container of another name."""
    return _replaces(change, volume) and change.subject.split()[-1] == volume.owner


def _adds_replicas(change: Change) -> bool:
    before, after = (set(text.splitlines()) for text in (change.before, change.after))
    counts = [re.fullmatch(r"replicas (\d+)", line) for line in (*(before - after), *(after - before))]
    numbers = [int(count[1]) for count in counts if count]
    return len(counts) == len(numbers) == 2 and numbers[0] < numbers[1]


def _drains(change: Change, volume: AnonymousVolume) -> bool:
    """A node that would be drained if another could take its pods counts too: a new kubelet may restart them."""
    return change.subject == f"node {volume.machine}" and change.after != PODS_STAY


_IN_PODS: dict[P, tuple[Concerns, Discards]] = {
    P.SERVICES: (_any_pod, _names_owner),
    P.WORKLOAD: (_own_pod, _replaces),
    P.CLIENT_PASSWORDS: (_own_pod, _always),
    P.RECREATE_POD: (_own_pod, _always),
    P.RESTART_CONTAINERS: (_own_pod, _always),
    P.REMOVE_PODS: (_own_site, _names_owner),
    P.REMOVE_OBJECTS: (_foreign, _names_owner),
    P.MANIFESTS: (_foreign, _names_owner),
    P.RELEASE: (_foreign, _names_owner),
    P.NODE_UPDATE: (_own_node, _drains),
    P.REBOOT: (_own_node, _always),
    P.DRAIN: (_own_node, _always),
    P.FORMER_WORKERS: (_own_site, _drains),
    P.UNPARK_VOLUMES: (_own_site, _leaves_machine),
}

_ON_HOSTS: dict[P, tuple[Concerns, Discards]] = {
    P.CLIENT_PASSWORDS: (_own_container, _always),
    P.CONTAINER: (_own_site, _replaces_container),
    P.RECREATE_CONTAINERS: (_own_container, _always),
    P.REMOVE_CONTAINERS: (_own_site, _names_owner),
    P.DOCKER_NETWORK: (_own_site, _replaces),
    P.MOVE_VOLUMES: (_own_site, _leaves_machine),
}
"""Docker keeps a container through its restarts, and through a reboot."""


def threat(step: Step, volume: AnonymousVolume, *, on_host: bool) -> Callable[[Sequence[Change]], bool] | None:
    """The test whether the step's changes discard the volume; None if none of its changes could."""
    rule = (_ON_HOSTS if on_host else _IN_PODS).get(step.phase)
    if rule is None or not rule[0](step, volume):
        return None
    return lambda changes: any(rule[1](change, volume) for change in changes)
