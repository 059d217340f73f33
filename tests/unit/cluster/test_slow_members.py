"""A plan does not take a slow etcd member for one that is down."""

from __future__ import annotations

import json

import pytest

from core.cluster.context import ETCD_ROSTER
from core.cluster.etcd.voters import _membership_changes
from core.cluster.health.conditions import recheck_conditions
from core.engine.step import Change
from core.store.store import Store
from tests.unit.cluster.conftest import MakeContext, control_plane, worker
from tests.unit.cluster.scripted_machines import Machines, connect

NODES = [control_plane(), worker(2), worker(3)]
URLS = [f"https://{node.address}:2379" for node in NODES]
MEMBERS = [
    {"ID": number, "name": node.name, "peerURLs": [f"https://{node.address}:2380"], "clientURLs": [url]}
    for number, (node, url) in enumerate(zip(NODES, URLS, strict=True), 1)
]
THIRD_MISSES_THE_FIRST_CHECK = {
    "member list": json.dumps({"members": MEMBERS}),
    "alarm list": "{}",
    "endpoint health": json.dumps([{"endpoint": url, "health": True} for url in URLS[:2]]),
}
DOWN = ["not healthy: kube-3; 2 of 3 voters healthy, 2 needed"]


@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        pytest.param({"is-active": "active", "=30s endpoint health": ""}, [], id="slow"),
        pytest.param({"is-active": "active"}, DOWN, id="cut off"),
        pytest.param({"endpoint health": ""}, DOWN, id="stopped, and not asked"),
    ],
)
async def test_a_running_member_is_asked_again(
    make_context: MakeContext, store: Store, answers: dict[str, str], expected: list[str]
) -> None:
    store.values.set("lab", "alpha", ETCD_ROSTER, [node.name for node in NODES])
    context = connect(make_context(NODES), Machines(kube_1=THIRD_MISSES_THE_FIRST_CHECK, kube_3=answers))
    assert [change.after for change in await recheck_conditions(context, [Change("wait", "EtcdHealthy")])] == expected


@pytest.mark.parametrize(("answers", "expected"), [({"=30s endpoint health": ""}, []), ({}, ["is not healthy"])])
async def test_the_step_of_a_member_asks_again_too(
    make_context: MakeContext, answers: dict[str, str], expected: list[str]
) -> None:
    machine = {"is-active": "active", "member list": json.dumps({"members": MEMBERS}), **answers}
    context = connect(make_context(NODES), Machines(kube_3=machine))
    changes = await _membership_changes(context, await context.connect(NODES[2]), NODES[2])
    assert [change.after for change in changes] == expected
