"""The machines that write scheduled backups: every control plane, every node that runs pods, and every Docker host."""

from __future__ import annotations

from core.cluster.context import ClusterContext
from core.environment.context import EnvironmentContext
from core.environment.host_context import HostContext
from core.providers.machine_context import Node

Site = ClusterContext | HostContext


def nodes_with_data(site: Site) -> list[Node]:
    """The declared machines of a component that have etcd, or may have volumes."""
    if isinstance(site, HostContext):
        return [site.node]
    return [node for node in site.blueprint.layout.nodes if node.is_control_plane or node.runs_pods]


def sites_of(context: EnvironmentContext) -> list[Site]:
    return [*context.clusters.values(), *context.hosts.values()]


def savers(context: EnvironmentContext) -> list[tuple[Site, Node]]:
    """The machines that should have the service, with their components; none without `backups`."""
    sites = sites_of(context) if context.declared.backups else []
    return [(site, node) for site in sites for node in nodes_with_data(site)]
