"""The table of search results."""

from __future__ import annotations

from dataclasses import dataclass

from core.api.live.search import SearchHit
from tui.widgets.table import Column, Table, natural_key
from tui.widgets.table_columns import short_age


@dataclass(frozen=True, slots=True)
class FoundRow:
    """A row of the table."""

    found: SearchHit

    @property
    def key(self) -> str:
        target = self.found.target
        return f"{target.cluster} {target.kind.id} {target.namespace}/{target.name}"


def found_table(*, several_clusters: bool) -> Table[FoundRow]:
    """An empty table, with the best matches first."""

    def text(row: FoundRow, now: float) -> str:
        return row.found.match or "name"

    def rank(row: FoundRow) -> tuple[int, str]:
        return row.found.rank, natural_key(row.found.target.name)

    def cluster(row: FoundRow, now: float) -> str:
        return str(row.found.target.cluster)

    columns = [
        Column("NAME", lambda row, now: row.found.target.name, lambda row: (natural_key(row.found.target.name),)),
        Column("FOUND IN", text, rank),
        Column("KIND", lambda row, now: row.found.target.kind.title, lambda row: (row.found.target.kind.title,)),
        Column("NAMESPACE", lambda row, now: row.found.target.namespace, lambda row: (row.found.target.namespace,)),
        Column("AGE", _age, lambda row: (-(row.found.created or 0),), right=True, ages=True),
    ]
    if several_clusters:
        columns.insert(3, Column("CLUSTER", cluster, lambda row: (str(row.found.target.cluster),)))
    return Table(columns, lambda row: "unknown", sort=1)


def _age(row: FoundRow, now: float) -> str:
    return short_age(now - row.found.created) if row.found.created is not None else ""
