"""etcd is bootstrapped only once, even after interruptions."""

from __future__ import annotations

import json
from typing import Any

import pytest

from core.cluster.context import ETCD_ROSTER, ETCD_STARTED
from core.cluster.daemons.etcd import list_members
from core.cluster.etcd import voters
from core.cluster.etcd.access_control import access_control_step
from core.cluster.nodes.removal import emptying_steps
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, all_voters_started
from core.store.store import Store
from core.support.errors import Refusal, Transient
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet, worker
from tests.unit.cluster.scripted_machines import Machine, Machines, connect


def listing(*nodes: Node) -> str:
    members = [
        {"ID": number, "name": node.name, "peerURLs": [f"https://{node.address}:2380"], "clientURLs": []}
        for number, node in enumerate(nodes, 1)
    ]
    return json.dumps({"members": members})


async def test_etcd_counts_as_started_before_it_stores_data(make_context: MakeContext, store: Store) -> None:
    answers = {"member list": "", "user list": "{}", "role list": "{}", "auth status": "{}"}
    context = connect(make_context([control_plane()]), Machines(kube_1=answers))
    with pytest.raises(Transient):
        # The first changing command fails, as if the run were killed there.
        await access_control_step(context, "/calico/").apply([], quiet)
    assert store.values.get("lab", "alpha", ETCD_STARTED) is True


def test_an_unstarted_learner_does_not_count_against_the_bootstrap() -> None:
    voter, learner = Member("1", "kube-1", "p1"), Member("2", "", "p2", learner=True)
    assert all_voters_started([voter, learner])
    assert not all_voters_started([voter, Member("2", "", "p2")])
    assert not all_voters_started([])


async def test_a_lost_control_plane_uses_a_voter_that_answers(make_context: MakeContext, store: Store) -> None:
    nodes = [control_plane(), worker(2), worker(3)]
    machines = Machines(kube_3={"member list": listing(*nodes)})
    store.values.set("lab", "alpha", ETCD_ROSTER, ["kube-1", "kube-2", "gone-since"])
    context = connect(make_context(nodes), machines)
    voter = await context.voter(exclude="kube-1")
    assert voter.name == "kube-3"


async def test_any_running_voter_can_answer(make_context: MakeContext, store: Store) -> None:
    """The original voters were replaced, and the first of the new ones does not answer."""
    nodes = [control_plane(), worker(4), worker(5)]
    store.values.set("lab", "alpha", ETCD_ROSTER, ["kube-1", "kube-2", "kube-3"])
    context = connect(make_context(nodes), Machines(kube_5={"member list": listing(*nodes)}))
    assert {member.name for member in await context.ask_voter(list_members)} == {"kube-1", "kube-4", "kube-5"}


async def test_an_interrupted_bootstrap_cannot_continue_with_other_nodes(
    make_context: MakeContext, store: Store
) -> None:
    store.values.set("lab", "alpha", ETCD_ROSTER, ["kube-1"])
    context = connect(make_context([control_plane(), worker(2), worker(3)]), Machines(kube_1={"test -d": ""}))
    with pytest.raises(Refusal, match="interrupted"):
        await voters._store_roster(context, ["kube-1", "kube-2", "kube-3"])
    assert store.values.get("lab", "alpha", ETCD_ROSTER) == ["kube-1"]


async def test_a_bootstrap_without_data_can_change_its_nodes(make_context: MakeContext, store: Store) -> None:
    store.values.set("lab", "alpha", ETCD_ROSTER, ["kube-1"])
    context = connect(make_context([control_plane(), worker(2), worker(3)]), Machines())
    await voters._store_roster(context, ["kube-1", "kube-2", "kube-3"])
    assert store.values.get("lab", "alpha", ETCD_ROSTER) == ["kube-1", "kube-2", "kube-3"]


async def test_stray_learners_are_identified_by_their_peer_url(make_context: MakeContext) -> None:
    context = make_context([control_plane(), worker(2), worker(3)])
    joining = Member("1", "", "https://10.0.0.13:2380", learner=True)
    stray = Member("2", "", "https://10.0.0.99:2380", learner=True)
    assert voters.stray_learners(context, [joining, stray], ["kube-1", "kube-2", "kube-3"]) == [stray]


async def test_a_missing_machine_is_not_drained(make_context: MakeContext) -> None:
    context = make_context([control_plane()], [worker(2)], lost=["kube-2"])
    assert await emptying_steps(context, worker(2), [])[0].probe() == []


@pytest.mark.parametrize(("urls", "level"), [([], "info"), (["https://10.0.0.12:2379"], "warning")])
async def test_only_a_member_that_has_run_can_have_lost_its_data(
    make_context: MakeContext, urls: list[str], level: str
) -> None:
    nodes, levels = [control_plane(), worker(2)], []
    members = json.loads(listing(*nodes))
    members["members"][1]["clientURLs"] = urls
    voter: Any = Machine("kube-1", {"member list": json.dumps(members)})
    empty: Any = Machine("kube-2", {})
    with pytest.raises(Transient, match="member remove"):
        await voters._ensure_member(
            make_context(nodes), voter, empty, nodes[1], lambda text, level="info": levels.append(level)
        )
    assert levels == [level]
