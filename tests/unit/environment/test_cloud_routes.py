"""The routes to a cloud's machines, and the options that they are created with."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from core.environment.access.addresses import MachineAccess
from core.machines.ssh.routes import BASTION, Route, route
from core.model.environment import Environment
from core.model.schema.machine_names import MachineName, machines
from core.model.schema.node_groups import Gateways, Pool, Workers
from core.store.machines import MachineRecord
from core.support.errors import Trouble, Unreachable
from tests.unit.model.contradictions import contradictions_of

CONTROL_PLANE = MachineRecord("lab", "alpha", "kube-1", "control-plane", 1, address="10.0.0.1", floating="198.51.100.1")
WORKER = MachineRecord("lab", "alpha", "kube-2", "worker", 1, address="10.0.0.2", host_key="ssh-ed25519 W")
GATEWAY = MachineRecord(
    "lab", "alpha", "gateway-1", "gateway", 1, address="10.0.0.9", floating="198.51.100.9", host_key="ssh-ed25519 G"
)
BASE = {"kind": "openstack", "cloud": "c", "flavor": "f", "image": "i", "access": ["0.0.0.0/0"]}


def environment(**provider: object) -> Environment:
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "instance": {"flavor": "big"}}
    return Environment.model_validate({"environment": "lab", "provider": BASE | provider, "components": [cluster]})


def machine_access(*records: MachineRecord) -> MachineAccess:
    return MachineAccess(environment(), Path("/keys"), lambda: records, {record.name: record for record in records}.get)


def test_a_floating_address_is_dialled_and_machines_without_one_are_reached_through_a_gateway() -> None:
    assert route("floating", CONTROL_PLANE, [GATEWAY]) == Route("198.51.100.1")
    assert route("floating", WORKER, [GATEWAY]) == Route("10.0.0.2", "gateway-1")
    assert route("floating", GATEWAY, [GATEWAY]) == Route("198.51.100.9")


def test_through_gateways_all_but_they_are_dialled_inside() -> None:
    assert route("gateway", CONTROL_PLANE, [GATEWAY]) == Route("10.0.0.1", "gateway-1")
    assert route("gateway", GATEWAY, [GATEWAY]) == Route("198.51.100.9")


def test_a_first_gateway_without_floating_address_is_dialled_where_it_is() -> None:
    bare = MachineRecord("lab", "alpha", "gateway-1", "gateway", 1, address="10.0.0.9")
    assert route("gateway", bare, [bare]) == Route("10.0.0.9")


@pytest.mark.parametrize("record", [CONTROL_PLANE, WORKER, GATEWAY])
def test_directly_and_behind_a_bastion_fixed_addresses_are_dialled(record: MachineRecord) -> None:
    assert route("direct", record, [GATEWAY]) == Route(record.address or "")
    assert route("bastion", record, [GATEWAY]) == Route(record.address or "", BASTION)


def test_a_gateway_that_is_not_there_yet_is_waited_for() -> None:
    with pytest.raises(Unreachable, match="reachable only through a gateway, and no gateway is running yet"):
        route("floating", WORKER, [])


def test_control_planes_are_the_way_in_until_a_gateway_runs_and_before_the_last_one_leaves() -> None:
    shrunk = [environment().clusters()[0].model_copy(update={"gateways": Gateways(count=0)})]
    for gateways, clusters in (([], shrunk), ([GATEWAY], shrunk), ([], ()), ([replace(GATEWAY, address=None)], ())):
        records = [CONTROL_PLANE, WORKER, *gateways]
        assert route("gateway", CONTROL_PLANE, records, clusters) == Route("198.51.100.1")
        assert route("gateway", WORKER, records, clusters) == Route("10.0.0.2", "kube-1")
    assert route("gateway", CONTROL_PLANE, [CONTROL_PLANE, GATEWAY]) == Route("10.0.0.1", "gateway-1")


def test_control_planes_as_gateways_need_a_public_address() -> None:
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "control_plane": {"floating_ip": False}}
    without, shared = {"count": 0}, {"count": 0, "address": "10.76.0.250"}
    assert contradictions_of(cluster | {"gateways": without}, provider=BASE) == [
        ("components[0].control_plane.floating_ip", "false")
    ]
    assert contradictions_of(cluster | {"gateways": shared}, provider=BASE) == []


def test_the_jump_is_the_gateway_with_its_own_pinned_key() -> None:
    access = machine_access(CONTROL_PLANE, WORKER, GATEWAY).access("kube-2")
    assert (access.address, access.host_key) == ("10.0.0.2", "ssh-ed25519 W")
    assert access.jump is not None
    assert (access.jump.name, access.jump.address, access.jump.host_key) == (
        "gateway-1", "198.51.100.9", "ssh-ed25519 G",
    )  # fmt: skip


def test_a_machine_without_an_address_is_not_known_yet() -> None:
    with pytest.raises(Trouble, match="this machine has no address yet"):
        machine_access(CONTROL_PLANE).access("kube-2")


def test_the_components_choice_goes_before_the_providers_and_zones_are_spread() -> None:
    declared = environment(spread_zones=["a", "b"], key_pair="mine")
    cluster = declared.clusters()[0]
    options = [
        dict(
            declared.provider.machine_options(
                declared.components, cluster, MachineName(f"kube-{index + 1}", "worker", index)
            )
        )
        for index in (1, 2)
    ]
    assert [machine["availability_zone"] for machine in options] == ["b", "a"]
    assert (options[0]["flavor"], options[0]["image"], options[0]["key_pair"]) == ("big", "i", "mine")
    assert (options[0]["floating"], options[0]["pod_network"]) == ("true", "calico")


def test_a_pool_has_a_flavor_and_a_zone_of_its_own() -> None:
    declared = environment(spread_zones=["a", "b"])
    pool = Pool(name="gpu", flavor="gpu.large", availability_zone="c", floating_ip=False)
    cluster = declared.clusters()[0].model_copy(update={"pools": (pool,)})
    options = dict(
        declared.provider.machine_options(declared.components, cluster, MachineName("gpu-1", "worker", 1, "gpu"))
    )
    assert (options["flavor"], options["availability_zone"], options["floating"]) == ("gpu.large", "c", "false")


def test_each_of_three_voters_has_a_zone_of_its_own() -> None:
    declared = environment(spread_zones=["a", "b", "c"])
    cluster = declared.clusters()[0].model_copy(update={"workers": Workers(count=1, max=1)})
    options = [
        dict(declared.provider.machine_options(declared.components, cluster, machine)) for machine in machines(cluster)
    ]
    assert [machine["availability_zone"] for machine in options] == ["a", "b", "c"]


def test_docker_hosts_are_spread_over_zones_among_themselves() -> None:
    hosts = [{"kind": "DockerStandaloneHost", "name": name} for name in ("red", "green", "blue")]
    provider = BASE | {"spread_zones": ["a", "b"]}
    declared = Environment.model_validate({"environment": "lab", "provider": provider, "components": hosts})
    options = [
        dict(declared.provider.machine_options(declared.components, host, MachineName(host.name, "docker-host", 1)))
        for host in declared.hosts()
    ]
    assert [machine["availability_zone"] for machine in options] == ["a", "b", "a"]


def test_other_providers_have_no_options() -> None:
    declared = Environment.model_validate(
        {
            "environment": "lab",
            "provider": {"kind": "nspawn"},
            "components": [{"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}],
        }
    )
    assert (
        declared.provider.machine_options(
            declared.components, declared.clusters()[0], MachineName("kube-2", "worker", 1)
        )
        == ()
    )
