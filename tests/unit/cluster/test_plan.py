"""The graph keeps etcd's quorum for all observed members, and has no cycles."""

from __future__ import annotations

import itertools

import pytest

from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.engine.step import Step
from tests.unit.cluster.conftest import MakeContext, control_plane, gateway, worker
from tests.unit.cluster.graphs import cluster_graph

SMALL = [control_plane(), worker(2), worker(3), gateway()]


def member(node: Node, *, learner: bool = False, started: bool = True) -> Member:
    return Member(f"id-{node.name}", node.name if started else "", f"https://{node.address}:2380", learner)


def before(graph: dict[str, Step], step: str) -> set[str]:
    """All steps that are done before a step."""
    needs = set(graph[step].requires)
    return needs.union(*(before(graph, need) for need in needs))


@pytest.mark.parametrize("order", list(itertools.permutations(range(2, 6))))
@pytest.mark.parametrize("lost", [[], ["kube-4"], ["kube-5"]])
def test_two_voters_can_leave_in_any_order_of_etcds_list(
    make_context: MakeContext, order: tuple[int, ...], lost: list[str]
) -> None:
    context = make_context([control_plane(), worker(2), worker(3)], [worker(5), worker(4)], lost=lost)
    graph = cluster_graph(context, [member(control_plane()), *(member(worker(number)) for number in order)])
    for name in ("kube-4", "kube-5"):
        assert f"alpha/{name}/etcd-leave" in before(graph, f"alpha/{name}/delete-node")
        assert (f"alpha/{name}/drain" in before(graph, f"alpha/{name}/etcd-leave")) == (name not in lost)


def test_existing_voters_are_changed_one_after_another(make_context: MakeContext) -> None:
    graph = cluster_graph(make_context(SMALL), [member(node) for node in SMALL[:3]])
    assert "alpha/kube-1/etcd" in before(graph, "alpha/kube-2/etcd")
    assert "alpha/kube-2/etcd" in before(graph, "alpha/kube-3/etcd")


def test_a_bootstrap_starts_all_voters_at_once(make_context: MakeContext) -> None:
    graph = cluster_graph(make_context(SMALL), None)
    starts = {f"alpha/kube-{number}/etcd" for number in (1, 2, 3)}
    for start in starts:
        assert not starts & (before(graph, start) | graph[start].after | graph[start].behind), start


def test_a_stray_learner_is_removed_before_another_one_joins(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3), worker(4), worker(5), gateway()])
    stray = member(gateway(), learner=True, started=False)
    graph = cluster_graph(context, [*(member(node) for node in SMALL[:3]), stray])
    assert "alpha/etcd-strays" in before(graph, "alpha/kube-4/etcd")


def test_an_intended_voter_is_not_a_stray_learner(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3)])
    graph = cluster_graph(
        context, [member(control_plane()), member(worker(2)), member(worker(3), learner=True, started=False)]
    )
    assert "alpha/etcd-strays" not in graph


def test_without_an_answer_from_etcd_members_leave_before_losing_data(make_context: MakeContext) -> None:
    graph = cluster_graph(make_context(SMALL, [worker(4)]), ())
    assert "alpha/gateway-1/etcd-leave" in before(graph, "alpha/gateway-1/etcd")
    assert "alpha/kube-4/etcd-leave" in before(graph, "alpha/kube-4/delete")


def test_etcds_bootstrap_waits_for_the_addresses_of_all_voters(make_context: MakeContext) -> None:
    graph = cluster_graph(make_context(SMALL), None)
    assert {f"alpha/kube-{number}/create" for number in (1, 2, 3)} <= before(graph, "alpha/kube-1/etcd")
    assert "alpha/gateway-1/create" not in before(graph, "alpha/kube-1/etcd")


def test_a_stopped_voter_is_not_lost(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3)], lost=["kube-3"])
    members = [member(control_plane()), member(worker(2)), member(worker(3))]
    assert "alpha/kube-3/etcd-leave" in cluster_graph(context, members)
    context = make_context([control_plane(), worker(2), worker(3)])
    object.__setattr__(context.machines["kube-3"], "status", "stopped")
    assert "alpha/kube-3/etcd-leave" not in cluster_graph(context, members)


def test_options_are_stored_before_they_are_used(make_context: MakeContext) -> None:
    graph = cluster_graph(make_context(SMALL), None)
    for step in ("alpha/kube-1/control-plane", "alpha/kube-2/network"):
        assert "alpha/options" in before(graph, step)


@pytest.mark.parametrize("members", [None, [member(node) for node in SMALL[:3]]])
def test_a_machines_network_starts_after_its_kubelet(make_context: MakeContext, members: list[Member] | None) -> None:
    graph = cluster_graph(make_context(SMALL), members)
    for node in SMALL:
        assert f"alpha/{node.name}/kubelet" in before(graph, f"alpha/{node.name}/network")
