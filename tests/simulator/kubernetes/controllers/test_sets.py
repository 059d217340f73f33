"""Tests of the StatefulSet and DaemonSet controllers."""

from __future__ import annotations

from typing import Any

import msgspec

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, SetStatus
from core.simulator.kubernetes.controllers.workloads import daemonset, statefulset
from core.simulator.kubernetes.scheduler.nodes import NodeRow, node_row
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import NOW, meta, node, pod, row, template


def stateful(replicas: int = 3, image: str = "nginx:1.29", **spec: Any) -> Object:
    return {"metadata": meta("db"), "spec": {"replicas": replicas, "template": template(image), **spec}}


def member(of: Object, ordinal: int, **more: Any) -> Object:
    labels = {statefulset.REVISION: statefulset.revision(of)}
    return pod(f"db-{ordinal}", labels=labels, **more)


def changes(workload: Object, *pods: Object) -> list[Change]:
    return list(statefulset.reconcile(workload, [row(manifest) for manifest in pods], [], []))


def created_pods(planned: list[Change]) -> list[str]:
    return [
        change.object["metadata"]["name"]
        for change in planned
        if isinstance(change, Create) and change.resource == "pods"
    ]


def deleted(planned: list[Change]) -> list[str]:
    return [change.key[1] for change in planned if isinstance(change, Delete)]


def test_stateful_set_creates_pods_in_order() -> None:
    workload = stateful()
    assert created_pods(changes(workload)) == ["db-0"]
    assert created_pods(changes(workload, member(workload, 0, ready=False))) == []
    assert created_pods(changes(workload, member(workload, 0))) == ["db-1"]


def test_parallel_stateful_set_creates_all_pods_at_once() -> None:
    assert created_pods(changes(stateful(podManagementPolicy="Parallel"))) == ["db-0", "db-1", "db-2"]


def test_stateful_set_deletes_the_highest_ordinal_first() -> None:
    workload = stateful(1)
    members = [member(workload, ordinal) for ordinal in range(3)]
    assert deleted(changes(workload, *members)) == ["db-2"]


def test_stateful_set_update_starts_at_the_highest_ordinal() -> None:
    old, new = stateful(), stateful(image="nginx:1.30")
    members = [member(old, ordinal) for ordinal in range(3)]
    assert deleted(changes(new, *members)) == ["db-2"]
    renewed = [member(old, 0), member(old, 1), member(new, 2, ready=False)]
    assert deleted(changes(new, *renewed)) == []
    partial = stateful(image="nginx:1.30", updateStrategy={"rollingUpdate": {"partition": 3}})
    assert deleted(changes(partial, *members)) == []


def test_stateful_set_creates_a_claim_for_each_pod() -> None:
    workload = stateful(volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": {}}])
    created = {change.resource: change.object for change in changes(workload) if isinstance(change, Create)}
    assert created["persistentvolumeclaims"]["metadata"]["name"] == "data-db-0"
    volumes = created["pods"]["spec"]["volumes"]
    assert volumes == [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]
    assert created["pods"]["spec"]["hostname"] == "db-0"


def test_stateful_set_status_counts_pods_by_revision() -> None:
    old, new = stateful(), stateful(image="nginx:1.30")
    old["status"] = {"currentRevision": statefulset.revision(old)}
    members = [member(old, 0), member(old, 1), member(new, 2)]
    new["status"] = old["status"]
    status = next(change.status for change in changes(new, *members) if isinstance(change, SetStatus))
    assert (status["currentReplicas"], status["updatedReplicas"], status["readyReplicas"]) == (2, 1, 3)
    assert status["currentRevision"] != status["updateRevision"]


def daemons(image: str = "nginx:1.29", **spec: Any) -> Object:
    return {"metadata": meta("agent"), "spec": {"template": template(image, **spec)}}


def nodes(*manifests: Object) -> list[NodeRow]:
    return [node_row(msgspec.json.encode(manifest)) for manifest in manifests]


def daemon_changes(workload: Object, node_rows: list[NodeRow], *pods: Object) -> list[Change]:
    return list(daemonset.reconcile(workload, node_rows, [row(manifest) for manifest in pods], NOW))


def test_daemon_set_creates_a_pod_on_every_suitable_node() -> None:
    taint = {"key": "gondolier.io/gateway", "effect": "NoSchedule"}
    node_rows = nodes(node("n1"), node("n2", taints=[taint]), node("n3"))
    planned = daemon_changes(daemons(), node_rows)
    meant = [row(change.object).required_node for change in planned if isinstance(change, Create)]
    assert meant == ["n1", "n3"]
    everywhere = daemon_changes(daemons(tolerations=[{"operator": "Exists"}]), node_rows)
    assert len(created_pods(everywhere)) == 3


def test_daemon_set_tolerates_cordoned_nodes() -> None:
    cordoned = node("n1", taints=[{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}])
    assert len(created_pods(daemon_changes(daemons(), nodes(cordoned)))) == 1


def test_daemon_set_deletes_pods_on_unsuitable_nodes() -> None:
    planned = daemon_changes(daemons(nodeSelector={"disk": "ssd"}), nodes(node("n1")), pod("a", node="n1"))
    assert deleted(planned) == ["a"]


def test_daemon_set_counts_pods_that_are_not_bound_yet() -> None:
    node_rows = nodes(node("n1"))
    first = next(change.object for change in daemon_changes(daemons(), node_rows) if isinstance(change, Create))
    first["metadata"] |= {"uid": "1"}
    assert created_pods(daemon_changes(daemons(), node_rows, first)) == []


def test_daemon_set_update_replaces_one_pod_at_a_time() -> None:
    old, node_rows = daemons(), nodes(node("n1"), node("n2"))
    labels = {daemonset.HASH: daemonset.revision(old)}
    existing = [pod(f"p{number}", node=f"n{number}", labels=labels) for number in (1, 2)]
    assert deleted(daemon_changes(daemons("nginx:1.30"), node_rows, *existing)) == ["p1"]
    broken = [pod("p1", node="n1", labels=labels, ready=False), existing[1]]
    assert deleted(daemon_changes(daemons("nginx:1.30"), node_rows, *broken)) == ["p1"]


def test_daemon_set_status_counts_pods() -> None:
    workload = daemons()
    labels = {daemonset.HASH: daemonset.revision(workload)}
    planned = daemon_changes(workload, nodes(node("n1"), node("n2")), pod("a", node="n1", labels=labels))
    status = next(change.status for change in planned if isinstance(change, SetStatus))
    assert (status["desiredNumberScheduled"], status["numberReady"], status["updatedNumberScheduled"]) == (2, 1, 1)
