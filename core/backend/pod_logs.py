"""The logs of a pod's replicas."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.logs.following import follow
from core.kube.logs.lines import LogItem
from core.kube.logs.merging import LogOptions
from core.kube.logs.reading import history, sources
from core.kube.rows import PodRow
from core.workloads.tenant import Tenant


async def pod_log(
    cluster: Cluster, tenant: Tenant, pod: str, options: LogOptions, following: bool
) -> AsyncGenerator[Sequence[LogItem], None]:
    """The log of all replicas by time; if `following`, then an empty batch, and new lines without end."""
    labels, container, since, tail = tenant.selector(pod), options.container, options.since, options.tail
    if following:
        log = follow(cluster, tenant.namespace, labels=labels, container=container, since=since, tail=tail)
        async with aclosing(log) as batches:
            async for batch in batches:
                yield batch
        return
    rows = await cluster.list(paths.pods(tenant.namespace), PodRow, labels=labels)
    containers = [source for row in rows for source in sources(row, container, since=since, tail=tail)]
    async with aclosing(history(cluster, containers)) as items:
        async for item in items:
            yield (item,)
