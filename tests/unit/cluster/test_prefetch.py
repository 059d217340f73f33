"""Which nodes get their programs and images early."""

from __future__ import annotations

from core.cluster.plan.graph import cluster_steps
from core.cluster.updates.rolling import UpdateOrder
from tests.unit.cluster.conftest import MakeContext, head, worker


def test_only_nodes_that_do_not_serve_are_supplied(make_context: MakeContext) -> None:
    context = make_context([head(), worker(2)])
    steps = cluster_steps(context, lambda node: None, None, UpdateOrder.of([["kube-1"]]))  # type: ignore[arg-type, return-value]
    found = {step.id: step for step in steps}
    assert "alpha/kube-1/programs" not in found
    assert "alpha/kube-2/programs" in found["alpha/kube-2/kubelet"].requires
    assert "alpha/kube-2/images" in found["alpha/kube-2/network"].requires
