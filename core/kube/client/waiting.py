"""Waits for a condition on the objects of a collection."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TypeVar

from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Deleted, Modified, Synced, watch
from core.kube.rows import AnyRow, Row

R = TypeVar("R", bound=Row)


async def wait_until(
    cluster: Cluster,
    path: str,
    row: type[R],
    condition: Callable[[Mapping[str, R]], bool],
    *,
    labels: str = "",
    fields: str = "",
) -> Mapping[str, R]:
    """Wait until `condition` is True for the rows that match the selectors, and return them by uid.

    Waits across lost connections and has no time limit: use `asyncio.timeout`.
    """
    rows: dict[str, R] = {}
    synced = False
    async for delta in watch(cluster, path, row, labels=labels, fields=fields):
        if isinstance(delta, Added | Modified):
            rows[delta.row.metadata.uid] = delta.row
        elif isinstance(delta, Deleted):
            rows.pop(delta.row.metadata.uid, None)
        synced = synced or isinstance(delta, Synced)
        if synced and condition(rows):
            break
    return rows


async def wait_until_deleted(cluster: Cluster, path: str, name: str, uid: str) -> None:
    """Wait until the object with this uid is deleted."""
    await wait_until(cluster, path, AnyRow, lambda rows: uid not in rows, fields=f"metadata.name={name}")
