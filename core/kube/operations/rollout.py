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
from core.kube.objects.editing import path_of, read
from core.support.errors import Refusal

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
    paused = not (await read(cluster, target))["spec"].get("paused", False)
    await cluster.patch(path_of(target), {"spec": {"paused": True if paused else None}}, uid=target.uid)
    return paused


async def revisions(cluster: Cluster, target: Target) -> list[Revision]:
    """The available revisions, oldest first."""
    owner = await read(cluster, target)
    uid = owner["metadata"]["uid"]
    resource, reading = ("replicasets", _of_set) if target.kind.built_in == "Deployment" else _CONTROLLER
    found = await cluster.get(paths.collection("apps/v1", resource, target.namespace)) or {}
    mine = [item for item in found.get("items") or () if _owned(item, uid)]
    return sorted((reading(item) for item in mine), key=lambda one: one.number)


async def undo(cluster: Cluster, target: Target, number: int = 0) -> Revision:
    """Roll back to a revision (0: the previous one), and return it.

    Raises:
        Refusal: the revision does not exist, or is the current one.
    """
    kept = await revisions(cluster, target)
    wanted = _find_revision(kept, number)
    if wanted is None:
        have = ", ".join(str(revision.number) for revision in kept) or "none"
        what = f"{target} has no revision {number}" if number else f"{target} has no previous revision"
        raise Refusal(f"{what}; available: {have}", where=cluster.name)
    if wanted.number == kept[-1].number:
        raise Refusal(f"revision {wanted.number} of {target} is already the current one", where=cluster.name)
    change = {"op": "replace", "path": "/spec/template", "value": dict(wanted.template)}
    await cluster.patch_json(path_of(target), [change], uid=target.uid)
    return wanted


async def status_lines(cluster: Cluster, target: Target) -> list[str]:
    """The status of the rollout, then a line for each revision, newest first."""
    owner = await read(cluster, target)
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
    wanted, updated, available = spec.get("replicas", 1), *_counts(status, "updatedReplicas", "availableReplicas")
    if spec.get("paused"):
        return f"{name}: paused, {updated} of {wanted} replicas have the latest revision"
    if updated < wanted:
        return f"{name}: {updated} of {wanted} replicas have the latest revision"
    if (old := status.get("replicas", 0) - updated) > 0:
        return f"{name}: {old} old replicas are still terminating"
    if available < wanted:
        return f"{name}: {available} of {wanted} replicas are available"
    return f"{name}: complete, {available} of {wanted} replicas are available"


def _stateful_text(name: str, spec: Object, status: Object) -> str:
    """Replicas with an ordinal below the partition keep the previous revision."""
    wanted, updated, ready = spec.get("replicas", 1), *_counts(status, "updatedReplicas", "readyReplicas")
    partition = (spec.get("updateStrategy", {}).get("rollingUpdate") or {}).get("partition", 0)
    if updated < (due := max(0, wanted - partition)):
        return f"{name}: {updated} of {due} replicas have the latest revision"
    if ready < wanted:
        return f"{name}: {ready} of {wanted} replicas are ready"
    held = f"; the partition keeps {wanted - due} at the previous revision" if due < wanted else ""
    return f"{name}: complete, {ready} of {wanted} replicas are ready{held}"


def _counts(status: Object, *names: str) -> list[int]:
    return [status.get(name, 0) for name in names]


def _daemon_text(name: str, status: Object) -> str:
    wanted = status.get("desiredNumberScheduled", 0)
    updated, available = status.get("updatedNumberScheduled", 0), status.get("numberAvailable", 0)
    if updated < wanted:
        return f"{name}: {updated} of {wanted} nodes have the latest revision"
    if available < wanted:
        return f"{name}: the pod is available on {available} of {wanted} nodes"
    return f"{name}: complete on {wanted} nodes"


def _stuck(status: Object) -> str:
    conditions = status.get("conditions", ())
    found: Object = next((condition for condition in conditions if condition.get("type") == "Progressing"), {})
    return str(found.get("message")) if found.get("reason") == "ProgressDeadlineExceeded" else ""


def _find_revision(kept: Sequence[Revision], number: int) -> Revision | None:
    if number:
        return next((revision for revision in kept if revision.number == number), None)
    return kept[-2] if len(kept) > 1 else None


def _owned(item: Object, uid: str) -> bool:
    owners = item["metadata"].get("ownerReferences", ())
    return any(owner.get("uid") == uid and owner.get("controller") for owner in owners)


def _of_set(item: Object) -> Revision:
    annotations = item["metadata"].get("annotations", {})
    template = dict(item["spec"]["template"])
    metadata = dict(template.get("metadata", {}))
    metadata["labels"] = {key: value for key, value in metadata.get("labels", {}).items() if key != _HASH}
    return Revision(int(annotations.get(_REVISION, 0)), annotations.get(_CAUSE, ""), template | {"metadata": metadata})


def _of_revision(item: Object) -> Revision:
    template = {key: value for key, value in item["data"]["spec"]["template"].items() if key != "$patch"}
    return Revision(int(item["revision"]), item["metadata"].get("annotations", {}).get(_CAUSE, ""), template)


_CONTROLLER = ("controllerrevisions", _of_revision)
