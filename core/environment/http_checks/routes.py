"""Finds the routes of an environment, and the machines at which they begin."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from core.cluster.daemons.gateway import balancer_address
from core.environment.applications.endpoints import endpoints_by_component
from core.environment.context import EnvironmentContext
from core.environment.http_checks.declared_objects import Exposure, object_routes
from core.environment.http_checks.declared_ports import container_routes, pod_routes
from core.environment.http_checks.route import Entrance, Route
from core.kube.client.api import Object
from core.model.audience import audience_of
from core.model.checks.addons import ingress_ports
from core.model.ports.opening import ANYWHERE, sources_of
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.release import HelmRelease
from core.support.errors import Trouble, Unknown
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.releases.installed import find_installed, release_ref

API_SECONDS = 5.0

_MALFORMED = (AttributeError, KeyError, TypeError, ValueError)
"""Nobody but the API server validates a manifest. One that it has refused is missing, which its condition says."""


async def find_routes(context: EnvironmentContext) -> list[Route]:
    """The routes of all components, after `context.observe`; those of charts only while their API answers."""
    environment, recorded = context.environment, endpoints_by_component(context)
    routes = [route for host in environment.hosts() for route in container_routes(host, recorded.get(host.name, ()))]
    for pod in environment.pods():
        cluster = context.clusters.get(pod.cluster)
        acme = cluster is not None and cluster.blueprint.cluster.acme is not None
        routes += pod_routes(pod, recorded.get(pod.name, ()), context.tenant.namespace, acme=acme)
    holders = [each for each in environment.components if isinstance(each, KubernetesManifest | HelmRelease)]
    of_objects = await asyncio.gather(*(_object_routes(context, holder) for holder in holders))
    routes += (route for of_holder in of_objects for route in of_holder)
    return [_behind_firewall(environment, route) for route in routes]


def _behind_firewall(document: Declaration, route: Route) -> Route:
    if document.firewall is None or route.port is None:
        return route
    if entry := document.firewall.entry_for(route.port, "TCP"):
        return replace(route, limited=ANYWHERE not in sources_of(entry.sources))
    is_of_object = route.backing is not None and bool(route.backing.service) and not route.ingress
    is_closed = is_of_object and (route.port, "TCP") not in audience_of(document, route.site).admitted
    return replace(route, limited=not route.public, closed=is_closed)


def entrances(context: EnvironmentContext, route: Route) -> list[Entrance]:
    """The gateways or the Docker host of a route, as far as they have addresses; none in an existing cluster."""
    if host := context.hosts.get(route.site):
        machine = context.machines.get(host.node.name)
        address = machine and machine.address
        return [Entrance(host.node.name, address, machine.floating or address)] if machine and address else []
    if (cluster := context.clusters.get(route.site)) is None:
        return []
    blueprint = cluster.blueprint
    gateways = (node for node in blueprint.layout.of("gateway") if node.name in blueprint.addresses)
    return [Entrance(node.name, blueprint.address(node), balancer_address(blueprint, node)) for node in gateways]


def is_in_sight(context: EnvironmentContext, entrance: Entrance) -> bool:
    """Whether an entrance's public address is the same machine for this computer.

    A private address behind a jump host may be a stranger's in the network here.
    """
    with suppress(Trouble):
        access = context.machine_access.access(entrance.machine)
        shared = (cluster.gateways.address for cluster in context.environment.clusters())
        is_floating = entrance.public not in (entrance.address, *shared)
        return is_floating or (access.jump is None and access.address == entrance.address)
    return False


def has_api(context: EnvironmentContext, site: str) -> bool:
    """Whether a site is a cluster whose API is worth asking."""
    if (cluster := context.clusters.get(site)) is None:
        return context.existing is not None
    return any(
        node.name in cluster.boot_ids or node.name in context.facts for node in cluster.blueprint.layout.api_servers
    )


async def _object_routes(context: EnvironmentContext, holder: KubernetesManifest | HelmRelease) -> list[Route]:
    objects = await _declared_objects(context, holder)
    with suppress(*_MALFORMED):
        return object_routes(holder.name, _site(context, holder.cluster), objects)
    return []


async def _declared_objects(
    context: EnvironmentContext, holder: KubernetesManifest | HelmRelease
) -> Mapping[ObjectRef, Object]:
    if isinstance(holder, KubernetesManifest):
        return {reference_to(manifest, context.tenant): manifest for manifest in holder.manifests}
    installed = None
    # The release's own condition reports an API that fails.
    with suppress(Trouble, OSError, Unknown):
        async with asyncio.timeout(API_SECONDS):
            if has_api(context, holder.cluster):
                api = await context.api(holder.cluster)()
                installed = await find_installed(api, release_ref(holder, context.tenant))
    return installed.objects if installed and installed.is_owned(context.tenant) else {}


def _site(context: EnvironmentContext, name: str) -> Exposure:
    if name not in context.clusters:
        return Exposure(name)
    cluster = context.clusters[name].blueprint.cluster
    balancing = cluster.gateways.load_balancers and not cluster.addons.octavia
    return Exposure(
        name, True, balancing, bool(ingress_ports(context.environment, name)), cluster.gateways.open_port_names
    )
