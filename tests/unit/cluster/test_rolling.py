"""The order in which a running cluster's nodes are updated, and which updates need a drain."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import pytest

from core.cluster.spec.blueprint import Quirks
from core.cluster.spec.layout import Node
from core.cluster.spec.update_order import UpdateOrder
from core.cluster.updates.node_update import needs_drain
from core.cluster.updates.rolling import NodeState, batch_nodes, observe_update_order
from core.engine.step import Change
from tests.unit.cluster.conftest import MakeContext, control_plane, gateway, worker
from tests.unit.cluster.graphs import cluster_graph

RESTARTING = ("machine-settings", "runtime", "balancer", "kubelet", "network", "gateway")
OTHER = Node("gateway-2", "gateway", 2, "10.0.0.31")
NODES = [control_plane(), *map(worker, range(2, 7)), gateway(), OTHER]


def batches(max_unavailable: int, **others: NodeState) -> Sequence[Sequence[str]]:
    states: dict[str, NodeState] = {node.name: "serving" for node in NODES}
    states |= {name.replace("_", "-"): state for name, state in others.items()}
    return [
        " ".join(name.removeprefix("kube-") for name in batch)
        for batch in batch_nodes(NODES, states, max_unavailable).batches
    ]


def test_control_planes_workers_in_batches_then_one_gateway_after_another() -> None:
    assert batches(1) == ["1", "2", "3", "4", "5", "6", "gateway-1", "gateway-2"]
    assert batches(2) == ["1", "2 3", "4 5", "6", "gateway-1", "gateway-2"]


def test_never_all_workers_at_once() -> None:
    assert batches(100) == ["1", "2 3 4 5", "6", "gateway-1", "gateway-2"]


def test_an_absent_node_counts_as_unavailable_and_nobody_waits_for_it() -> None:
    assert batches(2, kube_3="away") == ["1", "2", "4", "5", "6", "gateway-1", "gateway-2"]
    assert batches(1, kube_3="away") == ["1", "2", "4", "5", "6", "gateway-1", "gateway-2"]


def test_a_change_that_has_begun_is_finished_first() -> None:
    assert batches(1, kube_5="changing", gateway_2="changing")[:3] == ["5", "gateway-2", "1"]


def test_new_nodes_are_in_no_batch() -> None:
    assert batch_nodes(NODES, {}, 1) == UpdateOrder.of([])


def test_api_servers_are_changed_one_after_another_and_the_first_node_after_all(make_context: MakeContext) -> None:
    planes = [
        control_plane(),
        *(Node(f"control-{number}", "control-plane", number, f"10.0.0.4{number}") for number in (2, 3)),
    ]
    order = UpdateOrder.of([["control-2"], ["kube-1"], ["control-3"], ["kube-2"]])
    steps = cluster_graph(make_context([*planes, worker(2)]), None, order)
    servers = [f"alpha/{name}/control-plane" for name in ("kube-1", "control-2", "control-3")]
    assert [steps[server].behind for server in servers] == [frozenset(), {servers[0]}, {servers[1]}]
    assert steps["alpha/control-2/turn"].behind == set(servers)


def test_everything_that_restarts_a_daemon_waits_for_the_batch_before(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3), gateway()])
    order = UpdateOrder.of([["kube-1"], ["kube-2"], ["gateway-1"]])
    steps = cluster_graph(context, None, order)
    for name, ahead in (("kube-2", "kube-1"), ("gateway-1", "kube-2")):
        restarting = [steps[f"alpha/{name}/{phase}"] for phase in RESTARTING if f"alpha/{name}/{phase}" in steps]
        assert {step.behind for step in restarting} == {frozenset({f"alpha/{ahead}/ready"})}
        assert all(f"alpha/{name}/turn" in step.requires for step in restarting)
        assert {step.id for step in restarting} <= steps[f"alpha/{name}/ready"].requires
    assert "alpha/kube-3/turn" not in steps
    assert not steps["alpha/kube-3/kubelet"].behind


@pytest.mark.parametrize(
    ("action", "subject", "leave"),
    [
        ("update", "program /usr/local/bin/kubelet", True),
        ("update", "program /usr/local/sbin/runc", True),
        ("create", "program /usr/local/bin/kubelet", False),
        ("update", "file /etc/kubernetes/kubelet.yaml", False),
        ("restart", "unit kubelet.service", False),
    ],
)
def test_pods_leave_for_new_versions_only(action: str, subject: str, leave: bool) -> None:
    assert needs_drain([Change("update", "file /etc/hosts"), Change(action, subject)]) is leave


async def test_a_slow_api_on_a_machine_that_is_up_does_not_end_the_order(
    make_context: MakeContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    class SlowApi:
        async def list(self, *_: object, **__: object) -> list[dict[str, Any]]:
            await asyncio.sleep(0.01)
            return [{"metadata": {"name": "kube-1"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}]

    async def api() -> Any:
        return SlowApi()

    monkeypatch.setattr("core.cluster.context._API_TIMEOUT", 0)
    context = replace(make_context([control_plane()]), api=api)
    context.blueprint.quirks["kube-1"] = Quirks()
    assert (await observe_update_order(context)).batches == ()
    context.boot_ids["kube-1"] = "boot"
    assert (await observe_update_order(context)).batches == (("kube-1",),)
