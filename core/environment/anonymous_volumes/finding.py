"""Finds the anonymous volumes of a component, or of all that answer."""

from __future__ import annotations

import asyncio

from core.cluster.context import ETCD_STARTED
from core.environment.anonymous_volumes.in_clusters import find_in_cluster, find_in_existing
from core.environment.anonymous_volumes.on_hosts import find_on_host
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.environment.applications.images import RegistryImages
from core.environment.context import EnvironmentContext
from core.support.deadlines import SLOW_ANSWER
from core.support.errors import Trouble, Unknown


async def anonymous_volumes(context: EnvironmentContext, component: str) -> list[AnonymousVolume]:
    """Those of a cluster or Docker host of an observed environment. Raises `Trouble` if it does not answer."""
    if context.existing is not None:
        return await find_in_existing(context, RegistryImages.of(context.existing.provider).of_image)
    if host := context.hosts.get(component):
        return await find_on_host(host, await host.connect(host.node))
    return await find_in_cluster(context, context.clusters[component])


async def visible_volumes(context: EnvironmentContext) -> list[AnonymousVolume]:
    """Those of all components that answer. A run must go on without the others, as it may be what repairs them."""

    async def visible(component: str) -> list[AnonymousVolume]:
        try:
            async with asyncio.timeout(SLOW_ANSWER):
                return await anonymous_volumes(context, component)
        except (Trouble, OSError, Unknown):
            return []

    return [volume for volumes in await asyncio.gather(*map(visible, _running(context))) for volume in volumes]


def _running(context: EnvironmentContext) -> list[str]:
    """The components that may have containers, and whose machines have answered."""
    if context.existing is not None:
        return [context.name]
    hosts = (
        name for name, host in context.hosts.items() if (facts := context.facts.get(host.node.name)) and facts.hosts
    )
    clusters = (
        name
        for name, cluster in context.clusters.items()
        if any(node.name in context.facts for node in cluster.blueprint.layout.api_servers)
        and cluster.store.values.get(context.name, name, ETCD_STARTED)
    )
    return [*hosts, *clusters]
