"""Tests of the Deployment controller."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, RequeueAfter, SetStatus, Update
from core.simulator.kubernetes.controllers.workloads import deployment
from core.simulator.kubernetes.controllers.workloads.rolling import bounds, recreate, roll_out, scale_proportionally
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import LONG_AGO, NOW, meta, template


def deployment_of(replicas: int = 4, image: str = "nginx:1.29", **spec: Any) -> Object:
    selector = {"matchLabels": {"app": "web"}}
    return {
        "kind": "Deployment",
        "metadata": meta("web", generation=1),
        "spec": {"replicas": replicas, "selector": selector, "template": template(image), **spec},
    }


def replica_set(of: Object, size: int, available: int | None = None, **status: int) -> Object:
    """The ReplicaSet of a Deployment's present template."""
    created = next(c for c in deployment.reconcile(of, [], NOW) if isinstance(c, Create)).object
    available_pods = size if available is None else available
    created["metadata"] |= {"uid": f"uid-{created['metadata']['name']}", "creationTimestamp": LONG_AGO}
    created["spec"]["replicas"] = size
    created["status"] = {
        "replicas": size,
        "readyReplicas": available_pods,
        "availableReplicas": available_pods,
        **status,
    }
    return created


def changes(manifest: Object, *sets: Object, now: float = NOW) -> list[Change]:
    return list(deployment.reconcile(manifest, sets, now))


def sizes(planned: list[Change]) -> dict[str, int]:
    return {
        change.object["metadata"]["name"]: change.object["spec"]["replicas"]
        for change in planned
        if isinstance(change, Update)
    }


def status_of(planned: list[Change]) -> Object:
    return next(change.status for change in planned if isinstance(change, SetStatus))


def test_the_first_replica_set_has_all_replicas_and_revision_one() -> None:
    planned = changes(deployment_of())
    created = next(change.object for change in planned if isinstance(change, Create))
    label = created["metadata"]["labels"]["pod-template-hash"]
    assert created["metadata"]["name"] == f"web-{label}"
    assert created["spec"]["selector"]["matchLabels"] == {"app": "web", "pod-template-hash": label}
    assert created["spec"]["template"]["metadata"]["labels"] == {"app": "web", "pod-template-hash": label}
    assert created["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "1"
    assert created["spec"]["replicas"] == 4


def test_template_hash_ignores_field_order() -> None:
    turned = {"spec": template()["spec"], "metadata": template()["metadata"]}
    assert deployment.template_hash(template()) == deployment.template_hash(turned)
    assert deployment.template_hash(template()) != deployment.template_hash(template("nginx:1.30"))


def test_new_replica_set_starts_with_the_surge() -> None:
    old = replica_set(deployment_of(), 4)
    created = next(
        change.object for change in changes(deployment_of(image="nginx:1.30"), old) if isinstance(change, Create)
    )
    assert created["spec"]["replicas"] == 1
    assert created["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "2"


def test_rollout_respects_max_unavailable_and_max_surge() -> None:
    old, now = replica_set(deployment_of(), 4), deployment_of(image="nginx:1.30")
    new = replica_set(now, 1, available=0)
    assert roll_out(now, new, [old]) == {old["metadata"]["name"]: 3}
    old["spec"]["replicas"] = 3
    assert roll_out(now, new, [old]) == {new["metadata"]["name"]: 2}


def test_unavailable_old_pods_are_removed_first() -> None:
    broken, now = replica_set(deployment_of(), 4, available=0), deployment_of(image="nginx:1.30")
    new = replica_set(now, 1, available=0)
    assert roll_out(now, new, [broken]) == {broken["metadata"]["name"]: 3}
    assert roll_out(now, replica_set(now, 1, available=1), [broken]) == {broken["metadata"]["name"]: 2}


@pytest.mark.parametrize(
    ("rolling", "expected"),
    [
        ({}, (1, 1)),
        ({"maxSurge": 0, "maxUnavailable": 0}, (0, 1)),
        ({"maxSurge": "100%", "maxUnavailable": "50%"}, (4, 2)),
        ({"maxSurge": 2, "maxUnavailable": "10%"}, (2, 0)),
    ],
)
def test_surge_is_rounded_up_and_unavailable_down(rolling: Object, expected: tuple[int, int]) -> None:
    assert bounds(deployment_of(strategy={"rollingUpdate": rolling})) == expected


def test_recreating_waits_until_the_old_pods_are_gone() -> None:
    old, now = replica_set(deployment_of(), 4), deployment_of(image="nginx:1.30", strategy={"type": "Recreate"})
    new = replica_set(now, 0)
    assert recreate(now, new, [old]) == {old["metadata"]["name"]: 0}
    old["spec"]["replicas"], old["status"] = 0, {"replicas": 0, "terminatingReplicas": 4}
    assert recreate(now, new, [old]) == {}
    old["status"] = {"replicas": 0}
    assert recreate(now, new, [old]) == {new["metadata"]["name"]: 4}


def test_scaling_during_a_rollout_is_proportional() -> None:
    old, now = (
        replica_set(deployment_of(), 8),
        deployment_of(20, image="nginx:1.30", strategy={"rollingUpdate": {"maxSurge": 0}}),
    )
    new = replica_set(now, 2)
    shares = scale_proportionally(now, new, [old])
    assert sum(shares.values()) == 20
    assert shares[old["metadata"]["name"]] == 16


def test_paused_deployment_scales_without_new_replica_sets() -> None:
    old = replica_set(deployment_of(), 4)
    planned = changes(deployment_of(6, image="nginx:1.30", paused=True), old)
    assert not any(isinstance(change, Create) for change in planned)
    assert sizes(planned) == {old["metadata"]["name"]: 6}
    assert {c["reason"] for c in status_of(planned)["conditions"]} >= {"DeploymentPaused"}


def test_a_rollback_makes_the_old_set_the_newest_revision() -> None:
    first, second = replica_set(deployment_of(), 0), replica_set(deployment_of(image="nginx:1.30"), 4)
    second["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "2"
    updates = [change.object for change in changes(deployment_of(), first, second) if isinstance(change, Update)]
    revisions = {update["metadata"]["annotations"].get("deployment.kubernetes.io/revision") for update in updates}
    assert "3" in revisions


def test_status_has_counts_and_conditions_of_a_complete_rollout() -> None:
    done = status_of(changes(deployment_of(), replica_set(deployment_of(), 4)))
    counted = {name: done[name] for name in ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")}
    assert set(counted.values()) == {4}
    assert done["observedGeneration"] == 1
    assert [condition["reason"] for condition in done["conditions"]] == [
        "MinimumReplicasAvailable",
        "NewReplicaSetAvailable",
    ]


def test_missed_progress_deadline_is_reported() -> None:
    waiting = deployment_of(progressDeadlineSeconds=60)
    stuck = replica_set(waiting, 4, available=0)
    first = changes(waiting, stuck)
    assert any(isinstance(change, RequeueAfter) and change.seconds == pytest.approx(60) for change in first)
    waiting["status"] = status_of(first)
    later = status_of(changes(waiting, stuck, now=NOW + 61))
    assert later["conditions"][1]["reason"] == "ProgressDeadlineExceeded"


def test_empty_replica_sets_beyond_the_history_limit_are_deleted() -> None:
    olds = [replica_set(deployment_of(image=f"nginx:{number}"), 0) for number in range(4)]
    planned = changes(deployment_of(revisionHistoryLimit=1), replica_set(deployment_of(), 4), *olds)
    assert len([change for change in planned if isinstance(change, Delete)]) == 3


def test_terminating_deployment_is_not_changed() -> None:
    leaving = deployment_of()
    leaving["metadata"]["deletionTimestamp"] = LONG_AGO
    assert all(isinstance(change, SetStatus) for change in changes(leaving))
