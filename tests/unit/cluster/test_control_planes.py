"""What follows from the number of control planes, and what is kept for their daemons."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.cluster.context import ClusterContext
from core.cluster.daemons.reserved_resources import reserved_resources
from core.cluster.spec.blueprint import Blueprint, Quirks
from core.cluster.spec.certificates import api_certificate
from core.cluster.spec.layout import Layout, Node
from core.cluster.spec.membership import Member
from core.engine.step import Step
from tests.unit.cluster.blueprints import blueprint
from tests.unit.cluster.conftest import MakeContext, control_plane, gateway, worker
from tests.unit.cluster.graphs import cluster_graph

GIB = 2**30


def extra_control_plane(number: int) -> Node:
    return Node(f"control-{number}", "control-plane", number, f"10.0.0.{40 + number}")


def three() -> Blueprint:
    base = blueprint()
    nodes = (control_plane(), extra_control_plane(2), extra_control_plane(3), worker(2), gateway())
    quirks = {node.name: Quirks(processors=2, memory=4 * GIB) for node in nodes}
    addresses = {node.name: node.address or "" for node in nodes}
    return replace(base, layout=Layout(nodes), addresses=addresses, quirks=quirks)


def test_one_api_server_is_asked_directly_and_several_through_a_balancer() -> None:
    assert {blueprint().server(node) for node in (control_plane(), worker(2), gateway())} == {"https://10.0.0.11:6443"}
    assert three().server(worker(2)) == "https://127.0.0.1:6443"
    assert three().server(extra_control_plane(2)) == "https://10.0.0.42:6443"


def test_the_network_may_ask_every_control_planes_etcd() -> None:
    assert three().etcd_endpoints == "https://10.0.0.11:2379,https://10.0.0.42:2379,https://10.0.0.43:2379"


def test_stored_keys_of_the_first_api_server_stay() -> None:
    assert [api_certificate(node) for node in (control_plane(), extra_control_plane(2))] == [
        "apiserver",
        "apiserver-control-2",
    ]


@pytest.mark.parametrize(
    ("gib", "memory"),
    # A kernel keeps some megabytes for itself.
    [(1, "51Mi"), (4, "256Mi"), (64, "256Mi")],
)
def test_a_small_machine_keeps_less_from_pods(gib: int, memory: str) -> None:
    quirks = Quirks(processors=1, memory=gib * GIB - 2**26)
    assert reserved_resources(worker(2), quirks)["systemReserved"] == {"cpu": "100m", "memory": memory}


def test_a_node_that_gave_pods_everything_goes_on_doing_so() -> None:
    assert reserved_resources(worker(2), Quirks(unreserved=True)) == {}


def graph(context: ClusterContext, *members: Node) -> dict[str, Step]:
    etcd_members = [Member(f"id-{node.name}", node.name, f"https://{node.address}:2380") for node in members]
    return cluster_graph(context, etcd_members)


def needs(steps: dict[str, Step], step: str) -> set[str]:
    """All steps that must succeed before a step."""
    direct = set(steps[step].requires)
    return direct.union(*(needs(steps, need) for need in direct))


def test_a_dead_control_plane_holds_up_no_other(make_context: MakeContext) -> None:
    planes = [control_plane(), extra_control_plane(2), extra_control_plane(3)]
    context = make_context([*planes, worker(2)])
    context.boot_ids = {"control-2": "b", "control-3": "c", "kube-2": "d"}
    steps = graph(context, *planes)
    for step in ("alpha/kube-2/ready", "alpha/control-3/ready", "alpha/dns", "alpha/calico"):
        assert not any(need.startswith("alpha/kube-1/") for need in needs(steps, step)), step


def test_a_control_plane_leaves_after_all_others_have_stopped_using_it(make_context: MakeContext) -> None:
    context = make_context([extra_control_plane(2), worker(2), worker(3)], [control_plane()])
    steps = graph(context, control_plane(), worker(2), worker(3))
    before = needs(steps, "alpha/kube-1/etcd-leave")
    assert {"alpha/kube-1/stop-api", "alpha/kube-2/network", "alpha/control-2/control-plane"} <= before
    assert "alpha/kube-1/stop-controllers" in steps["alpha/control-2/control-plane"].after


def test_calicos_controllers_start_beside_a_new_network_and_follow_a_running_one(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3)])
    new = cluster_graph(context, None)
    assert not any(need.endswith("/network") for need in needs(new, "alpha/calico"))
    assert "alpha/calico-settings" in needs(new, "alpha/kube-1/network")
    assert "alpha/kube-1/network" in needs(graph(context, control_plane(), worker(2), worker(3)), "alpha/calico")
