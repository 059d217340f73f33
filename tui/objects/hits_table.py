"""The table of search results."""

from __future__ import annotations

from dataclasses import dataclass

from core.api.live.search import SearchHit
from tui.widgets.table import Column, Table, natural_key
from tui.widgets.table_columns import short_age


@dataclass(frozen=True, slots=True)
class HitRow:
    """A row of the table."""

    hit: SearchHit

    @property
    def key(self) -> str:
        target = self.hit.target
        return f"{target.cluster} {target.kind.id} {target.namespace}/{target.name}"


def hits_table(*, several_clusters: bool) -> Table[HitRow]:
    """An empty table, with the best matches first."""

    def text(row: HitRow, now: float) -> str:
        return row.hit.match or "name"

    def rank(row: HitRow) -> tuple[int, str]:
        return row.hit.rank, natural_key(row.hit.target.name)

    def cluster(row: HitRow, now: float) -> str:
        return str(row.hit.target.cluster)

    columns = [
        Column("NAME", lambda row, now: row.hit.target.name, lambda row: (natural_key(row.hit.target.name),)),
        Column("FOUND IN", text, rank),
        Column("KIND", lambda row, now: row.hit.target.kind.title, lambda row: (row.hit.target.kind.title,)),
        Column("NAMESPACE", lambda row, now: row.hit.target.namespace, lambda row: (row.hit.target.namespace,)),
        Column("AGE", _age, lambda row: (-(row.hit.created or 0),), right=True, ages=True),
    ]
    if several_clusters:
        columns.insert(3, Column("CLUSTER", cluster, lambda row: (str(row.hit.target.cluster),)))
    return Table(columns, lambda row: "unknown", sort=1)


def _age(row: HitRow, now: float) -> str:
    return short_age(now - row.hit.created) if row.hit.created is not None else ""
