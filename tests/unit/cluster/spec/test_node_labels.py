"""The declared labels and taints of a node are added and removed; those of others stay."""

from __future__ import annotations

from typing import Any

from core.cluster.spec.node_labels import ROLE_TAINTS, label_changes, registration_arguments
from core.model.schema.cluster import KubernetesCluster
from core.providers.base import CloudMachine
from tests.unit.cluster.spec.nodes import CONTROL, POOL, live, merged

GPU = {"key": "gpu", "value": "true", "effect": "NoSchedule"}
NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


def cluster(**control_plane: Any) -> KubernetesCluster:
    labels = {"tier": "fast", "topology.kubernetes.io/zone": "b"}
    pool = {"name": "gpu", "labels": labels, "taints": ["gpu=true:NoSchedule"]}
    fields = {"name": "alpha", "version": "1.36", "pools": [pool], "control_plane": control_plane}
    return KubernetesCluster.model_validate(fields)


def test_the_kubelet_registers_a_node_with_what_it_may_set() -> None:
    assert (
        registration_arguments(cluster(), POOL) == "--node-labels=tier=fast --register-with-taints=gpu=true:NoSchedule"
    )
    assert registration_arguments(cluster(), CONTROL) == ""
    assert registration_arguments(cluster(taints=[]), CONTROL) == "--register-with-taints="


def test_only_what_was_declared_before_is_removed() -> None:
    node = live(POOL, {"mine": "1", "tier": "slow"}, NOT_READY, {"key": "mine", "effect": "NoExecute"})
    changes, patch = label_changes(cluster(), POOL, node)
    assert [change.after for change in changes] == [
        "label tier=fast", "label gondolier.io/pool=gpu", "label topology.kubernetes.io/zone=b",
        "taints: node.kubernetes.io/not-ready:NoSchedule, mine:NoExecute, gpu=true:NoSchedule",
    ]  # fmt: skip
    after = merged(node, patch)
    assert label_changes(cluster(), POOL, after) == ([], {})
    plain = cluster().model_copy(
        update={"pools": (cluster().pools[0].model_copy(update={"labels": {}, "taints": None}),)}
    )
    _, patch = label_changes(plain, POOL, after)
    last = merged(after, patch)
    assert last["metadata"]["labels"] == {"mine": "1", "node-role.kubernetes.io/worker": "", "gondolier.io/pool": "gpu"}
    assert [taint["key"] for taint in last["spec"]["taints"]] == ["node.kubernetes.io/not-ready", "mine"]
    assert label_changes(plain, POOL, last) == ([], {})


def test_the_taint_of_a_control_plane_is_removed_only_by_an_empty_list() -> None:
    [role_taint] = ROLE_TAINTS["control-plane"]
    deployed, untainted = live(CONTROL, {}, dict(role_taint)), live(CONTROL, {})
    assert label_changes(cluster(), CONTROL, deployed) == ([], {})
    assert label_changes(cluster(), CONTROL, untainted) == ([], {}), "somebody removed it with kubectl"
    tainted = merged(deployed, label_changes(cluster(taints=["gpu=true:NoSchedule"]), CONTROL, deployed)[1])
    assert tainted["spec"]["taints"] == [role_taint, GPU]
    none = merged(tainted, label_changes(cluster(taints=[]), CONTROL, tainted)[1])
    assert none["spec"]["taints"] == []
    assert merged(none, label_changes(cluster(), CONTROL, none)[1])["spec"]["taints"] == [role_taint]


def test_a_new_worker_gets_its_role_together_with_its_provider_id() -> None:
    # Load balancers select members by the role, but of the two only a new provider id makes their controller look
    # again (k8s.io/cloud-provider v0.36.0, controllers/service/controller.go, `shouldSyncUpdatedNode`).
    machine = CloudMachine("gpu-1", "1", "running", "10.0.0.5", provider_id="openstack:///1")
    _, patch = label_changes(cluster(), POOL, {"metadata": {"resourceVersion": "7"}, "spec": {}}, machine)
    assert patch["metadata"]["labels"]["node-role.kubernetes.io/worker"] == ""
    assert patch["spec"]["providerID"] == "openstack:///1"
