"""Builds the contexts in which an environment's pods, manifests and releases are deployed."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from core.cluster.context import ClusterContext
from core.environment.access.existing_cluster import ExistingCluster
from core.environment.applications.endpoints import record_endpoints
from core.environment.applications.images import NodeImages, RegistryImages
from core.environment.applications.pins import pins_of
from core.environment.applications.rollouts import rollouts_of
from core.environment.applications.variables import value_sources
from core.environment.context import EnvironmentContext
from core.model.ports.allocation import ACME_PORT, WIREGUARD_PORT
from core.model.ports.endpoint import GatewayAddress
from core.workloads.pods.context import AddressTimeouts, WorkloadContext

ADDRESS_TIMEOUTS = AddressTimeouts()


def workload_contexts(context: EnvironmentContext) -> list[WorkloadContext]:
    """The context of the applications in the provider's cluster, or one for each declared cluster."""
    if context.existing is not None:
        return [existing_workload_context(context, context.existing)]
    return [workload_context(context, cluster) for cluster in context.clusters.values()]


def workload_context(context: EnvironmentContext, cluster: ClusterContext) -> WorkloadContext:
    """The context of a cluster's pods."""
    ports, declared = context.cloud.gateway_ports, cluster.blueprint.cluster
    own = {port for port, is_used in ((ACME_PORT, declared.acme), (WIREGUARD_PORT, declared.wireguard)) if is_used}
    return WorkloadContext(
        sources=value_sources(context),
        name=cluster.name,
        cluster=cluster.api,
        exists=lambda: cluster.api_exists,
        gateways=lambda: _gateways(cluster),
        record=lambda component, endpoints: record_endpoints(context, component, endpoints),
        images=NodeImages(context, cluster),
        ships=context.acts_on is None,
        scales=context.scaled_pod,
        ports=replace(ports, taken=ports.taken | own),
        rollouts=rollouts_of(context),
        pins=partial(pins_of, context),
        tenant=context.tenant,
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
        images=RegistryImages.of(existing.provider),
        ships=context.acts_on is None,
        scales=context.scaled_pod,
        tenant=existing.tenant,
        publish=existing.provider.publish,
        address_timeouts=ADDRESS_TIMEOUTS,
        rollouts=rollouts_of(context),
        pins=partial(pins_of, context),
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
