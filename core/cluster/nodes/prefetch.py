"""Brings to a new machine early what its later phases need, while etcd and the API server start."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.daemons import gateway
from core.cluster.daemons.control_plane import control_plane_state
from core.cluster.daemons.kubelet import kubelet_state
from core.cluster.daemons.network import CONFLIST, network_images, network_state
from core.cluster.spec.layout import Node
from core.cluster.updates.rolling import UpdateOrder
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.state import DesiredState
from core.machines.steps import Unknown

_CTR = "/usr/local/bin/ctr -n gondolier"
_PULL = f"{_CTR} images pull --hosts-dir /etc/containerd/certs.d"


def with_prefetch(context: ClusterContext, line: UpdateOrder, steps: Sequence[Step]) -> list[Step]:
    """The cluster's steps, with those that supply the machines of nodes that do not serve yet."""
    found = {step.id: step for step in steps}
    for node in context.blueprint.layout.nodes:
        if node.name in line:
            continue
        programs = _programs_step(context, node)
        images = _images_step(context, node)
        found |= {programs.id: programs, images.id: images}
        for phase, needed in (*((phase, programs) for phase in _WITH_PROGRAMS), ("network", images)):
            if (name := context.id(phase, node)) in found:
                found[name] = replace(found[name], requires=found[name].requires | {needed.id})
    return list(found.values())


_WITH_PROGRAMS = ("control-plane", "kubelet", "gateway")


def _programs_step(context: ClusterContext, node: Node) -> Step:
    """Install programs and packages of later phases on a machine that has none of the programs.

    Where there are some, each is changed in its own phase: until then, its daemon may start again as what it was.
    """

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            # The plan shows them where they are used.
            return []
        wanted = _wanted(context, node)
        facts = await gather(await context.connect(node), wanted)
        is_new = not any(binary.path in facts.paths for binary in wanted.binaries)
        return diff(wanted, facts, context.artifacts) if is_new else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection, wanted = await context.connect(node), _wanted(context, node)
        await apply_state(connection, wanted, await gather(connection, wanted), context.artifacts, report)

    title, requires = (
        f"programs for {node.name}",
        frozenset(context.id(phase, node) for phase in ("system", "identity")),
    )
    return context.step("programs", title, probe, apply, node=node, requires=requires, deadline=600)


def _wanted(context: ClusterContext, node: Node) -> DesiredState:
    """What can be there early; empty while the node's configuration depends on other machines."""
    states = [control_plane_state] if node.role == "control-plane" else []
    try:
        found = [state(context.blueprint, node).binaries for state in (*states, kubelet_state, network_state)]
    except Unknown:
        return DesiredState()
    packages = gateway.PACKAGES if node.role == "gateway" else ()
    return DesiredState(packages=packages, binaries=tuple(binary for binaries in found for binary in binaries))


def _images_step(context: ClusterContext, node: Node) -> Step:
    """Pull the images of Calico, unless the pod network was set up on the machine before."""

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return []
        connection = await context.connect(node)
        if CONFLIST in (await gather(connection, DesiredState(absent=(CONFLIST,)))).paths:
            return []
        listed = (await connection.run(f"{_CTR} images ls -q", check=False)).stdout.split()
        return [Change("create", f"image {name}") for name in network_images(context.blueprint) if name not in listed]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection = await context.connect(node)
        names = [change.subject.removeprefix("image ") for change in changes]
        await asyncio.gather(*(connection.run(f"{_PULL} {name}", timeout=600) for name in names))
        report(f"{node.name}: pulled {', '.join(names)}")

    title, requires = f"images for {node.name}", frozenset({context.id("runtime", node)})
    return context.step("images", title, probe, apply, node=node, requires=requires, deadline=600)
