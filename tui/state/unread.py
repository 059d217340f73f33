"""Describes the kinds that could not be read in each cluster."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.live.search import Unread
from core.api.objects import ClusterRef

_MAX_NAMED = 3


def unread_text(unread: Sequence[Unread]) -> str:
    """One sentence for each cluster: "not read in @prod: secrets, roles and 4 more: you may not list them"."""
    clusters: dict[ClusterRef, list[Unread]] = {}
    for failure in unread:
        clusters.setdefault(failure.cluster, []).append(failure)
    return "; ".join(_of_cluster(cluster, failures) for cluster, failures in sorted(clusters.items()))


def _of_cluster(cluster: ClusterRef, failures: Sequence[Unread]) -> str:
    kinds = sorted({failure.kind.partition(".")[0] for failure in failures if failure.kind})
    if not kinds:
        return f"{cluster} was not read: {failures[0].reason}"
    remainder = f" and {len(kinds) - _MAX_NAMED} more" if len(kinds) > _MAX_NAMED else ""
    return f"not read in {cluster}: {', '.join(kinds[:_MAX_NAMED])}{remainder} ({failures[0].reason})"
