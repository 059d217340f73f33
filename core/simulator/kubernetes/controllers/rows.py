"""The data that controllers keep about every object: its metadata, with its owners, and its selector."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import msgspec

from core.simulator.kubernetes.pods import MetaRow, PodRow, pod_row
from core.simulator.kubernetes.unstructured import Key, Object


class ObjectRow(msgspec.Struct, frozen=True, gc=False):
    """The metadata of any object."""

    metadata: MetaRow


class _Selector(msgspec.Struct, frozen=True):
    selector: dict[str, Any] | None = None


class SelectingRow(msgspec.Struct, frozen=True):
    """An object that selects pods by their labels."""

    metadata: MetaRow
    spec: _Selector = _Selector()

    def label_selector(self) -> Object | None:
        """The selector as a LabelSelector; None without a selector."""
        selector = self.spec.selector
        if not selector or "matchLabels" in selector or "matchExpressions" in selector:
            return selector
        return {"matchLabels": selector}


Row = PodRow | ObjectRow | SelectingRow

SELECTING = (
    "services",
    "replicationcontrollers",
    "replicasets.apps",
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "poddisruptionbudgets.policy",
)
"""The resources that select pods by labels."""

_object_decoder = msgspec.json.Decoder(ObjectRow)
_selecting_decoder = msgspec.json.Decoder(SelectingRow)


def row_of(resource: str, raw: bytes) -> Row:
    """The row of an object's JSON."""
    if resource == "pods":
        return pod_row(raw)
    return _selecting_decoder.decode(raw) if resource in SELECTING else _object_decoder.decode(raw)


@dataclass(frozen=True, slots=True)
class ObjectChange:
    """An object before and after a change; None if it did not exist."""

    resource: str
    key: Key
    before: Row | None
    after: Row | None

    @property
    def rows(self) -> list[Row]:
        """The existing rows of the two."""
        return [row for row in (self.before, self.after) if row is not None]
