"""Which nodes get their programs and images early."""

from __future__ import annotations

from core.cluster.nodes.prefetch import network_images_step
from core.cluster.spec.update_order import UpdateOrder
from tests.unit.cluster.conftest import MakeContext, control_plane, worker
from tests.unit.cluster.graphs import cluster_graph


def test_only_nodes_that_do_not_serve_prefetch(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2)])
    steps_by_id = cluster_graph(context, None, UpdateOrder.of([["kube-1"]]), network_images_step(context, worker(2)))
    assert "alpha/kube-1/programs" not in steps_by_id
    assert "alpha/kube-2/programs" in steps_by_id["alpha/kube-2/kubelet"].requires
    assert "alpha/kube-2/images" in steps_by_id["alpha/kube-2/network"].requires


def test_the_control_plane_does_not_wait_for_the_programs_of_its_kubelet(make_context: MakeContext) -> None:
    steps = cluster_graph(make_context([control_plane()]), None).values()
    requires = {step.id: step.requires for step in steps}
    assert {name for name in requires["alpha/kube-1/control-plane"] if "programs" in name} == {
        "alpha/kube-1/api-server-programs",
        "alpha/kube-1/controller-programs",
    }
    assert "alpha/kube-1/programs" in requires["alpha/kube-1/kubelet"]
    for user in ("alpha/calico-settings", "alpha/kube-1/network"):
        assert "alpha/kube-1/calico-programs" in requires[user]


def test_a_new_clusters_kubelets_and_network_do_not_wait_for_its_controllers(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2)], lost=["kube-1", "kube-2"])
    requires = {step.id: step.requires for step in cluster_graph(context, None).values()}

    def before(name: str) -> set[str]:
        return set(requires[name]).union(*map(before, requires[name]))

    for node in ("kube-1", "kube-2"):
        assert "alpha/kube-1/api-server" in before(f"alpha/{node}/network")
        assert "alpha/kube-1/controller-programs" not in before(f"alpha/{node}/network")
        assert "alpha/kube-1/control-plane" in before(f"alpha/{node}/ready")
