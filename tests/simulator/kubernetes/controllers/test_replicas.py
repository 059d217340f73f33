"""Tests of the ReplicaSet and ReplicationController controllers."""

from __future__ import annotations

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, RequeueAfter, SetStatus
from core.simulator.kubernetes.controllers.workloads import replicas
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import Object, format_time
from tests.simulator.kubernetes.builders import NOW, meta, pod, row, template

SETS = "replicasets.apps"


def owner(count: int, **spec: object) -> Object:
    selector = {"matchLabels": {"app": "web"}}
    body = {"replicas": count, "selector": selector, "template": template(), **spec}
    return {"kind": "ReplicaSet", "metadata": meta("web", generation=3), "spec": body}


def changes(controller: Object, *pods: Object, resource: str = SETS) -> list[Change]:
    return list(replicas.reconcile(resource, controller, [row(manifest) for manifest in pods], NOW))


def test_missing_pods_are_created_from_the_template() -> None:
    planned = changes(owner(2))
    created = [entry.object for entry in planned if isinstance(entry, Create)]
    assert len({entry["metadata"]["name"] for entry in created}) == 2
    owned = created[0]["metadata"]["ownerReferences"][0]
    assert (owned["uid"], owned["controller"]) == ("uid-web", True)
    assert created[0]["metadata"]["labels"] == {"app": "web"}
    messages = [entry.message for entry in planned if isinstance(entry, Emit)]
    assert messages == [f"Created pod: {entry['metadata']['name']}" for entry in created]


def test_finished_and_terminating_pods_are_not_counted() -> None:
    planned = changes(owner(1), pod("a", phase="Failed"), pod("b", leaving=True))
    assert len([change for change in planned if isinstance(change, Create)]) == 1


def test_terminating_replica_set_creates_no_pods() -> None:
    terminating = owner(3)
    terminating["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert not any(isinstance(change, Create) for change in changes(terminating))


def first(*pods: Object) -> list[str]:
    rows: list[PodRow] = [row(entry) for entry in pods]
    return [entry.name for entry in replicas.deletion_order(rows)]


def test_deletion_order() -> None:
    old: Object = {"creationTimestamp": "2026-01-01T00:00:00Z"}
    young: Object = {"creationTimestamp": "2026-06-01T00:00:00Z"}
    assert first(pod("bound", node="n1"), pod("unbound", phase="Pending", ready=False)) == ["unbound", "bound"]
    assert first(pod("ready", node="n1"), pod("unready", node="n2", ready=False)) == ["unready", "ready"]
    assert first(pod("old", node="n1", **old), pod("young", node="n2", **young)) == ["young", "old"]
    crowded = first(pod("alone", node="n1", **young), pod("x", node="n2", **old), pod("y", node="n2", **old))
    assert crowded[-1] == "alone"


def test_surplus_pods_are_deleted() -> None:
    planned = changes(owner(1), pod("a", node="n1"), pod("b", phase="Pending", ready=False))
    assert [change.key for change in planned if isinstance(change, Delete)] == [("default", "b")]


def test_status_counts_pods() -> None:
    planned = changes(owner(2), pod("a"), pod("b", ready=False), pod("c", leaving=True))
    status = next(change.status for change in planned if isinstance(change, SetStatus))
    assert status == {
        "replicas": 2,
        "fullyLabeledReplicas": 2,
        "readyReplicas": 1,
        "availableReplicas": 1,
        "terminatingReplicas": 1,
        "observedGeneration": 3,
    }


def test_replication_controller_does_not_count_terminating_pods() -> None:
    planned = changes(owner(0), pod("c", leaving=True), resource="replicationcontrollers")
    assert "terminatingReplicas" not in next(change.status for change in planned if isinstance(change, SetStatus))


def test_available_means_ready_for_long_enough() -> None:
    planned = changes(owner(1, minReadySeconds=30), pod("a", since=format_time(NOW - 10)))
    status = next(change.status for change in planned if isinstance(change, SetStatus))
    assert (status["readyReplicas"], status.get("availableReplicas", 0)) == (1, 0)
    assert [change.seconds for change in planned if isinstance(change, RequeueAfter)] == [20]
