"""Binds an action to what was shown: the server that its row came from, and the object with that uid."""

from __future__ import annotations

from core.api.live.releases import RELEASE
from core.api.objects import Target
from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict, Forbidden
from core.kube.helm.revisions import find_revisions
from core.kube.objects.editing import check_uid, path_of
from core.kube.rows import AnyRow
from core.operations.connections import ClusterConnections, client_of
from core.support.errors import Trouble


async def bound_cluster(connections: ClusterConnections, target: Target, *, absent_ok: bool = False) -> Cluster:
    """The API of the target's cluster, if it is the same server and still has the same object.

    Writes repeat the uid as a precondition. For shells, copies, Helm and users' programs the API has none, so that this
    check, made just before, is all there is.

    Raises:
        Refusal: the context points to another cluster now.
        Trouble: the object was replaced, or no longer exists.
    """
    cluster = (await client_of(connections, target)).cluster
    if target.uid and target.kind == RELEASE:
        await _check_release(cluster, target)
    elif target.uid:
        await _check_object(cluster, target, absent_ok=absent_ok)
    return cluster


async def _check_object(cluster: Cluster, target: Target, *, absent_ok: bool) -> None:
    try:
        row = await cluster.read(path_of(target), AnyRow)
    except Forbidden:
        # A role may allow `list` and `delete` without `get`; the precondition of the write still holds.
        return
    if row is not None:
        check_uid(cluster, target, row.metadata.uid)
    elif not absent_ok:
        raise Trouble(f"{target} no longer exists", where=cluster.name)


async def _check_release(cluster: Cluster, target: Target) -> None:
    """A release has the uid of its latest revision, so that "the previous revision" is the one that the user saw."""
    latest, *_ = await find_revisions(cluster, target.namespace, target.name)
    row = await cluster.read(latest.path, AnyRow)
    if row is None or row.metadata.uid != target.uid:
        message = f"{target} was upgraded or installed again since it was shown, and is at revision {latest.number}"
        raise Conflict(message, where=cluster.name, fix="check it, then try again")
