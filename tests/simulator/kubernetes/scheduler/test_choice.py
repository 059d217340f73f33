"""Tests of the scheduler's choice of nodes, and of its messages when no node fits."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.scheduler.filters import Candidate, tolerates
from core.simulator.kubernetes.scheduler.nodes import NodeInfo, TaintRow, node_row
from core.simulator.kubernetes.scheduler.scoring import choose_node
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import node, pod, row

GATEWAY = {"key": "gondolier.io/gateway", "effect": "NoSchedule"}
ASKS = {"container": {"resources": {"requests": {"cpu": "1500m"}}}}


def node_infos(*nodes: Object, pods: tuple[Object, ...] = ()) -> dict[str, NodeInfo]:
    infos = {manifest["metadata"]["name"]: NodeInfo(node_row(msgspec.json.encode(manifest))) for manifest in nodes}
    for manifest in pods:
        infos[manifest["spec"]["nodeName"]].add_pod(row(manifest))
    return infos


def place(manifest: Object, places: dict[str, NodeInfo]) -> tuple[str, str]:
    return choose_node(Candidate(row(manifest), manifest["spec"]), places)


@pytest.mark.parametrize(
    ("spec", "full", "reason"),
    [
        ({}, {"unschedulable": True}, "node(s) were unschedulable"),
        ({}, {"taints": [GATEWAY]}, "node(s) had untolerated taint(s) {gondolier.io/gateway: }"),
        ({"nodeSelector": {"disk": "ssd"}}, {}, "node(s) didn't match Pod's node affinity/selector"),
        (ASKS, {"allocatable": {"cpu": "1"}}, "Insufficient cpu"),
        ({}, {"allocatable": {"pods": "0"}}, "Too many pods"),
    ],
)
def test_reason_why_a_node_does_not_fit_is_reported(spec: Object, full: Object, reason: str) -> None:
    chosen, why = place(pod("a", spec=dict(spec)), node_infos(node("n1", **full)))
    assert chosen == ""
    assert why.startswith(f"0/1 nodes are available: 1 {reason}.")


def test_reasons_are_counted_over_all_nodes() -> None:
    places = node_infos(node("n1", unschedulable=True), node("n2", unschedulable=True), node("n3", taints=[GATEWAY]))
    _, why = place(pod("a"), places)
    assert "2 node(s) were unschedulable" in why
    assert "1 node(s) had untolerated taint(s) {gondolier.io/gateway: }" in why


def test_cluster_without_nodes_is_reported() -> None:
    assert place(pod("a"), {}) == ("", "no nodes available to schedule pods")


def test_requested_resources_are_not_available() -> None:
    busy = pod("busy", node="n1", spec=dict(ASKS))
    assert place(pod("a", spec=dict(ASKS)), node_infos(node("n1"), node("n2"), pods=(busy,)))[0] == "n2"
    assert "Insufficient cpu" in place(pod("a", spec=dict(ASKS)), node_infos(node("n1"), pods=(busy,)))[1]


@pytest.mark.parametrize(
    ("resource", "amount", "fits"),
    [
        ("cpu", "1500000000n", True),
        ("cpu", "2500000u", False),
        *(("memory", f"1{unit}", False) for unit in ("P", "E", "Pi", "Ei")),
    ],
)
def test_requests_count_with_every_valid_suffix(resource: str, amount: str, fits: bool) -> None:
    spec = {"container": {"resources": {"requests": {resource: amount}}}}
    assert place(pod("a", spec=spec), node_infos(node("n1")))[0] == ("n1" if fits else "")


def test_resources_of_removed_pods_are_available() -> None:
    busy = pod("busy", node="n1", spec=dict(ASKS))
    places = node_infos(node("n1"), pods=(busy,))
    places["n1"].remove_pod(("default", "busy"))
    assert place(pod("a", spec=dict(ASKS)), places)[0] == "n1"


def test_replicas_of_one_owner_are_spread() -> None:
    owner = {"kind": "ReplicaSet", "name": "web", "uid": "1", "controller": True}
    existing = tuple(pod(f"p{number}", node=f"n{number}", owner=owner) for number in (1, 2))
    assert place(pod("a", owner=owner), node_infos(node("n1"), node("n2"), node("n3"), pods=existing))[0] == "n3"


def test_required_topology_spread_is_respected() -> None:
    rule = {"topologyKey": "zone", "maxSkew": 1, "labelSelector": {"matchLabels": {"app": "web"}}}
    hard: dict[str, Any] = {"topologySpreadConstraints": [rule | {"whenUnsatisfiable": "DoNotSchedule"}]}
    existing = (pod("p1", node="n1"),)
    full = node_infos(
        node("n1", labels={"zone": "a"}), node("n2", labels={"zone": "b"}, unschedulable=True), pods=existing
    )
    assert "topology spread constraints" in place(pod("a", spec=dict(hard)), full)[1]
    free = node_infos(node("n1", labels={"zone": "a"}), node("n2", labels={"zone": "b"}), pods=existing)
    assert place(pod("a", spec=dict(hard)), free)[0] == "n2"


def test_topology_spread_counts_only_pods_with_the_same_values_of_its_label_keys() -> None:
    rule = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}
    old, new = ({"app": "web", "revision": revision} for revision in "12")
    existing = pod("a", node="n1", labels=old), pod("b", node="n1", labels=old), pod("c", node="n2", labels=new)
    for keys, expected in (([], "n2"), (["revision", "absent"], "n1")):
        arriving = pod("d", labels=new, spec={"topologySpreadConstraints": [rule | {"matchLabelKeys": keys}]})
        assert place(arriving, node_infos(node("n1"), node("n2"), pods=existing))[0] == expected


def test_pod_anti_affinity_is_respected() -> None:
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    existing = (pod("p1", node="n1"),)
    _, why = place(pod("a", spec={"affinity": affinity}), node_infos(node("n1"), pods=existing))
    assert "anti-affinity" in why


def test_daemon_set_pod_is_bound_to_its_node() -> None:
    fields = [{"key": "metadata.name", "operator": "In", "values": ["n2"]}]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    assert place(pod("a", spec={"affinity": affinity}), node_infos(node("n1"), node("n2")))[0] == "n2"


def test_host_port_is_used_only_once_per_node() -> None:
    spec = {"container": {"ports": [{"containerPort": 80, "hostPort": 80}]}}
    existing = (pod("p1", node="n1", spec=dict(spec)),)
    assert "free ports" in place(pod("a", spec=dict(spec)), node_infos(node("n1"), pods=existing))[1]


@pytest.mark.parametrize(
    ("toleration", "borne"),
    [
        ({"operator": "Exists"}, True),
        ({"key": "a", "operator": "Exists", "effect": "NoSchedule"}, True),
        ({"key": "a", "operator": "Exists", "effect": "NoExecute"}, False),
        ({"key": "a", "value": "b"}, True),
        ({"key": "a", "value": "c"}, False),
        ({"key": "b", "operator": "Exists"}, False),
    ],
)
def test_tolerations(toleration: Object, borne: bool) -> None:
    pod_row: PodRow = row(pod("a", spec={"tolerations": [toleration]}))
    assert tolerates(pod_row.spec.tolerations, TaintRow("a", "NoSchedule", "b")) is borne
