"""The steps of a cluster's control planes, some of which may be joining, leaving or down."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.daemons.control_plane import control_plane_state
from core.cluster.encryption.adoption import with_key_adoption
from core.cluster.nodes import removal
from core.cluster.nodes.prefetch import CONTROLLERS
from core.cluster.plan.steps import NODE_STEP_SECONDS, api_server_up, node_step
from core.engine.step import Change, Step
from core.machines.state import DesiredState
from core.model.phases import Phase


def control_plane_steps(context: ClusterContext) -> list[Step]:
    """The steps that stop the controllers of leaving control planes, and run the daemons of the others."""
    layout = context.blueprint.layout
    leaving = (node for node in layout.leaving if node.is_control_plane)
    is_first_start = context.members is None and not context.exists(context.first_control_plane)
    return [
        *(removal.stop_step(context, Phase.STOP_CONTROLLERS, node) for node in leaving),
        *([_early_api_server_step(context)] if is_first_start else []),
        *(
            with_key_adoption(context, node, node_step(context, Phase.CONTROL_PLANE, node))
            for node in layout.control_planes
        ),
    ]


def _early_api_server_step(context: ClusterContext) -> Step:
    """Start a new cluster's first API server before its controllers.

    On a slow line, the kubelets and the pod network then start while the controllers' programs are still on their way.
    """
    node = context.first_control_plane

    def state() -> DesiredState:
        return _without_controllers(control_plane_state(context.blueprint, node))

    async def probe() -> Sequence[Change]:
        # The plan shows the changes with the whole control plane.
        return await step.probe() if context.exists(node) else []

    title = f"API server on {node.name}"
    step = context.state_step(
        Phase.EARLY_API_SERVER, title, node, state, deadline=NODE_STEP_SECONDS, verify=api_server_up
    )
    step = with_key_adoption(context, node, step)
    return replace(step, probe=probe)


def _without_controllers(state: DesiredState) -> DesiredState:
    binaries = tuple(binary for binary in state.binaries if binary.artifact not in CONTROLLERS)
    units = tuple(unit for unit in state.units if unit.name.removesuffix(".service") not in CONTROLLERS)
    return replace(state, binaries=binaries, units=units)
