"""The progress of a pod's rollout, by the rules of `kubectl rollout status`; no I/O."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from core.kube.rows import DeploymentRow, PodRow
from core.kube.rows.pods import ContainerStatus, Waiting
from core.kube.rows.status_text import pod_finished, pod_ready, pod_summary


@dataclass(frozen=True, slots=True)
class RolloutStatus:
    """The number of replicas that are `ready` and up to date, of those `desired`; `complete` if the rollout is done."""

    desired: int
    ready: int
    complete: bool

    def __str__(self) -> str:
        return f"{self.ready} of {self.desired} ready"


def deployment_rollout(row: DeploymentRow | None) -> RolloutStatus:
    """A Deployment's rollout: complete if it is observed, and all replicas are updated and available."""
    if row is None:
        return RolloutStatus(0, 0, False)
    desired, status = row.spec.replicas, row.status
    observed = status.observed_generation >= row.metadata.generation
    updated = status.updated_replicas == desired and status.replicas == desired
    ready = min(status.updated_replicas, status.available_replicas) if observed else 0
    return RolloutStatus(desired, ready, observed and updated and status.available_replicas == desired)


def replica_failure(row: DeploymentRow) -> str:
    """Why the API server rejects a Deployment's new pods (Pod Security, a quota); "" if it admits them.

    A Deployment repeats what its ReplicaSet reports (kubernetes, pkg/controller/deployment/sync.go, `ReplicaFailure`).
    """
    failing = (
        condition
        for condition in row.status.conditions
        if condition.type == "ReplicaFailure" and condition.status == "True"
    )
    return next((condition.message for condition in failing), "")


def pods_rollout(desired: int, digest: str, pods: Iterable[PodRow]) -> RolloutStatus:
    """The rollout of a ReplicationController or a bare pod, derived from its pods.

    A ReplicationController does not replace outdated pods, so every pod must have the current declaration's digest.
    """
    active = active_pods(pods)
    current = [pod for pod in active if not is_outdated(pod, digest)]
    ready = sum(pod_ready(pod) for pod in current)
    return RolloutStatus(desired, ready, len(current) == len(active) == desired == ready)


def active_pods(pods: Iterable[PodRow]) -> list[PodRow]:
    """The pods that are neither terminating nor finished; evicted pods, for example, stay listed."""
    return [pod for pod in pods if pod.metadata.deletion_timestamp is None and not pod_finished(pod)]


def is_outdated(pod: PodRow, digest: str) -> bool:
    """Whether a pod was created from another declaration than the one with this digest."""
    return pod.metadata.annotations.digest != digest


def unready_reasons(pods: Iterable[PodRow]) -> list[str]:
    """Why pods are not ready, one line for each: its status, and the messages of its containers and conditions."""
    return [
        f"{pod.metadata.name}: {pod_summary(pod).status}{_reason(pod)}"
        for pod in sorted(pods, key=lambda pod: pod.metadata.name)
        if not pod_ready(pod)
    ]


def unavailable_images(pods: Iterable[PodRow]) -> list[str]:
    """The kubelets' errors about images for which waiting is useless, one line for each container and image.

    An unreachable registry may return, but one that has no such image, or denies access to it, is final.
    """
    errors = {
        f"{status.name}: {status.state.waiting.reason}: {status.state.waiting.message}"
        for pod in pods
        for status in _statuses(pod)
        if status.state.waiting is not None and _is_final(status.state.waiting)
    }
    return sorted(errors)


_MALFORMED = frozenset({"InvalidImageName", "ErrImageNeverPull"})
_PULLING = frozenset({"ErrImagePull", "ImagePullBackOff"})
_FINAL = (": not found", "manifest unknown", "repository does not exist", "pull access denied", "no match for platform")
"""Errors of containerd (errdefs.ErrNotFound, platforms.ErrNotFound), the distribution API and Docker."""


def _is_final(waiting: Waiting) -> bool:
    if waiting.reason in _MALFORMED:
        return True
    return waiting.reason in _PULLING and any(fragment in waiting.message for fragment in _FINAL)


def _statuses(pod: PodRow) -> tuple[ContainerStatus, ...]:
    return (*pod.status.init_container_statuses, *pod.status.container_statuses)


def _reason(pod: PodRow) -> str:
    statuses = _statuses(pod)
    messages = [
        f"{status.name}: {status.state.waiting.message}"
        for status in statuses
        if status.state.waiting is not None and status.state.waiting.message
    ]
    messages += [
        condition.message
        for condition in pod.status.conditions
        if condition.type == "PodScheduled" and condition.status == "False" and condition.message
    ]
    return f" ({'; '.join(messages)})" if messages else ""
