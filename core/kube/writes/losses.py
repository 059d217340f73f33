"""What is lost with a deleted object or with replicas, and what a deleted object needs to be created again. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from core.kube.client.api import Object
from core.kube.objects.editing import field_at
from core.kube.writes.content import Path, authored, kind_in, remove_field, with_fields_of

_NEW_PODS = "its pods start anew: what they wrote outside volumes is gone"
_NEW_REVISIONS = f"{_NEW_PODS}, and so are its earlier revisions"

_NOT_AS_BEFORE = {
    "Pod": "it starts anew: its logs, and what it wrote outside volumes, are gone",
    **dict.fromkeys(("Deployment", "StatefulSet", "DaemonSet"), _NEW_REVISIONS),
    **dict.fromkeys(("ReplicaSet", "ReplicationController"), _NEW_PODS),
    "Job": "it runs again from the beginning",
    "CronJob": "its earlier Jobs and their logs are gone",
    "ServiceAccount": "the tokens that were issued for it stay invalid",
    "Node": "the pods that ran on it do not come back",
}

_POD_LABELS = ("spec", "template", "metadata", "labels")
_JOB_LABELS = ("controller-uid", "batch.kubernetes.io/controller-uid")
"""Source: k8s.io/kubernetes, pkg/registry/batch/job/strategy.go, `generateSelector`."""

_OF_FORMER_OBJECT: Mapping[str, tuple[Path, ...]] = {
    "Job": (
        ("spec", "selector"),
        *((*labels, name) for labels in (("metadata", "labels"), _POD_LABELS) for name in _JOB_LABELS),
    ),
    # k8s.io/kubernetes, pkg/apis/core/validation/validation.go, `ValidatePodCreate`
    "Pod": (("spec", "ephemeralContainers"),),
}
"""The fields with which a server refuses a new object."""

_TOKEN = "kubernetes.io/service-account-token"
_OF_FORMER_ACCOUNT: tuple[Path, ...] = (("data",), ("metadata", "annotations", "kubernetes.io/service-account.uid"))

ADDRESSES: tuple[Path, ...] = (("spec", "clusterIP"), ("spec", "clusterIPs"))
"""The fields of a Service that another one may have been given meanwhile."""


def as_new(deleted: Object) -> Object:
    """The manifest that creates a deleted object again."""
    kind = kind_in(deleted)
    manifest = with_fields_of(authored(deleted), deleted, [("metadata", "finalizers"), ("spec", "nodeName")])
    if kind == "Job" and deleted["metadata"].get("labels") == field_at(deleted, _POD_LABELS):
        # A server gives a Job without labels those of its pods (pkg/apis/batch/v1/defaults.go).
        remove_field(manifest, ("metadata", "labels"))
    is_manual = field_at(deleted, ("spec", "manualSelector"))
    for path in () if is_manual else _OF_FORMER_OBJECT.get(kind, ()):
        remove_field(manifest, path)
    for path in _OF_FORMER_ACCOUNT if deleted.get("type") == _TOKEN else ():
        remove_field(manifest, path)
    if kind == "PersistentVolume" and (claim := field_at(deleted, ("spec", "claimRef"))):
        manifest["spec"]["claimRef"] = reserved_for(claim)
    return manifest


def reserved_for(claim: Object) -> Object:
    """A volume's `claimRef` that any claim of this name matches.

    Source: kubernetes.io/docs/concepts/storage/persistent-volumes, "Reserving a PersistentVolume".
    """
    return {name: value for name, value in claim.items() if name not in ("uid", "resourceVersion")}


def lost_with(deleted: Object) -> tuple[str, ...]:
    """What does not come back when an object is created again; for a claim, its volume decides."""
    kind, spec = kind_in(deleted), deleted.get("spec") or {}
    losses = [_NOT_AS_BEFORE[kind]] if kind in _NOT_AS_BEFORE else []
    if _claim_policy(deleted, "whenDeleted") == "Delete":
        losses.append("its claims were deleted with it: their data does not come back")
    if kind == "PersistentVolume" and spec.get("persistentVolumeReclaimPolicy") == "Delete":
        losses.append("its reclaim policy is Delete: if its storage was deleted, the data does not come back")
    if kind == "Service" and spec.get("type") == "LoadBalancer":
        losses.append("its load balancer may get another address")
    if deleted.get("type") == _TOKEN:
        losses.append("it gets a new token")
    return tuple(losses)


def lost_by_scaling(before: Object, after: Object) -> tuple[str, ...]:
    """What fewer replicas cost for good."""
    earlier, later = (field_at(side, ("spec", "replicas")) for side in (before, after))
    if _claim_policy(after, "whenScaled") != "Delete" or earlier == later:
        return ()
    return ("the claims of removed replicas are deleted with them: their data does not come back",)


def lost_by_deleting(manifest: Object) -> tuple[str, ...]:
    """The data that the deletion of an object may cost."""
    has_data = kind_in(manifest) in ("PersistentVolumeClaim", "PersistentVolume")
    if has_data or _claim_policy(manifest, "whenDeleted") == "Delete":
        return ("its data is lost for good, unless the volume's reclaim policy is Retain",)
    return ()


def _claim_policy(manifest: Object, occasion: str) -> object:
    return field_at(manifest, ("spec", "persistentVolumeClaimRetentionPolicy", occasion))
