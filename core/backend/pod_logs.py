"""Logs of pods as lines of text."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import aclosing

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.logs.following import follow
from core.kube.logs.lines import LogDeleted, LogItem, LogLine, LogLost, LogRestarted, LogResumed, source_name
from core.kube.logs.reading import history, sources
from core.kube.rows import PodRow
from core.workloads.tenant import Tenant


async def pod_log(
    cluster: Cluster, tenant: Tenant, pod: str, application: str, following: bool
) -> AsyncGenerator[Sequence[LogItem], None]:
    """The log of all replicas by time; with `follow`, new lines without end.

    Only that of one application, unless `application` is empty.
    """
    labels = tenant.selector(pod)
    if following:
        async with aclosing(follow(cluster, tenant.namespace, labels=labels, container=application)) as batches:
            async for batch in batches:
                yield batch
        return
    rows = await cluster.list(paths.pods(tenant.namespace), PodRow, labels=labels)
    containers = [source for row in rows for source in sources(row, application)]
    async with aclosing(history(cluster, containers)) as items:
        async for item in items:
            yield (item,)


async def lines_of(batches: AsyncIterator[Sequence[LogItem]]) -> AsyncGenerator[str, None]:
    """The items as lines of text, each after its source's name."""
    async for batch in batches:
        for item in batch:
            yield _line(item)


def _line(item: LogItem) -> str:
    name = source_name(item)
    match item:
        case LogLine():
            return f"{name}  {item.text}"
        case LogRestarted():
            return f"── {name}: restarted{f' ({item.ending})' if item.ending else ''} ──"
        case LogLost():
            return f"── {name}: {item.reason} ──"
        case LogResumed():
            return f"── {name}: is back ──"
        case LogDeleted():
            return f"── {name}: deleted ──"
