"""Finds a text in the rows of tables, and ranks the results."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.api.live.declared_kinds import importance
from core.api.live.search import SearchHit
from core.api.objects import ClusterRef, Kind, Target
from core.kube.client.decoding import ColumnDefinition, ServerRow
from core.kube.tables.columns import NONE

_SEARCHED: Mapping[str, str] = {
    "IP": "IP",
    "Cluster-IP": "IP",
    "Internal-IP": "IP",
    "External-IP": "IP",
    "Address": "address",
    "Hosts": "host",
    "Images": "image",
}
"""The columns with addresses and images, by the server's titles (k8s.io/kubernetes, pkg/printers/internalversion)."""

_SEPARATORS = str.maketrans("-._:/", "     ")
_KINDS = 100


@dataclass(frozen=True, slots=True)
class _Match:
    """Where a text was found; the best match has the lowest rank."""

    rank: int
    place: str = ""


def search_rows(
    text: str, rows: Sequence[ServerRow], columns: Sequence[ColumnDefinition], kind: Kind, cluster: ClusterRef
) -> list[SearchHit]:
    """The rows that contain the text, in any case; "*" finds all."""
    needle = text.casefold()
    searched = [(number, _SEARCHED[column.name]) for number, column in enumerate(columns) if column.name in _SEARCHED]
    hits = []
    for row in rows:
        match = _match_name(needle, row.metadata.name.casefold()) or next(_match_rest(needle, row, searched), None)
        if match is not None:
            hits.append(_hit(row, match, kind, cluster))
    return hits


def _hit(row: ServerRow, match: _Match, kind: Kind, cluster: ClusterRef) -> SearchHit:
    metadata = row.metadata
    created = metadata.creation_timestamp
    target = Target(cluster, kind, metadata.name, metadata.namespace, metadata.uid)
    rank = match.rank * _KINDS + importance(kind)
    return SearchHit(target, match.place, rank, created.timestamp() if created else None)


def _match_name(needle: str, name: str) -> _Match | None:
    """The whole name, its beginning, a word in it, or any part of it."""
    if needle in ("*", name):
        return _Match(0)
    if needle not in name:
        return None
    if name.startswith(needle):
        return _Match(1)
    return _Match(2 if any(word.startswith(needle) for word in name.translate(_SEPARATORS).split()) else 3)


def _match_rest(needle: str, row: ServerRow, searched: Sequence[tuple[int, str]]) -> Iterator[_Match]:
    for number, title in searched:
        values = str(row.cells[number]).split(",") if number < len(row.cells) else []
        for value in values:
            if needle in value.casefold() and value != NONE:
                yield _Match(4 if needle == value.casefold() else 5, f"{title} {value}")
    for name, value in row.metadata.labels.items():
        if needle in f"{name}={value}".casefold():
            yield _Match(6, f"label {name}={value}")
