"""Rows that also hold the references and labels of their pods."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from core.api.objects import Kind
from core.kube.client.api import Object
from core.kube.client.decoding import TypedRows
from core.kube.objects.declared import AUTO_CREATED
from core.kube.objects.relations import Reference, references
from core.kube.rows import Metadata
from core.kube.tables.kinds import CLAIM, CONFIG_MAP, SECRET

SERVICE_ACCOUNT = Kind("ServiceAccount", "serviceaccounts", "v1", short=("sa",))

REFERENCED: Mapping[str, Kind] = {kind.kind: kind for kind in (CONFIG_MAP, SECRET, CLAIM, SERVICE_ACCOUNT)}
"""The kinds of objects that pods use."""

References = frozenset[Reference]


class Linked(msgspec.Struct, frozen=True, gc=False):
    """A typed row, the references of its pods, and their labels."""

    metadata: Metadata
    row: Any
    references: References = frozenset()
    labels: dict[str, str] = {}


class LinkedRows(TypedRows[Any]):
    """Rows of pods, or of kinds with a pod template; equal references of thousands of pods are kept once."""

    def __init__(self, row: type[Any]) -> None:
        super().__init__(row)
        self._interned: dict[References, References] = {}

    def event(self, body: msgspec.Raw) -> Linked:
        row = super().event(body)
        pod = _pod_of(msgspec.json.decode(body, type=dict[str, Any]))
        shown = frozenset(reference for reference in references(pod) if _is_shown(reference))
        labels = (pod.get("metadata") or {}).get("labels") or {}
        return Linked(row.metadata, row, self._interned.setdefault(shown, shown), labels)


def _pod_of(manifest: Object) -> Object:
    """The pod itself, or the template of its pods."""
    spec: Object = manifest.get("spec") or {}
    spec = spec.get("jobTemplate", {}).get("spec", spec)
    template: Object = spec.get("template", manifest)
    return template


def _is_shown(reference: Reference) -> bool:
    """Whether the object gets a line; those that every pod gets automatically do not."""
    kind = REFERENCED.get(reference.kind)
    return kind is not None and (kind.resource, reference.name) not in AUTO_CREATED
