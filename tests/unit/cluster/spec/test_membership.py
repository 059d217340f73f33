"""Planning of etcd's membership: intended voters, the changes to get there, and which are safe."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from core.cluster.spec.membership import (
    Member,
    MemberChange,
    choose_voters,
    cluster_voters,
    first_unsafe_change,
    plan_member_changes,
    quorum,
    tolerance,
    why_unsafe,
)
from core.model.schema.machine_names import MachineName

NAMES = [f"kube-{number}" for number in range(1, 12)]

sizes = st.integers(1, len(NAMES))
some_names = st.lists(st.sampled_from(NAMES), unique=True, min_size=1)


def test_all_three_nodes_of_the_smallest_cluster_are_voters() -> None:
    assert choose_voters(["kube-1", "kube-2", "gateway-1"], "auto") == ("kube-1", "kube-2", "gateway-1")


def test_an_even_number_of_nodes_has_one_nonvoter() -> None:
    assert choose_voters(["kube-1", "kube-2", "kube-3", "gateway-1"], "auto") == ("kube-1", "kube-2", "kube-3")


def test_several_control_planes_keep_the_votes_to_themselves() -> None:
    controls = [MachineName(f"control-{n}", "control-plane", n) for n in range(1, 4)]
    machines = [*controls, MachineName("kube-2", "worker", 1)]
    assert cluster_voters(machines, "auto") == ("control-1", "control-2", "control-3")
    assert cluster_voters(machines[2:], "auto") == ("control-3",)
    assert cluster_voters(machines, "all") == tuple(machine.name for machine in machines)


@given(sizes)
def test_automatic_voters_are_odd_and_at_most_five(size: int) -> None:
    voters = choose_voters(NAMES[:size], "auto")
    assert len(voters) % 2 == 1
    assert len(voters) <= 5
    assert voters[0] == "kube-1"


@given(sizes)
def test_the_policy_all_makes_every_node_a_voter(size: int) -> None:
    assert choose_voters(NAMES[:size], "all") == tuple(NAMES[:size])


@given(st.integers(1, 20))
def test_a_quorum_survives_exactly_the_tolerated_losses(voters: int) -> None:
    assert voters - tolerance(voters) >= quorum(voters)
    assert voters - tolerance(voters) - 1 < quorum(voters)


@given(some_names, some_names, st.sets(st.sampled_from(NAMES)))
def test_changes_turn_the_current_voters_into_the_desired_ones(
    current: list[str], desired: list[str], lost: set[str]
) -> None:
    voters = list(current)
    for change in plan_member_changes(current, desired, lost):
        assert change.voters_before == len(voters)
        if change.kind == "join":
            assert change.name not in voters
            voters.append(change.name)
        else:
            voters.remove(change.name)
        assert change.voters_after == len(voters)
    assert set(voters) == set(desired)


@given(some_names, some_names)
def test_joins_precede_the_removal_of_healthy_members(current: list[str], desired: list[str]) -> None:
    kinds = [change.kind for change in plan_member_changes(current, desired)]
    assert kinds == sorted(kinds)


def test_a_lost_member_is_removed_before_others_join() -> None:
    changes = [
        (change.kind, change.name) for change in plan_member_changes(["a", "b", "c"], ["a", "b", "d"], lost={"c"})
    ]
    assert changes == [("leave", "c"), ("join", "d")]


def test_a_lost_member_that_is_still_desired_rejoins() -> None:
    changes = [
        (change.kind, change.name) for change in plan_member_changes(["a", "b", "c"], ["a", "b", "c"], lost={"c"})
    ]
    assert changes == [("leave", "c"), ("join", "c")]


def test_a_preview_shows_the_tolerance_before_and_after() -> None:
    assert MemberChange("join", "kube-4", 3, 4).preview() == "voters 3 → 4, tolerates the loss of 1 → 1"


def _members(*healthy: bool) -> list[Member]:
    return [Member(f"{n}", f"m{n}", f"https://10.0.0.{n}:2380", healthy=ok) for n, ok in enumerate(healthy)]


def test_removing_a_healthy_member_while_one_is_down_is_refused() -> None:
    reason = why_unsafe(_members(True, True, False), "leave", "m0")
    assert reason is not None
    assert "need 2" in reason
    assert "m2" in reason


def test_removing_the_unhealthy_member_is_allowed() -> None:
    assert why_unsafe(_members(True, True, False), "leave", "m2") is None


def test_the_last_voter_cannot_be_removed() -> None:
    assert why_unsafe(_members(True), "leave", "m0") == "m0 is etcd's last voter and cannot be removed"


def test_a_member_can_join_a_single_healthy_voter() -> None:
    assert why_unsafe(_members(True), "join", "m9") is None


def test_no_member_can_join_without_a_quorum() -> None:
    assert "only 1 are healthy (down: m1, m2)" in str(why_unsafe(_members(True, False, False), "join", "m9"))


def test_a_sequence_with_an_unsafe_change_is_refused() -> None:
    members = [*_members(True, True, True), Member("9", "m9", "", learner=True)]
    assert first_unsafe_change(members, plan_member_changes(["m0", "m1", "m2"], ["m0"])) is None
    assert first_unsafe_change(members, plan_member_changes(["m0", "m1", "m2"], ["m0", "m1", "m9"])) is None
    down = _members(True, False, True)
    assert "only 1 are healthy (down: m1)" in str(
        first_unsafe_change(down, plan_member_changes(["m0", "m1", "m2"], ["m0", "m1"]))
    )
    assert "need 3 of them" in str(
        first_unsafe_change(down, plan_member_changes(["m0", "m1", "m2"], ["m0", "m1", "m3"]))
    )
    assert first_unsafe_change(down, plan_member_changes(["m0", "m1", "m2"], ["m0", "m2"])) is None, (
        "the unhealthy member leaves"
    )


def test_a_join_needs_a_quorum_without_the_new_member() -> None:
    assert first_unsafe_change(_members(True, True, False, True, True), [MemberChange("join", "m9", 5, 6)]) is None
    two_down = _members(True, True, False, False, True)
    assert "need 4 of them, but only 3" in str(first_unsafe_change(two_down, [MemberChange("join", "m9", 5, 6)]))
    assert "need 3 of them, but only 2" in str(
        first_unsafe_change(_members(True, True, False), [MemberChange("join", "m9", 3, 4)])
    )
    assert first_unsafe_change(two_down, [MemberChange("leave", "m2", 5, 4), MemberChange("join", "m9", 4, 5)]) is None


@given(st.lists(st.booleans(), min_size=1, max_size=9), st.integers(0, 8))
def test_an_allowed_removal_keeps_the_quorum(healthy: list[bool], victim: int) -> None:
    members = _members(*healthy)
    name = members[victim % len(members)].name
    if why_unsafe(members, "leave", name) is None:
        staying = [member for member in members if member.name != name]
        assert sum(member.healthy for member in staying) >= quorum(len(staying))
