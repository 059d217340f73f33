"""etcdctl's answers, read by the product's own code."""

from __future__ import annotations

import json

import pytest

from core.cluster.daemons import etcd as product
from core.cluster.etcd.access_control import _has_permission, _missing_commands
from core.cluster.networks.flannel import read_leases
from core.machines.ssh.connection import Connection
from core.simulator.etcd.etcdctl.command import run_etcdctl
from core.support.errors import Transient
from tests.simulator.etcd.lab import Machine, World, certificates


@pytest.fixture
def world() -> World:
    world = World()
    world.bootstrapped("a", "b", "c")
    return world


def connection(world: World, name: str = "a") -> Connection:
    return world.machine(name)


async def ctl(world: World, command: str, name: str = "a", endpoints: str = product.LOCAL) -> str:
    return await product.etcdctl(connection(world, name), command, endpoints=endpoints)


async def test_the_product_reads_the_members(world: World) -> None:
    members = await product.list_members(connection(world))
    assert {member.name for member in members} == {"a", "b", "c"}
    assert all(member.healthy and not member.learner for member in members)
    assert [member.leader for member in members].count(True) == 1


async def test_a_voter_that_is_down_is_unhealthy(world: World) -> None:
    world.machine("c").powered = False
    members = await product.list_members(connection(world))
    assert {member.name: member.healthy for member in members} == {"a": True, "b": True, "c": False}


async def test_without_a_quorum_there_is_no_answer(world: World) -> None:
    world.machine("b").powered = world.machine("c").powered = False
    with pytest.raises(Transient, match="context deadline exceeded"):
        await product.list_members(connection(world))
    with pytest.raises(Transient, match="context deadline exceeded"):
        await ctl(world, "put /x y")


async def test_without_etcd_the_command_times_out(world: World) -> None:
    world.machine("d")
    with pytest.raises(Transient, match="context deadline exceeded"):
        await product.list_members(connection(world, "d"))


async def test_a_learner_joins_and_is_promoted_at_the_leader_only(world: World) -> None:
    await _with_access_control(world)
    (etcd_cluster,) = world.etcd_clusters.values()
    await ctl(world, f"member add d --learner --peer-urls={world.peer('d')}")
    members = await product.list_members(connection(world))
    learner = product.find_member(members, world.peer("d"))
    assert learner and learner.learner and not learner.name
    world.start(etcd_cluster, etcd_cluster.members[int(learner.id, 16)], "d")
    with pytest.raises(Transient, match="rpc not supported for learner"):
        await product.list_members(connection(world, "d"))
    with pytest.raises(Transient, match="in sync with leader"):
        await ctl(world, f"member promote {learner.id}", endpoints=product.leader_endpoint(members))
    world.clock.now += 1
    follower = next(m.peer for m in members if not m.leader and not m.learner).replace(":2380", ":2379")
    with pytest.raises(Transient, match="deadline"):
        await ctl(world, f"member promote {learner.id}", endpoints=follower)
    await ctl(world, f"member promote {learner.id}", endpoints=product.leader_endpoint(members))
    assert len([m for m in await product.list_members(connection(world)) if not m.learner]) == 4


async def test_only_the_leader_can_transfer_leadership(world: World) -> None:
    members = await product.list_members(connection(world))
    leader = next(member for member in members if member.leader)
    successor = next(member for member in members if not member.leader)
    with pytest.raises(Transient, match="no leader endpoint given at"):
        await ctl(world, f"move-leader {leader.id}", successor.name)
    await ctl(world, f"move-leader {successor.id}", leader.name)
    assert next(m.name for m in await product.list_members(connection(world)) if m.leader) == successor.name


async def test_a_removed_member_is_unknown(world: World) -> None:
    members = await product.list_members(connection(world))
    await ctl(world, f"member remove {members[2].id}", members[0].name)
    with pytest.raises(Transient, match="member not found"):
        await ctl(world, f"member remove {members[2].id}", members[0].name)


async def test_keys_are_read_as_the_product_reads_them(world: World) -> None:
    await ctl(world, """put /coreos.com/network/subnets/10.1.2.0-24 '{"PublicIP":"10.0.0.7","Type":"vxlan"}'""")
    listed = await ctl(world, "get --prefix /coreos.com/network/subnets/ -w fields")
    assert read_leases(listed)["/coreos.com/network/subnets/10.1.2.0-24"] == "10.0.0.7"
    await ctl(world, "del '/coreos.com/network/subnets/10.1.2.0-24'")
    assert await ctl(world, "get --prefix /coreos.com/network/subnets/ --keys-only") == ""
    await ctl(world, "put /a one")
    assert (await ctl(world, "get --print-value-only /a")).strip() == "one"
    assert (await ctl(world, "get --keys-only /a")).split() == ["/a"]


async def _with_access_control(world: World) -> None:
    for command in await _missing_commands(connection(world), "/calico/"):
        await ctl(world, command)


async def test_access_control_is_set_up_once(world: World) -> None:
    await _with_access_control(world)
    assert await _missing_commands(connection(world), "/calico/") == []
    assert await _has_permission(connection(world), "/calico/")


async def test_the_networks_certificate_can_access_only_its_own_keys(world: World) -> None:
    await _with_access_control(world)
    folder = "/etc/kubernetes/network"
    trust = [f"--cacert={folder}/etcd-ca.crt", f"--cert={folder}/etcd-client.crt"]
    network = [*trust, "--endpoints=https://127.0.0.1:2379", "--prefix", "get", "--keys-only"]
    machine = world.machine("a")
    assert run_etcdctl(world, machine, [*network, "/calico/"]).status == 0
    for beyond in ("/registry/", "/cali", "/"):
        assert "permission denied" in run_etcdctl(world, machine, [*network, beyond]).stderr
    assert "permission denied" in run_etcdctl(world, machine, [*network[:-3], "user", "list"]).stderr


async def test_an_unknown_certificate_is_rejected(world: World) -> None:
    machine = world.machine("a")
    machine.files["/etc/etcd/pki/operator.crt"] = certificates()["strangerroot.crt"]
    with pytest.raises(Transient, match="deadline"):
        await ctl(world, "member list")


async def test_etcdctl_fails_without_its_key(world: World) -> None:
    del world.machine("a").files["/etc/etcd/pki/operator.key"]
    with pytest.raises(Transient, match=r"open /etc/etcd/pki/operator\.key: no such file or directory"):
        await ctl(world, "member list")


def test_unsimulated_commands_are_reported(world: World) -> None:
    answer = run_etcdctl(world, world.machine("a"), ["lease", "list"])
    assert answer.status == 127
    assert "unknown command: etcdctl lease list" in answer.stderr


def test_health_output_in_json_is_followed_by_errors(world: World) -> None:
    world.machine("c").powered = False
    machine: Machine = world.machine("a")
    urls = f"https://127.0.0.1:2379,https://{world.machine('c').address}:2379"
    flags = ["--cacert=/etc/etcd/pki/ca.crt", "--cert=/etc/etcd/pki/operator.crt", f"--endpoints={urls}"]
    answer = run_etcdctl(world, machine, [*flags, "endpoint", "health", "-w", "json"])
    assert [entry["health"] for entry in json.loads(answer.stdout)] == [True, False]
    assert (answer.status, answer.stderr) == (1, "Error: unhealthy cluster\n")
