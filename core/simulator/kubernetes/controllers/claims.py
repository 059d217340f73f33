"""Binds claims to volumes, and keeps both from being deleted while they are in use.

Rules: kubernetes/pkg/controller/volume: persistentvolume/pv_controller.go, pvcprotection and pvprotection.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Emit, SetStatus, Update
from core.simulator.kubernetes.storage import CLAIMS, VOLUMES, annotation, phase
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    quantity,
    reference,
    uid_of,
    with_fields,
)

_BIND_COMPLETED = "pv.kubernetes.io/bind-completed"
_DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
_PROTECTION = {CLAIMS: "kubernetes.io/pvc-protection", VOLUMES: "kubernetes.io/pv-protection"}


def protect(resource: str, obj: Object, *, in_use: bool) -> list[Change]:
    """Add the finalizer to a claim or volume, or remove it from a deleted one that is no longer in use."""
    finalizer, finalizers = _PROTECTION[resource], obj["metadata"].get("finalizers") or []
    if not is_terminating(obj) and finalizer not in finalizers:
        return [Update(resource, with_fields(obj, {"metadata": {"finalizers": [*finalizers, finalizer]}}))]
    if is_terminating(obj) and finalizer in finalizers and not in_use:
        others = [name for name in finalizers if name != finalizer]
        return [Update(resource, with_fields(obj, {"metadata": {"finalizers": others}}))]
    return []


def reconcile_claim(claim: Object, volumes: Sequence[Object], classes: Sequence[Object]) -> Iterator[Change]:
    """Bind a claim. If its volume is gone, it is Lost until a volume of that name refers to it again."""
    spec, volume = claim["spec"], find_volume(claim, volumes)
    default = next(
        (storage_class for storage_class in classes if annotation(storage_class, _DEFAULT_CLASS) == "true"), None
    )
    if volume is not None:
        yield from _bind(claim, volume)
    elif annotation(claim, _BIND_COMPLETED) and phase(claim) != "Lost":
        yield SetStatus(CLAIMS, key_of(claim), {"phase": "Lost"})
        text = "Bound claim has lost its PersistentVolume. Data on the volume is lost!"
        yield Emit(reference(CLAIMS, claim), "ClaimLost", text, "Warning")
    elif default and "storageClassName" not in spec and not spec.get("volumeName"):
        yield Update(CLAIMS, with_fields(claim, {"spec": {"storageClassName": default["metadata"]["name"]}}))


def reconcile_volume(volume: Object, claim: Object | None) -> Iterator[Change]:
    """Set the phase of a volume that is not in use; `claim` is the one with the name in its `claimRef`."""
    bound_uid = (volume["spec"].get("claimRef") or {}).get("uid")
    if bound_uid and claim is not None and uid_of(claim) == bound_uid:
        return
    if phase(volume) != (desired_phase := "Released" if bound_uid else "Available"):
        yield SetStatus(VOLUMES, key_of(volume), {"phase": desired_phase})


def find_volume(claim: Object, volumes: Sequence[Object]) -> Object | None:
    """The volume that a claim names, or one that is reserved for it, or a free one that fits."""
    possible = [volume for volume in volumes if _may_serve(volume, claim)]
    if name := claim["spec"].get("volumeName"):
        return next((volume for volume in possible if volume["metadata"]["name"] == name), None)
    reserved = (volume for volume in possible if volume["spec"].get("claimRef"))
    return next(reserved, None) or next((volume for volume in possible if _fits(volume, claim)), None)


def _may_serve(volume: Object, claim: Object) -> bool:
    owner = volume["spec"].get("claimRef")
    if not owner:
        return True
    same_name = (owner.get("namespace"), owner.get("name")) == key_of(claim)
    return same_name and owner.get("uid", "") in ("", uid_of(claim))


def _fits(volume: Object, claim: Object) -> bool:
    offered, requested = volume["spec"], claim["spec"]
    size = quantity(str(requested.get("resources", {}).get("requests", {}).get("storage", 0)))
    return (
        offered.get("storageClassName", "") == requested.get("storageClassName", "")
        and set(requested.get("accessModes") or ()) <= set(offered.get("accessModes") or ())
        and quantity(str(offered.get("capacity", {}).get("storage", 0))) >= size
    )


def _bind(claim: Object, volume: Object) -> Iterator[Change]:
    spec = volume["spec"]
    if phase(claim) == phase(volume) == "Bound" and spec.get("claimRef"):
        return
    if (spec.get("claimRef") or {}).get("uid") != uid_of(claim):
        yield Update(VOLUMES, with_fields(volume, {"spec": {"claimRef": reference(CLAIMS, claim)}}))
    yield SetStatus(VOLUMES, key_of(volume), {"phase": "Bound"})
    bound = {"metadata": {"annotations": {_BIND_COMPLETED: "yes"}}, "spec": {"volumeName": volume["metadata"]["name"]}}
    yield Update(CLAIMS, with_fields(claim, bound))
    offered = {field: spec[field] for field in ("accessModes", "capacity") if field in spec}
    yield SetStatus(CLAIMS, key_of(claim), {"phase": "Bound", **offered})
