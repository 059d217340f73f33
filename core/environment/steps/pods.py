"""The steps of a cluster's pods, and of the ports that they publish."""

from __future__ import annotations

from core.cluster.context import ClusterContext
from core.cluster.plan.host_certificates import host_certificates_step
from core.engine.step import Step
from core.environment.cloud_network import ports_steps, published_ports
from core.environment.context import EnvironmentContext
from core.environment.steps.published import published_steps
from core.model.checks.addons import ingress_ports
from core.model.checks.ingress_hosts import acme_hosts
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.steps import pod_steps


def steps_of_pods(context: EnvironmentContext, workloads: WorkloadContext) -> list[Step]:
    """The steps of the pods, and those that publish their ports on the cluster's gateways."""
    if (cluster := context.clusters.get(workloads.name)) is None:
        return pod_steps(workloads)
    return [
        *pod_steps(workloads),
        *published_steps(context, cluster),
        *_open_ports(context, cluster),
        *_certificates(context, cluster),
    ]


def _certificates(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """The wait for the certificates of host names. Only a deployment has it: other runs may leave one unpublished."""
    acme, hosts = cluster.blueprint.cluster.acme, acme_hosts(context.environment, cluster.name)
    if not (acme and hosts) or context.acts_on is not None:
        return []
    return [host_certificates_step(cluster, acme, hosts)]


def _open_ports(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """Open the ports that gateways publish, and close those that they no longer do."""
    pods = [pod.name for pod in context.environment.pods(cluster.name)]
    extra_ports = [
        (open_port.port, str(open_port.protocol)) for open_port in cluster.blueprint.cluster.gateways.open_ports
    ]
    extra_ports += [(port, "TCP") for port in ingress_ports(context.environment, cluster.name)]
    return ports_steps(context, cluster.name, lambda: published_ports(context, pods, extra_ports))
