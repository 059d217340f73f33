"""The steps of most phases: runtime, network, control plane, nodes, gateways, and the cluster's system objects."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.acme import barrier_objects
from core.cluster.daemons.balancer import balancer_state, without_unneeded_balancer
from core.cluster.daemons.container_runtime import runtime_state
from core.cluster.daemons.control_plane import control_plane_state
from core.cluster.daemons.gateway import addresses_object, balancer_addresses, gateway_rbac, gateway_state
from core.cluster.daemons.kubelet import PROXY_PROGRAM, kubelet_state
from core.cluster.daemons.registry import registry_objects
from core.cluster.daemons.shared_address import shared_address_state
from core.cluster.daemons.system import system_state
from core.cluster.daemons.system_objects import Manifest, access_objects, dns_objects
from core.cluster.networks import network_of
from core.cluster.nodes.readiness import label_node
from core.cluster.nodes.registration import KubeletRestarter, pending_registration
from core.cluster.objects import objects_step
from core.cluster.spec.blueprint import Blueprint
from core.cluster.spec.layout import Node
from core.cluster.waiting import api_problem, wait_until_done
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, combine
from core.machines.steps import Verify
from core.model.phases import Phase
from core.model.ports.allocation import ACME_PORT, WIREGUARD_PORT
from core.model.schema.secret import Credentials
from core.support.backoff import Backoff


def _gateway_state(blueprint: Blueprint, node: Node) -> DesiredState:
    pair = blueprint.pair(f"gateway-{node.name}")
    challenges = [f"{ACME_PORT}/TCP"] if node.is_control_plane and blueprint.cluster.acme else []
    state = gateway_state(
        node=node.name,
        server=blueprint.server(node),
        authority=blueprint.authority("ca"),
        certificate=pair.certificate,
        key=pair.key,
        reserved=[*challenges, *([f"{WIREGUARD_PORT}/UDP"] if blueprint.cluster.wireguard else ())],
        open_ports=blueprint.cluster.gateways.open_port_names,
    )
    return combine([state, shared_address_state(blueprint, node)])


def _system_state(blueprint: Blueprint, node: Node) -> DesiredState:
    return combine([system_state(blueprint, node), network_of(blueprint).preparation(blueprint, node)])


def _network_state(blueprint: Blueprint, node: Node) -> DesiredState:
    # The network's daemons are the last on a machine to stop using its API balancer.
    return without_unneeded_balancer(blueprint, node, network_of(blueprint).state(blueprint, node))


NODE_STEP_SECONDS = 600

_STATES: dict[Phase, tuple[str, Callable[[Blueprint, Node], DesiredState]]] = {
    Phase.SYSTEM: ("prepare {}", _system_state),
    Phase.RUNTIME: ("{runtime} on {}", runtime_state),
    Phase.API_BALANCER: ("API balancer on {}", balancer_state),
    Phase.POD_NETWORK: ("pod network on {}", _network_state),
    Phase.CONTROL_PLANE: ("control plane on {}", control_plane_state),
    Phase.KUBELET: ("kubelet and kube-proxy on {}", kubelet_state),
    Phase.GATEWAY: ("HAProxy and its agent on {}", _gateway_state),
}
"""Title and desired state of each phase that only brings a machine into a desired state."""


def node_step(context: ClusterContext, phase: Phase, node: Node, verify: Verify | None = None) -> Step:
    """The step of a phase that only brings a machine into a desired state."""
    title, state = _STATES[phase]
    blueprint = context.blueprint
    return context.state_step(
        phase,
        title.format(node.name, runtime=blueprint.cluster.runtime),
        node,
        lambda: state(blueprint.of_machine(node) if phase is Phase.CONTROL_PLANE else blueprint.of_node(node), node),
        deadline=NODE_STEP_SECONDS,
        verify=verify or _VERIFICATIONS.get(phase),
    )


def kubelet_step(context: ClusterContext, node: Node) -> Step:
    """The step for a node's kubelet and kube-proxy.

    A kube-proxy that is switched off first removes its rules, which would go on sending traffic to former pods.
    """
    step = node_step(context, Phase.KUBELET, node)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection = await context.connect(node)
        # Failures are ignored: the cleanup also fails for the rules of a mode that the kernel lacks, and a machine's
        # image may have the program without its unit.
        await connection.run(f"systemctl stop kube-proxy.service && {PROXY_PROGRAM} --cleanup", check=False)
        await step.apply(changes, report)

    return step if context.blueprint.cluster.kube_proxy else replace(step, title=f"kubelet on {node.name}", apply=apply)


def network_step(context: ClusterContext, node: Node) -> Step:
    """Start the pod network on a machine once its node is registered in Kubernetes.

    Calico's controllers delete nodes from its datastore that Kubernetes does not know (kube-controllers,
    `deleteStaleNodes`). A network that started earlier would lose its tunnel until calico-node restores it, a minute
    later.
    """
    network = network_of(context.blueprint)

    async def daemons_up(connection: Connection, report: Report) -> None:
        """Wait until the network reports no problem; a running process alone is not enough."""
        pauses = Backoff()
        while network.daemons and await network.problem(context, node):
            await pauses.wait()

    step = node_step(context, Phase.POD_NETWORK, node, daemons_up)

    async def probe() -> Sequence[Change]:
        problem = await api_problem(context)
        return single_change("wait", "Kubernetes API", problem) if problem else await _registration(context, node)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await wait_until_done(probe, report, KubeletRestarter(context, node, report).observe)
        # Calico's controllers choose their node by its role, a label that a kubelet may not set.
        if node.is_control_plane and (live := await (await context.api()).get(paths.node(node.name))):
            await label_node(context, node, live)
        await step.apply(changes, report)

    return replace(step, apply=apply)


async def _registration(context: ClusterContext, node: Node) -> list[Change]:
    live = await (await context.api()).get(paths.node(node.name))
    return [] if live else pending_registration(node)


async def api_server_up(connection: Connection, report: Report) -> None:
    """Wait until this machine's own API server is ready, whether or not others are."""
    pauses = Backoff()
    while (await connection.run(_OWN_READYZ, check=False)).status:
        await pauses.wait()


_OWN_READYZ = "/usr/local/bin/kubectl --kubeconfig=/etc/kubernetes/controller-manager.kubeconfig get --raw=/readyz"

_VERIFICATIONS: dict[Phase, Verify] = {Phase.CONTROL_PLANE: api_server_up}


def api_step(context: ClusterContext) -> Step:
    """Wait until the API server reports that it is ready."""

    async def probe() -> Sequence[Change]:
        problem = await api_problem(context)
        return single_change("wait", "Kubernetes API", problem) if problem else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await wait_until_done(probe, report)
        servers = ", ".join(map(context.blueprint.server_at, context.blueprint.layout.control_planes))
        report(f"the Kubernetes API is ready at {servers}")

    return context.step(Phase.API_READY, "wait for the Kubernetes API", probe, apply, deadline=180)


def access_step(context: ClusterContext) -> Step:
    def manifests() -> list[Manifest]:
        of_agents = [*gateway_rbac(), *barrier_objects()]
        return [*access_objects(context.blueprint), *network_of(context.blueprint).access_objects(), *of_agents]

    return objects_step(context, Phase.RBAC, "access rules", manifests)


def gateway_addresses_step(context: ClusterContext) -> Step:
    """Publish the addresses that the gateways' agents assign to load balancers."""

    def manifests() -> list[Manifest]:
        cluster = context.blueprint.cluster
        default = cluster.gateways.load_balancers and not cluster.addons.octavia
        return [addresses_object(balancer_addresses(context.blueprint), default=default)]

    return objects_step(context, Phase.GATEWAY_ADDRESSES, "addresses for load balancers", manifests)


def dns_step(context: ClusterContext) -> Step:
    node = context.first_control_plane

    def manifests() -> list[Manifest]:
        return dns_objects(context.blueprint, context.blueprint.nameservers(node))

    step = objects_step(context, Phase.DNS, "cluster DNS", manifests)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await step.apply(changes, report)
        if not context.blueprint.nameservers(node):
            report(f"{node.name} has no DNS server that pods can reach; {_NAMESERVERS_FIX}", "warning")

    return replace(step, apply=apply)


_NAMESERVERS_FIX = "set `nameservers` in the document so that pods can resolve names outside the cluster"


def registry_step(context: ClusterContext, credentials: Credentials) -> Step:
    """Give pods the credentials of the private registry."""
    return objects_step(context, Phase.REGISTRY_LOGIN, "registry credentials", lambda: registry_objects(credentials))
