"""Watches which pods have a claim."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Deleted, Synced, watch
from core.workloads.pods.claim_writers import Replica


@asynccontextmanager
async def one_writer(cluster: Cluster, namespace: str, claim: str) -> AsyncIterator[None]:
    """Check that the block replaces the pod with this claim, and that two of them never exist at once."""
    path, deltas = paths.pods(namespace), watch(cluster, paths.pods(namespace), Replica)
    history: list[set[str]] = [set()]

    def note(delta: object) -> None:
        if isinstance(delta, Added) and claim in delta.row.spec.writable_claims:
            history.append(history[-1] | {delta.row.metadata.uid})
        elif isinstance(delta, Deleted):
            history.append(history[-1] - {delta.row.metadata.uid})

    while not isinstance(delta := await anext(deltas), Synced):
        note(delta)
    first = history[-1]
    yield
    last = {row.metadata.uid for row in await cluster.list(path, Replica) if claim in row.spec.writable_claims}
    async with asyncio.timeout(60):
        while history[-1] != last:
            note(await anext(deltas))
    await deltas.aclose()
    assert last and not first & last, "the pod was not replaced"
    assert max(map(len, history)) == 1, "two pods had the claim at once"
