"""The change that takes an earlier one back, given the object as it is now. Pure."""

from __future__ import annotations

from dataclasses import replace

from core.kube.client.api import Object
from core.kube.objects.editing import field_at
from core.kube.objects.relations import VOLUME
from core.kube.writes.changes import Change
from core.kube.writes.content import changed_fields, content, tidy, with_fields_of
from core.kube.writes.losses import as_new, lost_by_deleting, lost_by_scaling, lost_with, reserved_for
from core.model.parsing.three_way_merge import merge
from core.support.errors import Refusal

_OPPOSITES = {
    **dict.fromkeys(("scale-up", "scale-down"), "scale"),
    **dict.fromkeys(("cordon", "drain"), "uncordon"),
    "uncordon": "cordon",
    "delete": "create",
    "create": "delete",
}
"""The action whose rights and guardrails apply to the undo of each of these; for all others it is the same."""

_NAMED_FIELDS = 3


def mirrored(change: Change) -> Change:
    """The change the other way round, as it would have been right after the action."""
    action = _OPPOSITES.get(change.action, change.action)
    return Change(action, change.target, change.after, change.before)


def reversal(change: Change, current: Object | None, uid: str) -> Change:
    """What takes a change back now; `uid` is the one that the changed object has by now.

    Raises:
        Refusal: somebody has changed the object since.
    """
    back = replace(mirrored(change), before=current)
    if current is None:
        return _of_absent(change, back)
    _require_same_object(change, current, uid)
    if change.after is None or (change.before is not None and _is_as_before(change, current)):
        return replace(back, after=current)
    _require_unchanged(change, change.after, current)
    if change.before is None:
        return replace(back, warnings=lost_by_deleting(current))
    warnings = lost_by_scaling(change.before, change.after)
    evicted = ("the pods that were evicted stay where they are now",) if change.action == "drain" else ()
    return replace(back, after=_restored(change, current), warnings=(*warnings, *evicted))


def _of_absent(change: Change, back: Change) -> Change:
    if change.before is None:
        return back
    if change.after is not None:
        raise Refusal(f"{change.target} has been deleted since")
    return replace(back, after=as_new(change.before), warnings=(*lost_with(change.before), *change.warnings))


def _require_same_object(change: Change, current: Object, uid: str) -> None:
    metadata = current["metadata"]
    if metadata["uid"] != uid:
        raise Refusal(f"{change.target} has been created again since{_by_whom(current)}")
    if change.after is None and "deletionTimestamp" in metadata:
        waits = f", and waits for {', '.join(metadata['finalizers'])}" if metadata.get("finalizers") else ""
        fix = "Kubernetes cannot stop a deletion: undo it when the object is gone"
        raise Refusal(f"{change.target} is still being deleted{waits}", fix=fix)


def _is_as_before(change: Change, current: Object) -> bool:
    """Whether an earlier attempt, or somebody else, has taken the change back already."""
    assert change.before is not None
    return not changed_fields(change.before, current) and _merged(change, current) == tidy(content(current))


def _require_unchanged(change: Change, after: Object, current: Object) -> None:
    if paths := changed_fields(after, current):
        more = f" and {len(paths) - _NAMED_FIELDS} more" if len(paths) > _NAMED_FIELDS else ""
        named = ", ".join(paths[:_NAMED_FIELDS]) + more
        raise Refusal(f"{change.target} has been changed since{_by_whom(current)}: {named}")


def _restored(change: Change, current: Object) -> Object:
    """The object as it was, with what controllers have written to it since."""
    if (restored := _merged(change, current)) is None:
        raise Refusal(f"a controller has since changed the same fields of {change.target}")
    return restored


def _merged(change: Change, current: Object) -> Object | None:
    sides = [content(side) for side in (change.after, change.before, current) if side is not None]
    for side in sides:
        for name in ("labels", "annotations"):
            side["metadata"].setdefault(name, {})
    outcome = merge(sides[0], sides[1], sides[2])
    return None if outcome.collisions else tidy(outcome.data)


def _by_whom(manifest: Object) -> str:
    """The program that last wrote more than the status, if the server has noted it."""
    writers = [entry for entry in manifest["metadata"].get("managedFields") or () if entry.get("time")]
    writers = [entry for entry in writers if entry.get("subresource") != "status"]
    latest = max((entry["time"] for entry in writers), default="")
    names = {entry.get("manager", "") for entry in writers if entry["time"] == latest}
    return f", last by {names.pop()}" if len(names) == 1 and not names & {"", "gondolier"} else ""


def with_volume(back: Change, deleted: Object, volume: Object | None) -> list[Change]:
    """The changes that bring back a deleted claim: on its volume if that was kept, otherwise empty."""
    assert back.after is not None
    if volume is None or not _waits_for(volume, deleted):
        return [replace(back, warnings=("its data does not come back: it gets a new, empty volume",))]
    name, reference = volume["metadata"]["name"], field_at(volume, ("spec", "claimRef"))
    bound = replace(back, after=with_fields_of(back.after, deleted, [("spec", "volumeName")]))
    if not reference:
        return [bound]
    freed = volume | {"spec": volume["spec"] | {"claimRef": reserved_for(reference)}}
    return [Change("edit", replace(back.target, kind=VOLUME, name=name, namespace=""), volume, freed), bound]


def _waits_for(volume: Object, claim: Object) -> bool:
    """Whether a volume has kept the data of a deleted claim, and no other claim has taken it."""
    reference, metadata = field_at(volume, ("spec", "claimRef")) or {}, claim["metadata"]
    is_kept = volume["spec"].get("persistentVolumeReclaimPolicy") == "Retain"
    is_free = all(reference.get(name, metadata[name]) == metadata[name] for name in ("namespace", "name", "uid"))
    return is_kept and is_free and "deletionTimestamp" not in volume["metadata"]
