"""Gets the charts of an environment's releases before a run, and the objects that tell which images they need."""

from __future__ import annotations

import asyncio
from functools import partial
from pathlib import Path

from core.environment.artifacts import artifact_cache
from core.environment.context import EnvironmentContext
from core.kube.helm.program import find_helm
from core.model.schema.release import HelmRelease
from core.store.surroundings import surroundings
from core.support.errors import Refusal
from core.support.redact.known import NO_SECRETS
from core.workloads.releases.charts import Charts
from core.workloads.releases.installed import release_ref
from core.workloads.releases.rendering import Request, render, version_flags
from core.workloads.releases.values import blind_values, values_of

_PLACEHOLDER = "a-secret-of-no-importance-for-images"


def charts_of(context: EnvironmentContext, *, bundled: bool = True) -> Charts:
    """The charts of the context's document; from its bundle if it has one, unless not `bundled`."""
    bundle = context.artifacts.bundle if bundled else None
    cache = chart_cache("" if surroundings().is_own else context.store.environments.require(context.name).id)
    return Charts(cache, context.declared.attachments, partial(context.store.attachments.get, context.name), bundle)


def chart_cache(origin: str = "") -> Path:
    """The folder of cached charts. On a server, each environment has its own subfolder, as a chart may need a login."""
    return artifact_cache() / "charts" / origin


async def require_charts(context: EnvironmentContext) -> None:
    """Raises `Refusal` unless there are Helm and all charts; renders those whose images are brought to the nodes."""
    releases, charts = context.environment.releases(), charts_of(context)
    if not releases or (context.as_installed is not None and not context.as_installed.rebuild):
        return
    find_helm(surroundings().computer)
    if missing := [release.source for release in releases if charts.is_missing_in_bundle(release)]:
        fix = f"make a new one with `gondolier bundle {context.name} FILE`"
        raise Refusal(f"the bundle lacks the chart {', '.join(missing)}", where=str(context.declared.bundle), fix=fix)
    await asyncio.gather(*map(charts.archive, releases))
    for cluster in context.environment.clusters():
        if context.artifacts.bundle or (cluster.runtime == "docker" and cluster.registry.mirror):
            await render_charts(context, charts, cluster.name)


async def render_charts(context: EnvironmentContext, charts: Charts, cluster: str) -> None:
    """Note the objects of a cluster's releases in the context; this needs neither the cluster nor any secret."""
    for release in context.environment.releases(cluster):
        if release.name not in context.rendered:
            context.rendered[release.name] = await _objects(context, charts, release)


async def _objects(context: EnvironmentContext, charts: Charts, release: HelmRelease) -> list[dict[str, object]]:
    [version] = (cluster.version for cluster in context.environment.clusters() if cluster.name == release.cluster)
    is_blind = surroundings().is_blind
    values = blind_values(release, charts) if is_blind else values_of(release, charts, lambda _: _PLACEHOLDER)
    request = Request(release_ref(release, context.tenant), await charts.archive(release), values, NO_SECRETS)
    return (await render(request, version_flags(version))).manifests
