"""The change of one object from one state to another, and how it is shown. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from core.api.live.writing import ObjectChange, Verb
from core.api.objects import Target
from core.kube.client.api import Object
from core.kube.objects.editing import field_at, to_yaml
from core.kube.writes.content import content, tidy
from core.support.redact.objects import hide_secrets, stored_form

_FIRST = ("CustomResourceDefinition", "Namespace", "ServiceAccount", "Secret", "ConfigMap", "PersistentVolume")
"""The kinds that others need, in the order in which they are created."""


@dataclass(frozen=True, slots=True)
class Change:
    """An object before and after; None where it does not exist. `action` is the one whose rules apply to it."""

    action: str
    target: Target
    before: Object | None = field(repr=False)
    after: Object | None = field(repr=False)
    warnings: tuple[str, ...] = ()

    @property
    def verb(self) -> Verb:
        if self.before is None or self.after is None:
            return "create" if self.after else "delete" if self.before else "keep"
        return "keep" if tidy(content(self.before)) == tidy(content(self.after)) else "change"

    @property
    def replicas(self) -> int | None:
        """The new number of replicas, if that changes."""
        before, after = (field_at(side, ("spec", "replicas")) for side in (self.before, self.after))
        return after if self.before is not None and isinstance(after, int) and after != before else None

    @property
    def order(self) -> tuple[bool, int]:
        """Sorts what others need before them, and deletions last, the other way round."""
        kind = self.target.kind.kind
        rank = _FIRST.index(kind) if kind in _FIRST else len(_FIRST)
        return (True, -rank) if self.verb == "delete" else (False, rank)

    def shown(self) -> ObjectChange:
        """The change for a front end: secrets are hidden, and marked where they differ."""
        before, after = (stored_form(tidy(content(side))) if side else {} for side in (self.before, self.after))
        old, new = hide_secrets(before), hide_secrets(after, before)
        texts = (to_yaml(side) if side else "" for side in (old, _in_order_of(old, new)))
        return ObjectChange(self.target, self.verb, next(texts), next(texts), self.warnings)


def _in_order_of(model: Any, value: Any) -> Any:
    """The value with its keys in the model's order, so that their order is no difference."""
    if isinstance(model, dict) and isinstance(value, dict):
        return {key: _in_order_of(model.get(key), value[key]) for key in model | value if key in value}
    if isinstance(model, list) and isinstance(value, list):
        return [*map(_in_order_of, model, value), *value[len(model) :]]
    return value
