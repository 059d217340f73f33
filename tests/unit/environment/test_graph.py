"""The order of an environment's steps."""

from __future__ import annotations

from tests.rendered.graphs.runs import graphs_of
from tests.rendered.graphs.world import read_scenarios


async def test_pods_are_checked_after_the_machines_that_may_have_been_lost() -> None:
    """A machine that never was cannot have lost any, so nobody waits for the new kube-4."""
    [graph] = await graphs_of(read_scenarios()["worker-exchanged"])
    after = {step.id: step.after for step in graph.steps}
    assert after["web/ready"] == {"alpha/kube-1/ready", "alpha/kube-3/ready", "alpha/gateway-1/ready"}
    assert not after["web/endpoints"]
