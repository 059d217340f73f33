"""The table of the objects of two namespaces."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from core.api.live.comparison import FieldDifference, NamespaceRef, ObjectPair
from core.api.live.declared_kinds import importance
from tui.widgets.glyphs import State
from tui.widgets.table import Column, Table, natural_key
from tui.widgets.text import shorten

_STATES: Mapping[str, State] = {"different": "degraded", "missing": "degraded", "equal": "ready"}
_MAX_VALUE_WIDTH = 40
_HIDDEN = "[hidden"
"""The prefix of the placeholder for the value of a Secret."""


@dataclass(frozen=True, slots=True)
class PairRow:
    """A row of the table."""

    pair: ObjectPair

    @property
    def key(self) -> str:
        return f"{self.pair.kind.id} {self.pair.target.name}"

    @property
    def result(self) -> str:
        """The result of the comparison: "different", "missing" or "equal"."""
        if self.pair.left is None or self.pair.right is None:
            return "missing"
        return "equal" if self.pair.equal else "different"


def pairs_table(left: NamespaceRef, right: NamespaceRef) -> Table[PairRow]:
    """An empty table, which hides equal objects at first."""
    names = side_names(left, right)
    order = list(_STATES)

    def result(row: PairRow, now: float) -> str:
        if row.result != "missing":
            return row.result
        return f"only in {names[0 if row.pair.left is not None else 1]}"

    table: Table[PairRow] = Table(
        [
            Column("NAME", lambda row, now: row.pair.target.name, lambda row: (natural_key(row.pair.target.name),)),
            Column("KIND", lambda row, now: row.pair.kind.kind, lambda row: (row.pair.kind.kind,), names=True),
            Column("RESULT", result, lambda row: (order.index(row.result), row.pair.left is None, _sort_key(row)),
                   shows_state=True),
            Column("FIELDS", lambda row, now: str(row.pair.count or ""), lambda row: (-row.pair.count,), right=True,
                   sparse=True, falling=True),
            Column("DIFFERENCE", lambda row, now: difference_text(row.pair), lambda row: (difference_text(row.pair),),
                   prose=True),
        ],
        lambda row: _STATES[row.result],
        sort=2,
    )  # fmt: skip
    table.only_faults = True
    return table


def side_names(left: NamespaceRef, right: NamespaceRef) -> tuple[str, str]:
    """The shortest names that tell the two places apart."""
    if left.namespace == right.namespace:
        return str(left.cluster), str(right.cluster)
    if left.cluster == right.cluster:
        return left.namespace, right.namespace
    return str(left), str(right)


def difference_text(pair: ObjectPair) -> str:
    """The most important differences: "site image nginx:1.29 → nginx:1.30, replicas 1 → 3, 2 more"."""
    parts = [_field_text(field) for field in pair.fields]
    if pair.count > len(pair.fields):
        parts.append(f"{pair.count - len(pair.fields)} more")
    return ", ".join(parts)


def _field_text(field: FieldDifference) -> str:
    name = _field_name(field.path)
    if field.left is None or field.right is None:
        return f"{name} {'added' if field.left is None else 'removed'}"
    left, right = (shorten(side, _MAX_VALUE_WIDTH, "…") for side in (field.left, field.right))
    if left == right or left.startswith(_HIDDEN):
        return f"{name} changed"
    # The registry and the repository of an image are rarely what differs.
    if name == "image" and left.rpartition("/")[0] == right.rpartition("/")[0]:
        left, right = left.rpartition("/")[2], right.rpartition("/")[2]
    return f"{name} {left} → {right}"


def _field_name(path: str) -> str:
    """The word that names a field best: "replicas", or "LOG_LEVEL" for env[LOG_LEVEL].value."""
    holder, bracket, item = path.removesuffix(".value").removesuffix("]").rpartition("[")
    if not bracket or "]" in item:
        return path.rpartition(".")[2]
    return holder.rpartition(".")[2] if item.isdigit() else item


def _sort_key(row: PairRow) -> tuple[int, str]:
    return importance(row.pair.kind), natural_key(row.pair.target.name)
