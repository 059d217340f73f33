"""Rollouts of Deployments, StatefulSets and DaemonSets: restart, pause, undo, status and revisions.

The annotations and the order of the steps are those of kubectl (kubernetes/kubectl/pkg/polymorphichelpers).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.objects.editing import path_of, read_object
from core.support.errors import Refusal
from core.support.spelling import counted

_RESTARTED = "kubectl.kubernetes.io/restartedAt"
_REVISION = "deployment.kubernetes.io/revision"
_CAUSE = "kubernetes.io/change-cause"
_HASH = "pod-template-hash"


@dataclass(frozen=True, slots=True)
class Revision:
    """A revision of the pod template of a workload."""

    number: int
    cause: str
    template: Mapping[str, Any]

    @property
    def images(self) -> str:
        return ", ".join(
            str(container.get("image")) for container in self.template.get("spec", {}).get("containers", ())
        )


async def restart(cluster: Cluster, target: Target) -> None:
    """Start a rolling restart, which replaces all pods according to the update strategy."""
    now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    annotations = {"metadata": {"annotations": {_RESTARTED: now}}}
    await cluster.patch(path_of(target), {"spec": {"template": annotations}}, uid=target.uid)


async def toggle_pause(cluster: Cluster, target: Target) -> bool:
    """Pause the rollout of a Deployment, or resume it if it is paused; returns whether it is paused now."""
    paused = not (await read_object(cluster, target))["spec"].get("paused", False)
    await cluster.patch(path_of(target), {"spec": {"paused": True if paused else None}}, uid=target.uid)
    return paused


async def revisions(cluster: Cluster, target: Target) -> list[Revision]:
    """The available revisions, oldest first."""
    owner = await read_object(cluster, target)
    uid = owner["metadata"]["uid"]
    resource, parse = ("replicasets", _from_replica_set) if target.kind.built_in == "Deployment" else _CONTROLLER
    listing = await cluster.get(paths.collection("apps/v1", resource, target.namespace)) or {}
    owned = [manifest for manifest in listing.get("items") or () if _is_controlled_by(manifest, uid)]
    return sorted((parse(manifest) for manifest in owned), key=lambda revision: revision.number)


async def undo(cluster: Cluster, target: Target, number: int = 0) -> Revision:
    """Roll back to a revision (0: the previous one), and return it.

    Raises:
        Refusal: the revision does not exist, or is the current one.
    """
    history = await revisions(cluster, target)
    chosen = _find_revision(history, number)
    if chosen is None:
        available = ", ".join(str(revision.number) for revision in history) or "none"
        problem = f"{target} has no revision {number}" if number else f"{target} has no previous revision"
        raise Refusal(f"{problem}; available: {available}", where=cluster.name)
    if chosen.number == history[-1].number:
        raise Refusal(f"revision {chosen.number} of {target} is already the current one", where=cluster.name)
    change = {"op": "replace", "path": "/spec/template", "value": dict(chosen.template)}
    await cluster.patch_json(path_of(target), [change, *await _cause_changes(cluster, target, chosen)], uid=target.uid)
    return chosen


async def _cause_changes(cluster: Cluster, target: Target, chosen: Revision) -> list[Object]:
    """Restore a Deployment's change cause, because its controller copies the present one to the revision."""
    if target.kind.built_in != "Deployment":
        return []
    path = f"/metadata/annotations/{_CAUSE.replace('/', '~1')}"
    if chosen.cause:
        return [{"op": "add", "path": path, "value": chosen.cause}]
    annotations = (await read_object(cluster, target))["metadata"].get("annotations", {})
    return [{"op": "remove", "path": path}] if _CAUSE in annotations else []


async def status_lines(cluster: Cluster, target: Target) -> list[str]:
    """The status of the rollout, then a line for each revision, newest first."""
    owner = await read_object(cluster, target)
    lines = [status_text(target.kind.kind, owner), ""]
    for revision in reversed(await revisions(cluster, target)):
        cause = f"  {revision.cause}" if revision.cause else ""
        lines.append(f"revision {revision.number}: {revision.images}{cause}")
    return lines


def status_text(kind: str, owner: Object) -> str:
    """The progress of the rollout, like `kubectl rollout status`."""
    name, spec, status = owner["metadata"]["name"], owner.get("spec", {}), owner.get("status", {})
    if status.get("observedGeneration", 0) < owner["metadata"].get("generation", 0):
        return f"{name}: waiting for the controller to observe the change"
    if kind == "DaemonSet":
        return _daemon_text(name, status)
    if kind == "Deployment" and (stuck := _stuck(status)):
        return f"{name}: {stuck}"
    return (_deployment_text if kind == "Deployment" else _stateful_text)(name, spec, status)


def _deployment_text(name: str, spec: Object, status: Object) -> str:
    """A replica is available once it has been ready for `minReadySeconds`."""
    desired, updated, available = spec.get("replicas", 1), *_counts(status, "updatedReplicas", "availableReplicas")
    if spec.get("paused"):
        return f"{name}: paused, {updated} of {desired} replicas have the latest revision"
    if updated < desired:
        return f"{name}: {updated} of {desired} replicas have the latest revision"
    if (old := status.get("replicas", 0) - updated) > 0:
        return f"{name}: {old} old {'replica is' if old == 1 else 'replicas are'} still terminating"
    if available < desired:
        return f"{name}: {available} of {desired} replicas are available"
    return f"{name}: complete, {available} of {desired} replicas are available"


def _stateful_text(name: str, spec: Object, status: Object) -> str:
    """Replicas with an ordinal below the partition keep the previous revision."""
    desired, updated, ready = spec.get("replicas", 1), *_counts(status, "updatedReplicas", "readyReplicas")
    partition = (spec.get("updateStrategy", {}).get("rollingUpdate") or {}).get("partition", 0)
    if updated < (due := max(0, desired - partition)):
        return f"{name}: {updated} of {due} replicas have the latest revision"
    if ready < desired:
        return f"{name}: {ready} of {desired} replicas are ready"
    suffix = f"; the partition keeps {desired - due} at the previous revision" if due < desired else ""
    return f"{name}: complete, {ready} of {desired} replicas are ready{suffix}"


def _counts(status: Object, *names: str) -> list[int]:
    return [status.get(name, 0) for name in names]


def _daemon_text(name: str, status: Object) -> str:
    desired = status.get("desiredNumberScheduled", 0)
    updated, available = status.get("updatedNumberScheduled", 0), status.get("numberAvailable", 0)
    if updated < desired:
        return f"{name}: {updated} of {counted(desired, 'node')} have the latest revision"
    if available < desired:
        return f"{name}: the pod is available on {available} of {counted(desired, 'node')}"
    return f"{name}: complete on {counted(desired, 'node')}"


def _stuck(status: Object) -> str:
    conditions = status.get("conditions", ())
    progressing: Object = next((condition for condition in conditions if condition.get("type") == "Progressing"), {})
    return str(progressing.get("message")) if progressing.get("reason") == "ProgressDeadlineExceeded" else ""


def _find_revision(history: Sequence[Revision], number: int) -> Revision | None:
    if number:
        return next((revision for revision in history if revision.number == number), None)
    return history[-2] if len(history) > 1 else None


def _is_controlled_by(stored: Object, uid: str) -> bool:
    owners = stored["metadata"].get("ownerReferences", ())
    return any(owner.get("uid") == uid and owner.get("controller") for owner in owners)


def _from_replica_set(stored: Object) -> Revision:
    annotations = stored["metadata"].get("annotations", {})
    template = dict(stored["spec"]["template"])
    metadata = dict(template.get("metadata", {}))
    metadata["labels"] = {key: value for key, value in metadata.get("labels", {}).items() if key != _HASH}
    return Revision(int(annotations.get(_REVISION, 0)), annotations.get(_CAUSE, ""), template | {"metadata": metadata})


def _from_controller_revision(stored: Object) -> Revision:
    template = {key: value for key, value in stored["data"]["spec"]["template"].items() if key != "$patch"}
    return Revision(int(stored["revision"]), stored["metadata"].get("annotations", {}).get(_CAUSE, ""), template)


_CONTROLLER = ("controllerrevisions", _from_controller_revision)
