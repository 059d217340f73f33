"""Downloads programs and images to a new machine early, while etcd and the API server start."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from core.cluster.context import ClusterContext
from core.cluster.daemons import gateway
from core.cluster.daemons.control_plane import control_plane_state
from core.cluster.daemons.kubelet import kubelet_state
from core.cluster.networks import network_images, network_of
from core.cluster.networks.files import CONFLIST
from core.cluster.spec.layout import Node
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.gauges import IMAGE_PULLS, run_watched
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import command_error
from core.machines.state import DesiredState
from core.model.phases import Phase
from core.support.errors import Unknown

_CTR = "/usr/local/bin/ctr -n gondolier"
_PULL = f"{_CTR} images pull --hosts-dir /etc/containerd/certs.d"
_PULL_TIMEOUT = 540

CONTROLLERS = ("kube-controller-manager", "kube-scheduler")
"""The programs of a control plane that neither kubelets nor the pod network wait for."""

_State = Callable[[ClusterContext, Node], DesiredState]


def prefetch_steps(context: ClusterContext, node: Node) -> list[Step]:
    """The steps that install the programs of a node that is not in service.

    A control plane has several, so that on a slow line each daemon starts while the next programs are on their way.
    """
    states: dict[Phase, _State] = {Phase.NODE_PROGRAMS: _early_state}
    if node.is_control_plane:
        states[Phase.API_PROGRAMS] = partial(_control_plane_programs, False)
        states[Phase.CONTROLLER_PROGRAMS] = partial(_control_plane_programs, True)
        states |= {Phase.CALICO_PROGRAMS: _network_tools} if network_of(context.blueprint).tools else {}
    return [_programs_step(context, node, phase, state) for phase, state in states.items()]


def _programs_step(context: ClusterContext, node: Node, phase: Phase, state: _State) -> Step:
    """Install programs and packages of later phases on a machine that has none of the programs.

    Existing programs are replaced in their own phases, so that a daemon that restarts earlier keeps its version.
    """

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            # The plan shows them where they are used.
            return []
        desired = state(context, node)
        facts = await gather(await context.connect(node), desired)
        is_new = not any(binary.path in facts.paths for binary in desired.binaries)
        return diff(desired, facts, context.artifacts) if is_new else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection, desired = await context.connect(node), state(context, node)
        await apply_state(connection, desired, await gather(connection, desired), context.artifacts, report)

    title = f"{phase.key.replace('-', ' ')} for {node.name}"
    return context.step(phase, title, probe, apply, node=node, deadline=600)


def _early_state(context: ClusterContext, node: Node) -> DesiredState:
    """What every node can install early; empty while the node's configuration depends on other machines."""
    blueprint = context.blueprint
    try:
        binaries = (*kubelet_state(blueprint, node).binaries, *network_of(blueprint).state(blueprint, node).binaries)
    except Unknown:
        return DesiredState()
    packages = gateway.PACKAGES if node.is_gateway else ()
    tools = network_of(blueprint).tools
    return DesiredState(
        packages=packages, binaries=tuple(binary for binary in binaries if binary.artifact not in tools)
    )


def _control_plane_programs(controllers: bool, context: ClusterContext, node: Node) -> DesiredState:
    """Either the controllers' programs, or all others."""
    with suppress(Unknown):
        binaries = control_plane_state(context.blueprint, node).binaries
        return DesiredState(binaries=tuple(item for item in binaries if (item.artifact in CONTROLLERS) == controllers))
    return DesiredState()


def _network_tools(context: ClusterContext, node: Node) -> DesiredState:
    network = network_of(context.blueprint)
    with suppress(Unknown):
        binaries = network.state(context.blueprint, node).binaries
        return DesiredState(binaries=tuple(binary for binary in binaries if binary.artifact in network.tools))
    return DesiredState()


async def _pull(connection: Connection, image: str) -> None:
    command = f"{_PULL} {image}"
    completed = await run_watched(connection, command, IMAGE_PULLS, timeout=_PULL_TIMEOUT)
    if completed.status:
        raise command_error(connection.name, command, completed)


def network_images_step(context: ClusterContext, node: Node) -> Step:
    """Pull the images of the pod network, unless it was set up on the machine before."""

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return []
        connection = await context.connect(node)
        if CONFLIST in (await gather(connection, DesiredState(absent=(CONFLIST,)))).paths:
            return []
        present = (await connection.run(f"{_CTR} images ls -q", check=False)).stdout.split()
        return [Change("create", f"image {name}") for name in network_images(context.blueprint) if name not in present]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection = await context.connect(node)
        names = [change.subject.removeprefix("image ") for change in changes]
        await asyncio.gather(*(_pull(connection, name) for name in names))
        report(f"{node.name}: pulled {', '.join(names)}")

    return context.step(Phase.NODE_IMAGES, f"images for {node.name}", probe, apply, node=node, deadline=600)
