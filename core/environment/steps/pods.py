"""The steps of a cluster's pods, in order with those of its machines."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.plan.host_certificates import host_certificates_step
from core.engine.step import Step
from core.environment.applications.workload_contexts import Site
from core.environment.cloud_network import ports_steps, published_ports
from core.environment.context import EnvironmentContext
from core.environment.steps.ingress_routes import awaiting_routes
from core.environment.steps.published import published_steps
from core.model.checks.addons import ingress_ports
from core.model.checks.ingress_hosts import acme_hosts
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.steps import pod_steps
from core.workloads.releases.steps import before_releases


def steps_of_pods(context: EnvironmentContext, site: Site) -> list[Step]:
    """The steps of the pods, and those that publish their ports on the cluster's gateways."""
    # Pods may need raw objects, such as storage classes and service accounts.
    steps = pod_steps(site.workloads, frozenset({before_releases(site.workloads)}))
    if (cluster := site.cluster) is None:
        return steps
    steps = ready_after_known_nodes(cluster, steps)
    steps = _after_forced_drains(cluster, site.workloads, steps)
    steps = awaiting_routes(cluster, site.workloads.pods, steps)
    opening = _open_ports(context, cluster)
    return [*steps, *published_steps(context, cluster), *opening, *_certificates(context, cluster, opening)]


def _certificates(context: EnvironmentContext, cluster: ClusterContext, opening: Sequence[Step]) -> list[Step]:
    """Only a deployment waits for certificates: other runs may leave a host name unpublished."""
    acme, hosts = cluster.blueprint.cluster.acme, acme_hosts(context.environment, cluster.name)
    if not (acme and hosts) or context.acts_on is not None:
        return []
    published = [f"{pod.name}/publish" for pod in context.environment.pods(cluster.name) if pod.has_hosts]
    return [host_certificates_step(cluster, acme, hosts, [*published, *(step.id for step in opening)])]


def _open_ports(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """Open the ports that gateways publish, and close those that they no longer do."""
    pods = [pod.name for pod in context.environment.pods(cluster.name)]
    requires = [f"{cluster.name}/pods/removed", *(f"{pod}/endpoints" for pod in pods)]
    extra_ports = [
        (open_port.port, str(open_port.protocol)) for open_port in cluster.blueprint.cluster.gateways.open_ports
    ]
    extra_ports += [(port, "TCP") for port in ingress_ports(context.environment, cluster.name)]
    return ports_steps(context, cluster.name, lambda: published_ports(context, pods, extra_ports), requires)


def ready_after_known_nodes(cluster: ClusterContext, steps: Sequence[Step]) -> list[Step]:
    """Check pods after the steps of the machines that existed before.

    Kubernetes keeps reporting the last status of the pods on a lost machine until the kubelet of its replacement has
    reported, or for 40 s (kube-controller-manager, `--node-monitor-grace-period`).
    """
    records = cluster.store.machines
    nodes = [node for node in cluster.blueprint.layout.nodes if records.get(cluster.environment, node.name)]
    after = frozenset(cluster.id("ready", node) for node in nodes)
    return [replace(step, after=after) if step.phase == "ready" else step for step in steps]


def _after_forced_drains(cluster: ClusterContext, workloads: WorkloadContext, steps: Sequence[Step]) -> list[Step]:
    """Create the document's pods without a controller when no drain can delete them any more."""
    forced = cluster.blueprint.cluster.updates.drain.force
    bare = {f"{pod.name}/workload" for pod in workloads.pods if forced and pod.effective_workload == "Pod"}
    after = frozenset(cluster.id("ready", node) for node in cluster.blueprint.layout.nodes)
    return [replace(step, after=after) if step.id in bare else step for step in steps]
