"""A control plane that stands in for workers and gateways: its labels, its taint, and what it keeps from pods."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.cluster.daemons.reserved_resources import priority_state, reserved_resources
from core.cluster.spec.blueprint import Quirks
from core.cluster.spec.node_labels import ROLE_LABEL, ROLE_TAINTS, has_extra_role, label_changes
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.role import EXTRA_ROLES
from tests.unit.cluster.spec.nodes import CONTROL, live, merged

EVERYTHING = replace(CONTROL, extra_roles=EXTRA_ROLES)


def test_labels_and_the_taint_come_and_go_with_the_roles() -> None:
    workers = {"labels": {"disk": "ssd"}, "taints": ["slow:NoSchedule"]}
    cluster = KubernetesCluster.model_validate({"name": "alpha", "version": "1.36", "workers": workers})
    first = live(CONTROL, {}, dict(ROLE_TAINTS["control-plane"][0]))

    busy = merged(first, label_changes(cluster, EVERYTHING, first)[1])
    assert busy["metadata"]["labels"] == {"disk": "ssd"} | {ROLE_LABEL + role: "" for role in EVERYTHING.roles}
    assert busy["spec"]["taints"] == []
    assert has_extra_role(busy, "worker")

    last = merged(busy, label_changes(cluster, CONTROL, busy)[1])
    assert (last["metadata"]["labels"], last["spec"]) == (first["metadata"]["labels"], first["spec"])
    assert not has_extra_role(last, "worker")


def test_a_users_label_is_no_role_to_take_away() -> None:
    assert not has_extra_role(live(CONTROL, {f"{ROLE_LABEL}worker": ""}), "worker")


@pytest.mark.parametrize(("memory", "reserved"), [(960, 512), (1920, 1024), (3900, 1024), (7950, 2048), (64000, 4096)])
def test_the_mebibytes_that_pods_cannot_take(memory: int, reserved: int) -> None:
    settings = reserved_resources(EVERYTHING, Quirks(processors=2, memory=memory * 2**20))
    assert sum(int(amounts["memory"].removesuffix("Mi")) for amounts in settings.values()) == reserved


def test_the_weights_go_with_the_roles() -> None:
    assert priority_state(CONTROL).absent == tuple(file.path for file in priority_state(EVERYTHING).files) != ()
