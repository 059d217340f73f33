"""When a server may repair a machine, and when it must leave it to a person."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from core.api.status import ComponentStatus, EtcdStatus, MemberStatus, NodeStatus
from core.cluster.updates.node_update import UPDATING, is_cordoned_by_others
from core.environment.repair import policy
from core.environment.repair.policy import Attempt
from core.model.schema.cluster import Repair
from core.store.deployments import Deployment

DEFAULTS, DAY = Repair(), 86400


def cluster(size: int, away: int, silent: int = 0, voting: int = 3) -> ComponentStatus:
    """Its first machines are `away`; the first `silent` ones do not answer the server either."""
    nodes = (NodeStatus(f"kube-{n}", "worker", n >= away, "", answers=n >= max(away, silent)) for n in range(size))
    members = (MemberStatus(f"kube-{n}", learner=False, healthy=n < voting) for n in range(3))
    return ComponentStatus("alpha", "KubernetesCluster", nodes=tuple(nodes), etcd=EtcdStatus(members=tuple(members)))


@pytest.mark.parametrize(
    ("status", "objection"),
    [
        (cluster(2, 1), ""),
        (cluster(10, 4, voting=2), ""),
        (cluster(4, 2), "too many machines are away"),
        (cluster(10, 5), "too many machines are away"),
        (cluster(10, 1, silent=10), "too many machines are away"),
        (cluster(10, 1, voting=1), "etcd has no quorum"),
        (replace(cluster(10, 1), seen=0.0), "the cluster's API does not answer"),
    ],
)
def test_the_state_of_the_cluster(status: ComponentStatus, objection: str) -> None:
    assert policy.objection(DEFAULTS, status, "kube-0", ["kube-0"]).partition(",")[0] == objection


def test_the_ceiling_counts_a_day_of_repairs_that_began() -> None:
    attempts = [Attempt("a", 1, "succeeded"), Attempt("b", 2, "failed"), Attempt("c", 3, "refused")]
    assert not policy.ceiling(DEFAULTS, attempts, 4)
    attempts.append(Attempt("c", 4, "succeeded"))
    assert "3 repairs" in policy.ceiling(DEFAULTS, attempts, DAY)
    assert not policy.ceiling(DEFAULTS, attempts, DAY + 1)


def test_a_pause_follows_each_repair() -> None:
    assert [policy.is_pausing(DEFAULTS, [Attempt("a", 0, "succeeded")], now) for now in (599, 600)] == [True, False]


def test_a_failed_repair_is_not_repeated_until_the_machine_was_back_or_a_day_is_over() -> None:
    failed = [Attempt("a", 100, "failed")]
    assert policy.has_failed("a", failed, 0, 200)
    assert not policy.has_failed("b", failed, 0, 200)
    assert not policy.has_failed("a", failed, 150, 200)
    assert not policy.has_failed("a", failed, 0, 100 + DAY)


@pytest.mark.parametrize(
    ("unschedulable", "mark", "by_others"),
    [
        (False, None, False),
        (True, None, True),
        (True, "{}", False),
        (True, '{"cordoned": false}', True),
    ],
)
def test_the_cordon_of_our_own_update_is_not_a_persons(unschedulable: bool, mark: str | None, by_others: bool) -> None:
    live = {"metadata": {"annotations": {UPDATING: mark} if mark else {}}, "spec": {"unschedulable": unschedulable}}
    assert is_cordoned_by_others(live) == by_others


@pytest.mark.parametrize(
    ("history", "failed"),
    [
        ("deploy:failed deploy:succeeded", None),
        ("deploy:succeeded deploy:failed", 2),
        ("deploy:succeeded deploy:interrupted", 2),
        ("deploy:succeeded deploy:failed reboot:succeeded recreate-pod:succeeded", 2),
        ("deploy:succeeded deploy:failed scale-pod-up:succeeded", 2),
        ("deploy:succeeded deploy:failed restore:succeeded", None),
        ("deploy:succeeded scale-workers-up:failed", 2),
        ("deploy:succeeded scale-workers-up:failed scale-workers-down:succeeded", None),
        ("deploy:succeeded replace-node:failed reboot:failed", None),
    ],
)
def test_a_document_is_unproven_after_a_failed_deployment(history: str, failed: int | None) -> None:
    entries: list[Any] = [entry.split(":") for entry in history.split()]
    runs = [Deployment(n, "lab", n, action, "", state, 0, 0, "") for n, (action, state) in enumerate(entries, 1)]
    run = policy.failed_deployment(runs[::-1])
    assert (run and run.number) == failed
