"""Names what could not be read in some clusters."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.live.search import Unread
from core.api.objects import ClusterRef

_NAMED = 3


def unread_text(unread: Sequence[Unread]) -> str:
    """One sentence for each cluster: "not read in @prod: secrets, roles and 4 more: you may not list them"."""
    clusters: dict[ClusterRef, list[Unread]] = {}
    for one in unread:
        clusters.setdefault(one.cluster, []).append(one)
    return "; ".join(_of_cluster(cluster, found) for cluster, found in sorted(clusters.items()))


def _of_cluster(cluster: ClusterRef, found: Sequence[Unread]) -> str:
    kinds = sorted({one.kind.partition(".")[0] for one in found if one.kind})
    if not kinds:
        return f"{cluster} was not read: {found[0].reason}"
    more = f" and {len(kinds) - _NAMED} more" if len(kinds) > _NAMED else ""
    return f"not read in {cluster}: {', '.join(kinds[:_NAMED])}{more} ({found[0].reason})"
