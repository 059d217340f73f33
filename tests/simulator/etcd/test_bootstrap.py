"""The cluster of an etcd process, determined by its data and its settings."""

from __future__ import annotations

import pytest

from core.simulator.etcd.bootstrap import BootstrapFailed, Configuration, EtcdClusters, Identity, find_member
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member
from tests.simulator.etcd.lab import World


def configuration_of(world: World, name: str, roster: str = "abc", *, existing: bool = False) -> Configuration:
    return Configuration.read(
        {
            "ETCD_NAME": name,
            "ETCD_DATA_DIR": "/var/lib/etcd/data",
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": world.peer(name),
            "ETCD_ADVERTISE_CLIENT_URLS": "https://x:2379",
            "ETCD_INITIAL_CLUSTER": ",".join(f"{peer_name}={world.peer(peer_name)}" for peer_name in roster),
            "ETCD_INITIAL_CLUSTER_STATE": "existing" if existing else "new",
            "ETCD_INITIAL_CLUSTER_TOKEN": "lab-alpha",
        }
    )


def find(
    world: World, configuration: Configuration, data: Identity | None = None, *, kept: bool = False
) -> tuple[EtcdCluster, Member | None]:
    clusters: EtcdClusters = world.etcd_clusters
    return find_member(configuration, data, clusters, lambda t, m: EtcdCluster(t, m, clock=world.clock), lambda _: kept)


def test_members_with_the_same_roster_form_one_cluster() -> None:
    world = World()
    joined = [find(world, configuration_of(world, name), kept=index > 0) for index, name in enumerate("abc")]
    assert len({id(etcd_cluster) for etcd_cluster, _ in joined}) == 1
    assert len({member.id for _, member in joined if member}) == 3


def test_members_with_another_roster_form_another_cluster() -> None:
    world = World()
    first, _ = find(world, configuration_of(world, "a"))
    second, _ = find(world, configuration_of(world, "a", "abd"))
    assert first.id != second.id


def test_existing_data_takes_precedence_over_the_roster() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    member = next(iter(etcd_cluster.members.values()))
    data = Identity.read(Identity(etcd_cluster.id, member.id).write())
    assert find(world, configuration_of(world, "a", "xyza"), data) == (etcd_cluster, member)


def test_a_removed_members_data_is_rejected() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    a, _, c = etcd_cluster.members.values()
    etcd_cluster.remove(a, c.id)
    assert find(world, configuration_of(world, "c"), Identity(etcd_cluster.id, c.id)) == (etcd_cluster, None)


def test_data_of_a_former_cluster_is_refused() -> None:
    world = World()
    world.bootstrapped("a")
    with pytest.raises(BootstrapFailed, match="cluster ID mismatch"):
        find(world, configuration_of(world, "a"), Identity(1, 2))


def test_a_member_without_data_cannot_bootstrap_while_others_run() -> None:
    world = World()
    world.bootstrapped("a", "b", "c")
    with pytest.raises(BootstrapFailed, match="has already been bootstrapped"):
        find(world, configuration_of(world, "a"), kept=True)


def test_a_completely_lost_cluster_can_be_bootstrapped_again() -> None:
    world = World()
    gone = world.bootstrapped("a")
    for member in gone.members.values():
        gone.stop_process(member)
    fresh, _ = find(world, configuration_of(world, "a", "a"))
    assert fresh is not gone
    assert fresh.id == gone.id


def test_a_joining_member_needs_the_exact_member_list() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    contacted = next(iter(etcd_cluster.members.values()))
    with pytest.raises(BootstrapFailed, match="member count is unequal"):
        find(world, configuration_of(world, "d", "abcd", existing=True))
    learner = etcd_cluster.add(contacted, [world.peer("d")], learner=True)
    with pytest.raises(BootstrapFailed, match="no match found for existing member"):
        find(world, configuration_of(world, "e", "abce", existing=True))
    assert find(world, configuration_of(world, "d", "abcd", existing=True)) == (etcd_cluster, learner)


def test_a_joining_member_must_reach_another_one() -> None:
    world = World()
    for name in "abc":
        world.machine(name)
    with pytest.raises(BootstrapFailed, match="could not retrieve cluster information"):
        find(world, configuration_of(world, "d", "abcd", existing=True))


def test_a_members_own_name_must_be_in_the_roster() -> None:
    world = World()
    with pytest.raises(BootstrapFailed, match="couldn't find local name 'd'"):
        find(world, configuration_of(world, "d"))
