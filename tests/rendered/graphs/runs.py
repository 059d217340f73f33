"""Builds the graphs of a scenario with the functions that the product's commands call."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from unittest.mock import Mock

from core.actions.declared import UPDATE_SYSTEM
from core.cluster.etcd.restore_request import request_rebuild
from core.engine.plan import PlannedStep
from core.engine.step import Graph
from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.restore_request import VolumeRestore, record_unpacked
from core.environment.context import EnvironmentContext
from core.environment.plan.graph import deployment_graph, planned_steps
from core.environment.plan.removal import destroy_graph
from core.environment.restore.one_volume import OneVolume, volume_graph
from core.environment.upkeep import Upkeep
from tests.rendered.graphs.world import Scenario, opened


async def graphs_of(scenario: Scenario) -> list[Graph]:
    """The graphs of a scenario's run, in the order in which they run."""
    with opened(scenario) as context:
        return await _RUNS[scenario.run](context, scenario)


async def _deploy(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    graphs: list[Graph] = []
    record_unpacked(context.store, "lab", _volumes(scenario))

    async def note(graph: Graph) -> list[PlannedStep]:
        graphs.append(graph)
        return []

    await planned_steps(context, note)
    return graphs


async def _replace_node(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    context.acts_on, context.replacing = "alpha", context.store.machines.get("lab", scenario.target)
    return await _deploy(context, scenario)


async def _restore(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    context.keep_as_installed(rebuild=True)
    request_rebuild(context.store, "lab", "alpha", "snapshot", scenario.target or "kube-1")
    members = dict.fromkeys(_volumes(scenario), "")
    return [await deployment_graph(context, VolumeRestore(Mock(), members) if members else None)]


async def _restore_volume(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    await context.observe()
    units = [("db", ""), ("box", "wiki")]
    restores = {volume: VolumeRestore(Mock(), {volume: ""}, units) for volume in _volumes(scenario)}
    checked = (OneVolume(restore, volume, "", volume, [], [], [], []) for volume, restore in restores.items())
    return [volume_graph(context, [each.target], each) for each in checked]


def _volumes(scenario: Scenario) -> list[Volume]:
    return [Volume(directory="/data", **fields) for fields in scenario.volumes]


async def _rotate(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    context.keep_as_installed()
    return [await deployment_graph(context)]


async def _destroy(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    return [await destroy_graph(context)]


async def _update_system(context: EnvironmentContext, scenario: Scenario) -> list[Graph]:
    context.keep_as_installed()
    await context.observe()
    return [await Upkeep(context, scenario.target, "", UPDATE_SYSTEM, False).checked_graph()]


_RUNS: dict[str, Callable[[EnvironmentContext, Scenario], Awaitable[list[Graph]]]] = {
    "deploy": _deploy,
    "replace-node": _replace_node,
    "restore": _restore,
    "restore-volume": _restore_volume,
    "rotate": _rotate,
    "destroy": _destroy,
    "update-system": _update_system,
}
