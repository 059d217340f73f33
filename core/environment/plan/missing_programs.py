"""Programs that the cache lacks: a run is refused if new ones cannot be had, and installed ones are downloaded."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.downloads import needed_artifacts
from core.cluster.spec.versions import recorded_versions
from core.environment.backups.scheduled.savers import savers
from core.environment.context import EnvironmentContext
from core.providers.base import KnowsArchitectures, MachineSpec
from core.support.errors import Trouble

_USUAL = "x86_64"
"""The architecture that is assumed if neither the provider nor a machine tells."""


async def refuse_missing_programs(context: EnvironmentContext, new: Sequence[MachineSpec]) -> None:
    """Check the programs for the `new` machines and for new versions; without either, nobody is asked.

    Raises:
        Refusal: a file, its checksum or its architecture is missing in the cache and at every source.
    """
    wanted = []
    for cluster in context.clusters.values():
        specs = [spec for spec in new if spec.component == cluster.name]
        needed = needed_artifacts(cluster.blueprint, context.artifacts.table)
        for arch in sorted(await _architectures(context, cluster, specs)):
            wanted += [(name, version, arch) for name, version in needed]
    await context.artifacts.require([*wanted, *await _restic_for(context, new)])


async def fetch_installed_programs(context: EnvironmentContext) -> None:
    """Fill a new cache with what the clusters run: a probe takes a program that it cannot compare for an outdated one.

    If a download fails, the step that needs it tries again, and reports why.
    """
    artifacts, wanted = context.artifacts, set(await _restic_for(context, ()))
    for cluster in filter(_keeps_its_versions, context.clusters.values()):
        needed = needed_artifacts(cluster.blueprint, artifacts.table)
        wanted |= {(name, version, arch) for arch in _present(context, cluster) for name, version in needed}
    for outcome in await asyncio.gather(*(artifacts.fetch(*each) for each in wanted), return_exceptions=True):
        if isinstance(outcome, BaseException) and not isinstance(outcome, Trouble):
            raise outcome


async def _restic_for(context: EnvironmentContext, new: Sequence[MachineSpec]) -> list[tuple[str, str, str]]:
    """restic for the machines that write backups: those that have answered, and those among the `new`."""
    names = {node.name for _, node in savers(context)}
    architectures = {facts.arch for name, facts in context.facts.items() if name in names}
    if specs := [spec for spec in new if spec.name in names]:
        architectures |= await _known_architectures(context, specs) or architectures or {_USUAL}
    return [(*context.artifacts.table.independent("restic"), arch) for arch in sorted(architectures)]


async def _known_architectures(context: EnvironmentContext, new: Sequence[MachineSpec]) -> set[str]:
    return await context.cloud.architectures(new) if isinstance(context.cloud, KnowsArchitectures) else set()


def _keeps_its_versions(cluster: ClusterContext) -> bool:
    values = cluster.store.values.all(cluster.environment, cluster.name)
    return bool(recorded_versions(values)) and not _gets_other_versions(cluster)


def _present(context: EnvironmentContext, cluster: ClusterContext) -> set[str]:
    return {context.facts[node.name].arch for node in cluster.blueprint.layout.nodes if node.name in context.facts}


async def _architectures(context: EnvironmentContext, cluster: ClusterContext, new: Sequence[MachineSpec]) -> set[str]:
    """Those of the cluster's machines that get programs which they do not have."""
    present = _present(context, cluster)
    changing = present if _gets_other_versions(cluster) else set()
    if not new:
        return changing
    return changing | (await _known_architectures(context, new) or present or {_USUAL})


def _gets_other_versions(cluster: ClusterContext) -> bool:
    recorded = recorded_versions(cluster.store.values.all(cluster.environment, cluster.name))
    if not recorded:
        return not cluster.as_installed
    return any(cluster.blueprint.versions.get(name, version) != version for name, version in recorded.items())
