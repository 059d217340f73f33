"""Builds the contexts in which an environment's pods, manifests and releases are deployed."""

from __future__ import annotations

from dataclasses import dataclass, replace

from core.cluster.context import ClusterContext
from core.environment.access.existing_cluster import ExistingCluster
from core.environment.applications.endpoints import record_endpoints
from core.environment.applications.variables import value_sources
from core.environment.context import EnvironmentContext
from core.model.ports.allocation import ACME_PORT
from core.model.ports.endpoint import GatewayAddress
from core.workloads.pods.context import AddressTimeouts, WorkloadContext

ADDRESS_TIMEOUTS = AddressTimeouts()


@dataclass(frozen=True, slots=True)
class Site:
    """A cluster in which applications are deployed.

    `cluster` is None for the provider's existing cluster, and `requires` are the steps that make it usable.
    """

    workloads: WorkloadContext
    cluster: ClusterContext | None
    requires: frozenset[str]


def sites_of(context: EnvironmentContext) -> list[Site]:
    """The provider's cluster, or the declared ones."""
    if context.existing is not None:
        requires = frozenset({f"{context.name}/place", f"{context.name}/registry"})
        return [Site(existing_workload_context(context, context.existing), None, requires)]
    return [
        Site(workload_context(context, cluster), cluster, _before_pods(cluster))
        for cluster in context.clusters.values()
    ]


def _before_pods(cluster: ClusterContext) -> frozenset[str]:
    """The steps that pods wait for: the control plane, the logins, the gateways, and the drains that move them."""
    layout = cluster.blueprint.layout
    # One control plane stands for all, as they are interchangeable. The last gateways are drained only after the
    # control planes publish the pods, so pods must not wait for those drains.
    first = cluster.first_control_plane
    gateways = {cluster.id("gateway", node) for node in ((first,) if first.is_gateway else layout.of("gateway"))}
    drained = {cluster.id("drain", node) for node in layout.leaving if not (first.is_gateway and node.is_gateway)}
    registry = {cluster.id("registry")} if cluster.blueprint.cluster.registry.credentials else set()
    if cluster.blueprint.cluster.registry.logins:
        # Wait only for the machines that have answered: a new kubelet has the logins from its start, and a dead machine
        # must not keep pods from the others.
        registry |= {cluster.id("kubelet", node) for node in layout.nodes if node.name in cluster.boot_ids}
    control_plane = cluster.id("control-plane", cluster.first_control_plane)
    return frozenset({control_plane, cluster.id("access"), *gateways, *drained, *registry})


def workload_context(context: EnvironmentContext, cluster: ClusterContext) -> WorkloadContext:
    """The context of a cluster's pods."""
    ports = context.cloud.gateway_ports
    return WorkloadContext(
        sources=value_sources(context),
        name=cluster.name,
        cluster=cluster.api,
        exists=lambda: cluster.api_exists,
        gateways=lambda: _gateways(cluster),
        record=lambda component, endpoints: record_endpoints(context, component, endpoints),
        ports=replace(ports, taken=ports.taken | {ACME_PORT}) if cluster.blueprint.cluster.acme else ports,
    )


def existing_workload_context(context: EnvironmentContext, existing: ExistingCluster) -> WorkloadContext:
    """The context of the pods in an existing cluster."""
    return WorkloadContext(
        sources=value_sources(context),
        name=context.name,
        cluster=existing.api,
        exists=lambda: True,
        gateways=lambda: (),
        record=lambda component, endpoints: record_endpoints(context, component, endpoints),
        tenant=existing.tenant,
        publish=existing.provider.publish,
        address_timeouts=ADDRESS_TIMEOUTS,
    )


def _gateways(cluster: ClusterContext) -> list[GatewayAddress]:
    if shared := cluster.blueprint.cluster.gateways.address:
        return [GatewayAddress(shared, cluster.blueprint.shared_floating.get(shared))]
    addresses = []
    for node in cluster.blueprint.layout.of("gateway"):
        machine = cluster.machines.get(node.name)
        address = cluster.blueprint.addresses.get(node.name)
        if address:
            addresses.append(GatewayAddress(address, machine.floating if machine else None))
    return addresses
