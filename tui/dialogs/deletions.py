"""What the question before a deletion says about undoing it."""

from __future__ import annotations

from collections.abc import Sequence

from core.actions.live_guards import row_field
from core.api.objects import Target

_DATA = "unless the reclaim policy is Retain"
_LOST = {
    "PersistentVolumeClaim": f"Undo brings back a claim, but not its data, {_DATA}.",
    "PersistentVolume": f"Undo brings back a volume, but not its data, {_DATA}.",
    "Namespace": f"Undo brings back its objects, but not the data of its claims, {_DATA}.",
}


def describe_undo(targets: Sequence[Target]) -> str:
    """Whether an undo is possible, and what it would not bring back; "" if controllers replace the objects anyway."""
    if lost := next((_LOST[target.kind.built_in] for target in targets if target.kind.built_in in _LOST), ""):
        return lost
    owners = (owner for target in targets for owner in row_field(target, "metadata.owner_references") or ())
    return "" if any(owner.controller for owner in owners) else "This can be undone."
