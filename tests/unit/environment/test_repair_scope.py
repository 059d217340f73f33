"""A repair replaces its machine, and leaves to a deployment what differed from the document before."""

from __future__ import annotations

from dataclasses import replace
from unittest.mock import AsyncMock, Mock, patch

from core.engine.step import Change, Step
from core.environment.context import EnvironmentContext
from core.environment.plan.graph import deployment_graph
from core.environment.repair.scope import limit_to_replacement
from tests.rendered.graphs.world import opened, read_scenarios

REPAIR = read_scenarios()["repair"]


async def run_step(context: EnvironmentContext, step_id: str) -> list[str]:
    """Run one step of the deployment; returns its report."""
    step: Step = next(step for step in (await deployment_graph(context)).steps if step.id == step_id)
    report = Mock()
    await step.apply(await step.probe(), report)
    return [call.args[0] for call in report.call_args_list]


async def test_a_cloud_network_that_differed_before_is_not_changed() -> None:
    with opened(REPAIR) as context:
        cloud = context.cloud
        cloud.network_changes.return_value = [Change("delete", "rule for port 5432")]
        await limit_to_replacement(context, "kube-3")
        [warning] = await run_step(context, "lab/ground")
    assert warning.startswith("left to `gondolier deploy lab`") and "5432" in warning
    cloud.create_network.assert_not_called()


async def test_a_cloud_network_that_differs_only_for_the_new_machine_is_changed() -> None:
    with opened(REPAIR) as context:
        cloud = context.cloud
        await limit_to_replacement(context, "kube-3")
        cloud.network_changes.return_value = [Change("create", "port of kube-3")]
        assert await run_step(context, "lab/ground") == []
    cloud.create_network.assert_called_once()


async def test_a_docker_engine_that_differed_before_is_not_restarted() -> None:
    scenario = replace(REPAIR, before=[*REPAIR.before, {"kind": "DockerStandaloneHost", "name": "box"}])
    restart = Mock(return_value=[Change("restart", "unit docker.service")])
    with opened(scenario) as context, patch.multiple("core.machines.steps", gather=AsyncMock(), diff=restart):
        await limit_to_replacement(context, "kube-3")
        [warning] = await run_step(context, "box/box/engine")
    assert warning.startswith("left to `gondolier deploy lab`") and "docker.service" in warning
