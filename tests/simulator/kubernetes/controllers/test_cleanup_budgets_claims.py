"""Tests of the controllers for garbage collection, namespaces, disruption budgets and volume claims."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.controllers import claims, disruption, garbage_collector, namespace, pod_gc
from core.simulator.kubernetes.controllers.changes import Create, Delete, SetStatus, Update
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import LONG_AGO, NOW, meta, pod, row


def owned(*owners: str, blocking: bool = True) -> Object:
    references = [{"kind": "ReplicaSet", "uid": f"uid-{name}", "blockOwnerDeletion": blocking} for name in owners]
    return {"metadata": meta("child", ownerReferences=references)}


def owner(name: str, *finalizers: str) -> Object:
    leaving = {"deletionTimestamp": LONG_AGO} if finalizers else {}
    return {"metadata": meta(name, finalizers=list(finalizers), **leaving)}


def test_object_is_deleted_after_its_last_owner() -> None:
    assert list(garbage_collector.collect("pods", owned("a"), [None])) == [
        Delete("pods", ("default", "child"), "uid-child")
    ]


def test_object_with_a_remaining_owner_is_kept() -> None:
    planned = list(garbage_collector.collect("pods", owned("a", "b"), [None, owner("b")]))
    assert isinstance(planned[0], Update)
    assert [reference["uid"] for reference in planned[0].object["metadata"]["ownerReferences"]] == ["uid-b"]


def test_object_that_never_had_an_owner_is_kept() -> None:
    assert list(garbage_collector.collect("pods", {"metadata": meta("alone")}, [])) == []


def test_owner_in_foreground_deletion_counts_as_deleted() -> None:
    assert list(garbage_collector.collect("pods", owned("a"), [owner("a", garbage_collector.FOREGROUND)]))


def test_a_foreground_deletion_is_propagated() -> None:
    marked, deleted = garbage_collector.collect(
        "replicasets.apps", owned("a"), [owner("a", garbage_collector.FOREGROUND)]
    )
    assert isinstance(marked, Update) and isinstance(deleted, Delete)
    assert marked.object["metadata"]["finalizers"] == [garbage_collector.FOREGROUND]


def test_dependents_are_orphaned_before_the_owner_is_deleted() -> None:
    planned = list(
        garbage_collector.finalize_owner(
            "replicasets.apps", owner("a", garbage_collector.ORPHAN), [("pods", owned("a"))]
        )
    )
    assert [change.resource for change in planned if isinstance(change, Update)] == ["pods", "replicasets.apps"]
    assert all(isinstance(change, Update) for change in planned)
    child, parent = (change.object for change in planned if isinstance(change, Update))
    assert "ownerReferences" not in child["metadata"]
    assert parent["metadata"]["finalizers"] == []


def test_foreground_deletion_waits_for_blocking_dependents() -> None:
    waiting = owner("a", garbage_collector.FOREGROUND)
    assert list(garbage_collector.finalize_owner("replicasets.apps", waiting, [("pods", owned("a"))])) == []
    assert list(garbage_collector.finalize_owner("replicasets.apps", waiting, [("pods", owned("a", blocking=False))]))


def test_namespace_gets_its_default_objects_once() -> None:
    planned = list(
        namespace.create_defaults({"metadata": {"name": "shop"}}, account=False, authority=False, certificate="PEM")
    )
    created = {change.resource: change.object for change in planned if isinstance(change, Create)}
    assert created["serviceaccounts"]["metadata"]["name"] == "default"
    assert created["configmaps"]["data"] == {"ca.crt": "PEM"}
    again = namespace.create_defaults({"metadata": {"name": "shop"}}, account=True, authority=True, certificate="PEM")
    assert list(again) == []


def test_terminating_namespace_is_deleted_when_empty() -> None:
    leaving = {"metadata": {"name": "shop", "deletionTimestamp": LONG_AGO}}
    ref = ("pods", ("shop", "a"))
    assert list(namespace.finalize(leaving, [ref], has_content=True)) == [Delete(*ref)]
    assert list(namespace.finalize(leaving, [], has_content=True)) == []
    assert list(namespace.finalize(leaving, [], has_content=False)) == [Delete("namespaces", ("", "shop"), now=True)]
    assert list(namespace.finalize({"metadata": {"name": "shop"}}, [ref], has_content=True)) == []


@pytest.mark.parametrize(
    ("spec", "expected", "allowed"),
    [
        ({"minAvailable": 2}, 3, 1),
        ({"minAvailable": "50%"}, 3, 1),
        ({"minAvailable": 3}, 3, 0),
        ({"maxUnavailable": 1}, 3, 1),
        ({"maxUnavailable": 1}, 4, 0),
        ({"maxUnavailable": "34%"}, 3, 2),
    ],
)
def test_budgets(spec: Object, expected: int, allowed: int) -> None:
    budget: dict[str, Any] = {"metadata": meta("b", generation=2), "spec": spec}
    pods = [row(pod(name)) for name in "abc"]
    status = next(
        change.status for change in disruption.reconcile(budget, pods, expected, NOW) if isinstance(change, SetStatus)
    )
    assert (status["disruptionsAllowed"], status["observedGeneration"]) == (allowed, 2)


def test_terminating_pods_are_not_healthy() -> None:
    budget: dict[str, Any] = {"metadata": meta("b"), "spec": {"minAvailable": 1}}
    pods = [row(pod("a", leaving=True)), row(pod("b"))]
    status = next(
        change.status for change in disruption.reconcile(budget, pods, 2, NOW) if isinstance(change, SetStatus)
    )
    assert (status["currentHealthy"], status["disruptionsAllowed"]) == (1, 0)


def test_claim_without_its_volume_is_lost_until_the_volume_is_back() -> None:
    bound = {"pv.kubernetes.io/bind-completed": "yes"}
    claim = {"metadata": meta("data", annotations=bound), "spec": {"volumeName": "disk"}}
    owner = {"namespace": "default", "name": "data", "uid": "uid-data"}

    def phases(*owners: Object) -> set[str]:
        volumes = [{"metadata": {"name": "disk"}, "spec": {"claimRef": owner}} for owner in owners]
        changes = claims.reconcile_claim(claim, volumes, [])
        return {change.status["phase"] for change in changes if isinstance(change, SetStatus)}

    assert phases() == phases(owner | {"uid": "another"}) == {"Lost"}
    assert phases(owner) == {"Bound"}


def test_pods_of_a_deleted_node_are_removed_immediately() -> None:
    assert list(pod_gc.reconcile([row(pod("a"))])) == [Delete("pods", ("default", "a"), "uid-a", now=True)]
