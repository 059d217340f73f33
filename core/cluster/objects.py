"""The step that applies some of a cluster's system objects."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.system_objects import Manifest, differing_paths
from core.cluster.waiting import api_problem
from core.engine.step import Change, Report, Step
from core.kube.client.api import Cluster
from core.model.phases import Phase
from core.support.errors import Unknown
from core.support.spelling import counted


def objects_step(context: ClusterContext, phase: Phase, title: str, manifests: Callable[[], list[Manifest]]) -> Step:
    """Apply the cluster's system objects, server-side, with Gondolier as the field manager."""

    async def probe() -> Sequence[Change]:
        try:
            desired = manifests()
            if await api_problem(context):
                return [Change("create", object_name(manifest)) for manifest in desired]
            return await object_changes(context, desired)
        except Unknown as unknown:
            return single_change("create", title, f"when {unknown} is known")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        cluster = await context.api()
        for manifest in manifests():
            await cluster.apply(manifest)
        report(f"{title}: applied {counted(len(changes), 'object')}")

    return context.step(phase, title, probe, apply, deadline=120)


async def object_changes(context: ClusterContext, manifests: list[Manifest]) -> list[Change]:
    cluster = await context.api()
    live_objects = await asyncio.gather(*(get_live(cluster, manifest) for manifest in manifests))
    changes = []
    for manifest, live in zip(manifests, live_objects, strict=True):
        if live is None:
            changes.append(Change("create", object_name(manifest)))
        elif differing := differing_paths(manifest, live):
            changes.append(Change("update", object_name(manifest), after=", ".join(differing)))
    return changes


async def get_live(cluster: Cluster, manifest: Manifest) -> Manifest | None:
    """The object of a manifest; None if it does not exist, or not even its kind."""
    return await cluster.get(await cluster.path_of(manifest)) if await cluster.serves(manifest) else None


def object_name(manifest: Manifest) -> str:
    return f"{manifest['kind']} {manifest['metadata']['name']}"
