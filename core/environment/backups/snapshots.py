"""Takes the etcd snapshots that go into a backup."""

from __future__ import annotations

from pathlib import Path

from core.cluster.context import ClusterContext
from core.cluster.etcd.snapshots import take_snapshot
from core.engine.step import Report
from core.environment.context import EnvironmentContext
from core.support.errors import NotFound
from core.support.spelling import name_advice


async def take_snapshots(context: EnvironmentContext, cluster: str, report: Report) -> list[Path]:
    """A new snapshot of one cluster, by default of each."""
    await context.observe()
    chosen = [named_cluster(context, cluster)] if cluster else context.clusters.values()
    return [await take_snapshot(cluster_context, report) for cluster_context in chosen]


def named_cluster(context: EnvironmentContext, name: str) -> ClusterContext:
    """The cluster with this name. Raises `NotFound` if there is none."""
    if name not in context.clusters:
        fix = name_advice(name, context.clusters, "its clusters")
        raise NotFound(f"there is no cluster {name} in environment {context.name}", fix=fix)
    return context.clusters[name]
