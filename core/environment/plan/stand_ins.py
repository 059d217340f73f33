"""The worker that takes the pods of another while that is replaced.

Two machines cannot have one name at a time, so the new one cannot come first. The stand-in is recorded like any
machine, but not declared: the deployment that brings the replacement, or any later one, removes it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from core.api.home.ownership import AlreadyOwned
from core.cluster.context import ClusterContext, single_change
from core.cluster.spec.layout import Node
from core.cluster.updates.node_update import is_ready
from core.engine.step import Change, Graph, Report, Step
from core.environment.context import EnvironmentContext
from core.environment.plan.replacements import ReplacementGroup
from core.model.phases import Phase

_SUFFIX, _LONGEST_NAME = "-temp", 63


@dataclass(frozen=True, slots=True)
class StandIn:
    """The `node` that stands in for the `replaced` one, unless there is an `obstacle`."""

    cluster: ClusterContext
    replaced: Node
    node: Node
    obstacle: str

    @property
    def warning(self) -> str:
        return f"no machine can take the pods of {self.replaced.name} first, so the other workers must: {self.obstacle}"

    def planned_step(self) -> Step:
        """The one step that a plan shows in place of all steps of the stand-in."""

        async def probe() -> Sequence[Change]:
            if self.obstacle:
                return single_change("wait", f"the replacement of {self.replaced.name}")
            return single_change("create", f"machine {self.node.name}", f"a worker until {self.replaced.name} is back")

        async def advice() -> Sequence[str]:
            return [self.warning] if self.obstacle else []

        async def apply(changes: Sequence[Change], report: Report) -> None:
            raise AssertionError("a run has the stand-in's own steps")

        step = self.cluster.step(Phase.STAND_IN, f"stand-in for {self.replaced.name}", probe, apply, node=self.replaced)
        return replace(step, advice=advice)


def may_need_stand_in(context: EnvironmentContext, group: ReplacementGroup) -> bool:
    """Whether the group to be replaced is a worker that answers."""
    node = group[1][0]
    return node.role == "worker" and node.name in context.facts and context.as_installed is None


async def find_stand_in(context: EnvironmentContext, group: ReplacementGroup) -> StandIn | None:
    """The stand-in for a group; None unless that is a worker in service. The environment must have been observed."""
    cluster, (replaced, *_) = group
    if not may_need_stand_in(context, group):
        return None
    if not any(map(is_ready, await cluster.listed("/api/v1/nodes", f"metadata.name={replaced.name}"))):
        return None
    name = replaced.name[: _LONGEST_NAME - len(_SUFFIX)].rstrip("-") + _SUFFIX
    node = replace(replaced, name=name, address=None)
    return StandIn(cluster, replaced, node, await _obstacle(context, cluster, replaced, node))


async def _obstacle(context: EnvironmentContext, cluster: ClusterContext, replaced: Node, node: Node) -> str:
    """Why the stand-in cannot be created; empty if it can. An inventory needs a host for the replacement, too."""
    if any(spec.name == node.name for spec in context.machine_specs()):
        return f"the name {node.name} is in use"
    if node.name in context.machines:
        return ""
    present = context.machines.keys() - ({replaced.name} if context.cloud.keeps_machines else set())
    missing = [spec for spec in context.machine_specs() if spec.name not in present]
    spec = context.keyless_spec(cluster.blueprint.cluster, node)
    try:
        obstacles = await context.cloud.preflight([*missing, replace(spec, options=(*spec.options, ("stand_in", "")))])
    except AlreadyOwned as owned:
        return owned.what
    return "; ".join(obstacle.what for obstacle in obstacles)


def joining_steps(graph: Graph, node: Node) -> Graph:
    """The part of a deployment that brings one machine into service."""
    return graph.up_to(step.id for step in graph.steps if step.target == node.name)
