"""Changes by others to an environment's objects are corrected, and objects of others are never touched."""

from __future__ import annotations

import asyncio

import pytest

from core.model.phases import Phase
from core.providers.base import OpenPort
from core.support.errors import Refusal
from tests.openstack.documents import environment
from tests.openstack.project import Lines, Project
from tests.openstack.quotas import network_quota

pytestmark = pytest.mark.long

WEB = OpenPort(80, "TCP", True)


def delete_server(shared: Project, machine: str) -> None:
    """Delete a machine's server, like a user of the dashboard, and wait until it is gone."""
    server = shared.server(machine)
    shared.user.compute.delete_server(server.id)
    shared.user.compute.wait_for_delete(server, wait=60)


def test_a_server_that_was_deleted_comes_back_with_its_addresses(shared: Project) -> None:
    shared.deployed(environment())
    before = {record.name: (record.address, record.floating) for record in shared.store.machines.list("lab")}
    delete_server(shared, "gateway-1")
    (step,) = shared.plan()
    assert (step.step.id, step.changes[0].action) == ("alpha/gateway-1/create", "create")
    outcome = shared.deployed()
    assert "creating server lab-gateway-1-g1-" in outcome.text
    after = {record.name: (record.address, record.floating) for record in shared.store.machines.list("lab")}
    assert after == before
    assert shared.plan() == []


def test_a_deleted_server_is_recreated_despite_an_exhausted_address_quota(shared: Project) -> None:
    shared.deployed(environment())
    delete_server(shared, "gateway-1")
    with network_quota(shared, floatingip=2):
        shared.deployed()
    assert shared.plan() == []


def test_a_server_that_was_stopped_is_started(shared: Project) -> None:
    shared.deployed(environment())
    server = shared.server("kube-2")
    shared.user.compute.stop_server(server)
    shared.user.compute.wait_for_server(server, status="SHUTOFF", wait=60)
    outcome = shared.deployed()
    assert "is SHUTOFF: it is started" in outcome.text
    assert shared.server("kube-2").status == "ACTIVE"


def test_a_repair_reboots_a_running_server_and_starts_a_stopped_one(shared: Project) -> None:
    shared.deployed(environment())
    server, compute = shared.server("kube-2"), shared.user.compute
    shared.with_cloud(lambda cloud: cloud.restart("kube-2", Lines()))
    compute.wait_for_server(compute.get_server(server.id), wait=60)
    compute.stop_server(server)
    compute.wait_for_server(server, status="SHUTOFF", wait=60)
    shared.with_cloud(lambda cloud: cloud.restart("kube-2", Lines()))
    compute.wait_for_server(compute.get_server(server.id), wait=60)
    assert [action.action for action in compute.server_actions(server)][:3] == ["start", "stop", "reboot"]


def test_a_server_in_error_that_has_run_before_is_rebooted(shared: Project) -> None:
    shared.deployed(environment())
    server = shared.server("kube-2")
    shared.admin.compute.reset_server_state(server.id, "error")
    outcome = shared.deployed()
    assert "is ERROR: it is rebooted, as it has run before" in outcome.text
    assert shared.server("kube-2").id == server.id
    assert shared.plan() == []


def test_a_deleted_port_is_recreated_with_its_address(shared: Project) -> None:
    shared.deployed(environment())
    address = shared.port("kube-2").fixed_ips[0]["ip_address"]
    # Only an administrator may do that.
    shared.admin.network.delete_port(shared.port("kube-2").id)
    assert [step.step.id for step in shared.plan()] == ["alpha/kube-2/create"]
    outcome = shared.deployed()
    assert "has lost its port: attaching lab-port-kube-2-" in outcome.text
    assert shared.port("kube-2").fixed_ips[0]["ip_address"] == address
    assert shared.plan() == []


def test_an_edited_security_group_is_corrected_as_planned(shared: Project) -> None:
    shared.deployed(None, WEB)
    group = shared.group("worker")
    network = shared.user.network
    network.create_security_group_rule(
        security_group_id=group.id, direction="ingress", ethertype="IPv4", protocol="tcp", port_range_min=3306,
        port_range_max=3306, remote_ip_prefix="0.0.0.0/0",
    )  # fmt: skip
    ssh = next(rule for rule in group.security_group_rules if rule["remote_ip_prefix"] == "203.0.113.0/24")
    network.delete_security_group_rule(ssh["id"])

    (step,) = shared.plan(WEB)
    assert {f"{change.action} {change.subject} ({change.before}{change.after})" for change in step.changes} == {
        f"create rule tcp 22 from 203.0.113.0/24 of security group {group.name} (gondolier: SSH)",
        f"delete rule tcp 3306 from 0.0.0.0/0 of security group {group.name} (added by hand)",
    }
    outcome = shared.deployed(None, WEB)
    assert f"warning security group {group.name} no longer allows tcp 3306 from 0.0.0.0/0" in outcome.text
    assert not any("3306" in rule for rule in shared.rules("worker"))
    assert shared.plan(WEB) == []


def test_a_port_whose_groups_were_taken_away_gets_them_back(shared: Project) -> None:
    shared.deployed(environment())
    port = shared.port("kube-2")
    shared.user.network.update_port(port.id, security_groups=[])
    assert [change.subject for step in shared.plan() for change in step.changes] == ["security groups of kube-2"]
    shared.deployed()
    assert sorted(shared.port("kube-2").security_group_ids) == sorted(port.security_group_ids)


def test_somebody_elses_floating_address_is_neither_used_nor_removed(shared: Project) -> None:
    shared.deployed(environment())
    outside = shared.user.network.find_network("public")
    worker = shared.port("kube-2")
    foreign = shared.user.network.create_ip(floating_network_id=outside.id, port_id=worker.id)
    try:
        assert shared.plan() == []
        wanting = environment(cluster={"workers": {"count": 1, "max": 6, "floating_ip": True}})
        outcome = shared.deploy(wanting)
        assert outcome.state == "failed"
        assert (
            f"kube-2: its port has floating address {foreign.floating_ip_address}, "
            "which does not belong to this environment – detach it from the port, or set floating_ip to false"
        ) in outcome.text
        shared.environment = environment()
        shared.destroyed()
        assert shared.user.network.get_ip(foreign.id).port_id is None
    finally:
        shared.user.network.delete_ip(foreign.id)


def test_nothing_of_anybody_else_is_touched(shared: Project) -> None:
    """Objects that look like ours, in the same project and in our own network, are not changed."""
    shared.deployed(environment())
    network, compute = shared.user.network, shared.user.compute
    own_network = next(candidate for candidate in network.networks() if candidate.name.startswith("lab-net-"))
    group = network.create_security_group(name=shared.group("worker").name, description="mine")
    port = network.create_port(name="lab-port-kube-9-000000", network_id=own_network.id)
    image, flavor = shared.user.image.find_image("debian-12"), compute.find_flavor("m1.small")
    server = compute.create_server(
        name="lab-kube-9-g1-000000", image_id=image.id, flavor_id=flavor.id, networks=[{"port": port.id}],
        metadata={"gondolier-machine": "kube-9"},
    )  # fmt: skip
    compute.wait_for_server(server, wait=90)
    try:
        assert shared.plan() == []
        outcome = removal(shared)
        assert "is still in use" in outcome
        assert compute.get_server(server.id).status == "ACTIVE"
        assert network.get_port(port.id).device_id == server.id
        assert network.get_security_group(group.id).description == "mine"
    finally:
        compute.delete_server(server.id)
        compute.wait_for_delete(server, wait=60)
        network.delete_port(port.id)
        network.delete_security_group(group.id)


def test_a_foreign_network_stays_attached_to_our_router(shared: Project) -> None:
    shared.deployed(environment())
    network = shared.user.network
    router = next(router for router in network.routers() if router.name.startswith("lab-router-"))
    foreign = network.create_network(name="theirs")
    subnet = network.create_subnet(network_id=foreign.id, ip_version=4, cidr="10.74.0.0/24")
    network.add_interface_to_router(router, subnet=subnet.id)
    try:
        assert shared.plan() == []
        assert f"router {router.name} is still in use by network {foreign.id}" in removal(shared)
        assert len(list(network.ports(device_id=router.id, network_id=foreign.id))) == 1
    finally:
        network.remove_interface_from_router(router, subnet=subnet.id)
        network.delete_subnet(subnet.id)
        network.delete_network(foreign.id)


def removal(shared: Project) -> str:
    """The error of removing the environment while somebody else has a port in its network."""

    async def removed() -> str:
        from core.environment.context import EnvironmentContext

        context = EnvironmentContext(shared.store, shared.environment)
        try:
            for name in await context.cloud.machines():
                await context.cloud.delete(name, Lines())
            await context.cloud.remove_all(Lines())
        except Exception as error:
            return str(error)
        finally:
            await context.close()
        return "removed"

    return asyncio.run(removed())


def test_two_servers_that_claim_one_machine_stop_everything(shared: Project) -> None:
    shared.deployed(environment())
    first = shared.server("kube-2")
    compute = shared.user.compute
    inside = shared.user.network.find_network("private")
    twin = compute.create_server(
        name=first.name, image_id=first.image["id"], flavor_id=compute.find_flavor("m1.small").id,
        networks=[{"uuid": inside.id}], metadata=first.metadata, tags=first.tags,
    )  # fmt: skip
    compute.wait_for_server(twin, wait=90)
    try:
        with pytest.raises(Refusal, match=r"2 servers are marked as kube-2: .* – take the metadata `gondolier-id` off"):
            shared.plan()
    finally:
        compute.delete_server(twin.id)
        compute.wait_for_delete(twin, wait=60)
    assert shared.plan() == []


def test_environments_of_the_same_name_in_two_homes_are_separate(shared: Project, tmp_path_factory: object) -> None:
    from core.store.store import Store

    assert isinstance(tmp_path_factory, pytest.TempPathFactory)
    shared.deployed()
    with Store(tmp_path_factory.mktemp("other")) as store:
        other = Project(shared.bed, store, environment(subnet="10.75.0.0/24"))
        assert any(step.step.phase is Phase.CREATE for step in other.plan()), "it sees none of the first one's machines"
        other.clean()
    assert len(list(shared.user.compute.servers())) == 3
    assert shared.plan() == []
