"""Finds the revisions of a release, and reads them."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from core.api.live.releases import Revision
from core.api.objects import Kind
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import TableRows
from core.kube.client.errors import Forbidden
from core.kube.helm.storage import OWNER_SELECTOR, STORAGE_KINDS, Release, read_head, read_release, revision_of
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class StoredRevision:
    """The Secret or ConfigMap with a revision."""

    number: int
    status: str
    store: Kind
    path: str


async def find_revisions(cluster: Cluster, namespace: str, name: str) -> Sequence[StoredRevision]:
    """The revisions that Helm has kept, newest first.

    Raises:
        Trouble: there are none.
    """
    results = await asyncio.gather(
        *(_stored(cluster, kind, namespace, name) for kind in STORAGE_KINDS), return_exceptions=True
    )
    revisions = [revision for result in results if not isinstance(result, BaseException) for revision in result]
    if revisions:
        return sorted(revisions, key=lambda revision: -revision.number)
    # Helm itself needs only one of the two kinds.
    for result in results:
        if isinstance(result, BaseException) and (result is results[0] or not isinstance(result, Forbidden)):
            raise result
    raise Trouble(f"release {namespace}/{name} no longer exists", where=cluster.name)


async def read_history(cluster: Cluster, namespace: str, name: str) -> list[Revision]:
    """The history, newest first; of each revision only the beginning is read."""
    revisions = await find_revisions(cluster, namespace, name)
    heads = await asyncio.gather(*(read_head(cluster, revision.store, revision.path) for revision in revisions))
    return [revision_of(revision.number, head) for revision, head in zip(revisions, heads, strict=True)]


async def read_revision(cluster: Cluster, namespace: str, name: str, number: int = 0) -> Release:
    """A revision, 0 for the latest.

    Raises:
        Trouble: it does not exist.
    """
    revisions = await find_revisions(cluster, namespace, name)
    chosen = next((revision for revision in revisions if number in (0, revision.number)), None)
    release = await read_release(cluster, chosen.store, chosen.path) if chosen is not None else None
    if release is None:
        available = ", ".join(str(revision.number) for revision in revisions)
        raise Trouble(
            f"release {namespace}/{name} has no revision {number}; Helm has kept {available}", where=cluster.name
        )
    return release


async def _stored(cluster: Cluster, kind: Kind, namespace: str, name: str) -> list[StoredRevision]:
    collection = paths.collection(kind.version, kind.resource, namespace)
    revisions = []
    async for rows, _ in cluster.pages(collection, TableRows(), f"{OWNER_SELECTOR},name={name}"):
        for row in rows:
            labels, path = row.metadata.labels, f"{collection}/{row.metadata.name}"
            if (version := labels.get("version", "")).isdecimal():
                revisions.append(StoredRevision(int(version), labels.get("status", "unknown"), kind, path))
    return revisions
