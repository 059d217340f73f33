"""The lifecycle of an environment on the real services: created, scaled up and down, changed, and destroyed.

Tests with a separate environment come first, as its machines would collide with those of the shared one.
"""

from __future__ import annotations

from core.model.phases import Phase
from core.model.schema.role import EXTRA_ROLES
from core.providers.base import OpenPort
from tests.openstack.documents import environment
from tests.openstack.project import Lines, Project

WEB, DNS = OpenPort(80, "TCP", True), OpenPort(5353, "UDP", False)


def test_a_cluster_is_created_scaled_and_destroyed(project: Project) -> None:
    outcome = project.deployed(environment(2, 1), WEB)
    names = {server.metadata["gondolier-machine"] for server in project.user.compute.servers()}
    assert names == {"kube-1", "kube-2", "kube-3", "gateway-1"}
    assert "info machine kube-1 is running at 10.76.0." in outcome.text
    assert project.plan(WEB) == []

    project.deployed(environment(3, 2), WEB)
    assert len(list(project.user.compute.servers())) == 6
    addresses = {record.name: record.address for record in project.store.machines.list("lab")}

    project.deployed(environment(1, 1), WEB)
    names = {server.metadata["gondolier-machine"] for server in project.user.compute.servers()}
    assert names == {"kube-1", "kube-2", "gateway-1"}
    remaining = {record.name: record.address for record in project.store.machines.list("lab")}
    assert remaining == {name: addresses[name] for name in names}
    assert project.plan(WEB) == []
    project.destroyed()


def test_a_control_plane_is_in_the_groups_of_its_roles_until_it_has_handed_them_over(project: Project) -> None:
    project.deployed(environment(0, 0), WEB)
    own, extra = ({project.group(role).id for role in roles} for roles in (("control-plane", "members"), EXTRA_ROLES))
    assert set(project.port("kube-1").security_group_ids) == own | extra
    assert "tcp 80-80 0.0.0.0/0" in project.rules("gateway")
    assert project.plan(WEB) == []

    project.deployed(environment(1, 1), WEB)
    specs = [project.spec("kube-1")]
    assert set(project.port("kube-1").security_group_ids) == own | extra
    assert project.with_cloud(lambda cloud: cloud.former_role_changes(specs))
    project.with_cloud(lambda cloud: cloud.close_former_roles(specs, Lines()))
    assert set(project.port("kube-1").security_group_ids) == own
    assert project.with_cloud(lambda cloud: cloud.former_role_changes(specs)) == []

    project.deployed(environment(0, 0), WEB)
    assert set(project.port("kube-1").security_group_ids) == own | extra
    project.destroyed()


def test_the_gateways_share_an_address_at_every_size(project: Project) -> None:
    shared, public = "10.76.0.250", set[str]()
    for count, gateway in ((0, "kube-1"), (1, "gateway-1")):
        project.deployed(environment(0, cluster={"gateways": {"count": count, "address": shared}}))
        assert [pair["ip_address"] for pair in project.port(gateway).allowed_address_pairs] == [shared]
        assert "112 None-None a group" in project.rules("gateway")
        assert project.plan() == []
        public |= {row.floating_ip_address for row in project.user.network.ips(fixed_ip_address=shared)}
    assert len(public) == 1

    project.deployed(environment(0, 1))
    assert project.port("kube-1").allowed_address_pairs == project.port("gateway-1").allowed_address_pairs == []
    assert not public & {row.floating_ip_address for row in project.user.network.ips()}
    project.destroyed()


def test_an_existing_network_is_used_and_left_as_it_is(project: Project) -> None:
    before = [candidate.to_dict() for candidate in project.user.network.networks(name="private")]
    project.deployed(environment(network="private"))
    assert {candidate.name for candidate in project.user.network.networks(is_router_external=False)} == {"private"}
    assert project.port("kube-1").network_id == before[0]["id"]
    assert project.plan() == []
    project.destroyed()
    assert [candidate.to_dict() for candidate in project.user.network.networks(name="private")] == before


def test_an_existing_router_is_used_instead_of_a_new_one(project: Project) -> None:
    project.deployed(environment(router="router1"))
    assert [router.name for router in project.user.network.routers()] == ["router1"]
    assert project.plan() == []
    project.destroyed()


def test_objects_are_tagged_and_servers_have_their_metadata(shared: Project) -> None:
    shared.deployed(environment())
    identity = shared.store.environments.require("lab").id.replace("-", "")[:12]
    tag = f"gondolier-id={identity}"
    network = shared.user.network
    resources = [
        resource
        for kind in ("networks", "subnets", "routers", "security_groups", "ips")
        for resource in getattr(network, kind)()
    ]
    marked = [
        resource
        for resource in resources
        if (resource.name or "").startswith("lab-") or "floating_ip_address" in resource
    ]
    owned = [resource for resource in marked if "gondolier" in (resource.description or "")]
    assert len(owned) >= 8
    assert all({"gondolier", tag} <= set(resource.tags) for resource in owned)
    server = shared.server("kube-1")
    assert tag in server.tags
    assert server.metadata["gondolier-role"] == "control-plane"
    assert server.has_config_drive
    assert shared.port("kube-1").fixed_ips[0]["ip_address"] == shared.store.machines.list("lab")[0].address


def test_machines_of_all_roles_share_one_server_group(shared: Project) -> None:
    shared.deployed(environment())
    (group,) = shared.user.compute.server_groups()
    assert set(group.member_ids) == {server.id for server in shared.user.compute.servers()}


def test_floating_addresses_follow_the_document(shared: Project) -> None:
    shared.deployed(environment())
    floating = {record.name for record in shared.store.machines.list("lab") if record.floating}
    assert floating == {"kube-1", "gateway-1"}
    changed = environment(cluster={"control_plane": {"floating_ip": False}})
    shared.environment = changed
    assert [step.step.phase for step in shared.plan()] == [Phase.CLOUD_NETWORK]

    shared.deployed(changed)
    floating = {record.name for record in shared.store.machines.list("lab") if record.floating}
    assert floating == {"gateway-1"}
    assert shared.plan() == []


def test_rules_follow_what_is_published(shared: Project) -> None:
    shared.deployed(environment(), WEB)
    assert "tcp 80-80 0.0.0.0/0" in shared.rules("gateway")
    assert not any("80-80" in rule for rule in shared.rules("worker") | shared.rules("control-plane"))

    shared.deployed(None, WEB, DNS)
    assert "udp 5353-5353 10.76.0.0/24" in shared.rules("gateway")

    # The scope of port 80 narrows from public to cloud.
    narrower = OpenPort(80, "TCP", False)
    outcome = shared.deployed(None, narrower)
    assert {rule for rule in shared.rules("gateway") if " 80-80" in rule or "5353" in rule} == {
        "tcp 80-80 10.76.0.0/24"
    }
    assert "no longer allows tcp 80 from 0.0.0.0/0" in outcome.text

    shared.deployed(None)
    assert not any(" 80-80" in rule for rule in shared.rules("gateway"))


def test_nothing_is_open_to_the_world_that_was_not_published(shared: Project) -> None:
    shared.deployed(environment())
    for role in ("control-plane", "worker", "gateway"):
        assert not any("0.0.0.0/0" in rule for rule in shared.rules(role))
    assert "tcp 22-22 203.0.113.0/24" in shared.rules("worker")
    assert "tcp 6443-6443 203.0.113.0/24" in shared.rules("control-plane")
    assert not any("6443" in rule for rule in shared.rules("worker"))


def test_a_cluster_that_leaves_the_document_leaves_nothing(shared: Project) -> None:
    two = environment()
    beta = two.clusters()[0].model_copy(update={"name": "beta", "node_pattern": "beta-#", "gateway_pattern": "gate-#"})
    shared.deployed(two.model_copy(update={"components": (*two.components, beta)}))
    assert any(group.name.startswith("lab-beta-") for group in shared.user.network.security_groups())
    shared.deployed(two)
    assert not any(group.name.startswith("lab-beta-") for group in shared.user.network.security_groups())
    assert not any(".beta." in group.name for group in shared.user.compute.server_groups())
    assert shared.plan() == []
