"""Contradictions that are not covered by the table of invalid documents."""

from __future__ import annotations

import json
from typing import Any

import pytest
from pydantic import BaseModel, ValidationError

from core.model.document import parse
from core.model.environment import Environment
from core.model.problem import DocumentError
from tests.unit.model.contradictions import contradictions_of
from tests.unit.model.samples import HOST_KEY

CLUSTER: dict[str, Any] = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}


def machine(address: str, **fields: object) -> dict[str, Any]:
    return {"address": address, "key_file": "/key", "host_key": HOST_KEY, **fields}


def inventory(*machines: dict[str, Any]) -> dict[str, Any]:
    return {"kind": "inventory", "machines": machines}


def test_two_clusters_in_an_environment_may_not_share_machine_names() -> None:
    conflicts = contradictions_of(CLUSTER, CLUSTER | {"name": "beta"})

    assert conflicts == [
        ("components[1].node_pattern", "machine name kube-1, which alpha already uses"),
        ("components[1].gateway_pattern", "machine name gateway-1, which alpha already uses"),
    ]


def test_two_clusters_with_patterns_of_their_own_may_use_the_same_ranges() -> None:
    patterns = {"name": "beta", "node_pattern": "beta-#", "gateway_pattern": "beta-gateway-#"}

    assert contradictions_of(CLUSTER, CLUSTER | patterns) == []


def test_a_docker_host_must_not_share_its_name_with_a_cluster_machine() -> None:
    conflicts = contradictions_of(CLUSTER, {"kind": "DockerStandaloneHost", "name": "docker", "hostname": "kube-2"})

    assert conflicts == [("components[1].hostname", "machine name kube-2, which alpha already uses")]


def docker(*applications: dict[str, Any], **fields: Any) -> dict[str, Any]:
    return {"kind": "DockerStandaloneHost", "name": "docker", "applications": applications, **fields}


@pytest.mark.parametrize(
    ("fields", "where", "expected"),
    [
        ({"name": "a"}, "name", '"a"'),
        ({"volumes": {"/d": {"kind": "claim", "claim": "a"}}}, "volumes./d.claim", '"a"'),
        ({"resources": {"limits": {"memory": "5M"}}}, "resources.limits.memory", '"5M"'),
        ({"resources": {"limits": {"memory": "6M"}}}, "resources.limits.memory", '"6M"'),
        ({"resources": {"requests": {"memory": "1Mi"}}}, "resources.requests.memory", '"1Mi"'),
        ({"resources": {"limits": {"cpu": "9m"}}}, "resources.limits.cpu", '"9m"'),
        (
            {"resources": {"limits": {"memory": "8Mi"}, "requests": {"memory": "9Mi"}}},
            "resources.requests.memory",
            '"9Mi"',
        ),
    ],
)
def test_values_that_docker_would_reject_are_refused(fields: dict[str, Any], where: str, expected: str) -> None:
    path = f"components[0].applications[0].{where}"
    assert contradictions_of(docker({"name": "site", "image": "a"} | fields)) == [(path, expected)]


def test_dockers_minimum_values_are_allowed() -> None:
    least = {"limits": {"memory": "6Mi", "cpu": "10m"}, "requests": {"memory": "6Mi"}}
    assert contradictions_of(docker({"name": "ab", "image": "a", "resources": least})) == []


@pytest.mark.parametrize(
    ("fields", "where", "expected"),
    [
        ({"container_cidr": "172.17.8.0/24"}, "container_cidr", "overlaps the range of Docker's bridge, 172.17.0.0/16"),
        ({"bridge_cidr": "172.29.0.0/16"}, "container_cidr", "overlaps the range of Docker's bridge, 172.29.0.0/16"),
        ({"container_cidr": "10.77.0.0/25"}, "container_cidr", "overlaps the machines' 10.77.0.0/24"),
        ({"bridge_cidr": "10.77.0.0/25"}, "bridge_cidr", "overlaps the machines' 10.77.0.0/24"),
        ({"container_cidr": "10.9.0.0/28"}, "container_cidr", "has room for 5 applications"),
    ],
)
def test_ranges_of_a_docker_host_are_free_and_large_enough(fields: dict[str, str], where: str, expected: str) -> None:
    applications = [{"name": f"site-{number}", "image": "a"} for number in range(6)]
    host = docker(*applications, **fields)
    ((path, message),) = contradictions_of(host, provider={"kind": "nspawn", "subnet": "10.77.0.0/24"})
    assert path == f"components[0].{where}"
    assert expected in message
    free = docker(*applications, container_cidr="172.17.8.0/24", bridge_cidr="10.9.0.0/24")
    assert contradictions_of(free, provider={"kind": "nspawn", "subnet": "10.77.0.0/24"}) == []


@pytest.mark.parametrize("mirror", ["https://m.example.org/?a=b", "https://m.example.org/#a", "http://my_mirror:5000"])
def test_a_mirror_with_which_docker_would_not_start_is_refused(mirror: str) -> None:
    conflicts = contradictions_of(docker(registry={"mirror": mirror}))
    assert conflicts == [("components[0].registry.mirror", f'"{mirror}"')]


def test_a_docker_host_takes_claims_and_the_same_port_twice_but_no_colon_in_a_path() -> None:
    ports = [{"port": 80}]
    applications = [
        {"name": "one", "image": "a", "ports": ports, "volumes": {"/d": {"kind": "claim", "claim": "data"}}},
        {"name": "two", "image": "b", "ports": ports, "volumes": {"/d": {"kind": "host-path", "path": "/srv/a:b"}}},
    ]
    conflicts = contradictions_of({"kind": "DockerStandaloneHost", "name": "docker", "applications": applications})

    assert conflicts == [("components[0].applications[1].volumes./d.path", '"/srv/a:b"')]


def test_an_application_on_a_docker_host_has_a_name_that_docker_takes() -> None:
    conflicts = contradictions_of(
        {"kind": "DockerStandaloneHost", "name": "docker", "applications": [{"name": "a", "image": "a"}]}
    )

    assert conflicts == [("components[0].applications[0].name", '"a"')]


def test_tcp_and_udp_ports_do_not_conflict() -> None:
    ports = [{"port": 53}, {"port": 53, "protocol": "UDP"}]
    applications = [{"name": "dns", "image": "dns", "ports": ports}]

    assert (
        contradictions_of(
            CLUSTER, {"kind": "KubernetesPod", "name": "p", "cluster": "alpha", "applications": applications}
        )
        == []
    )


def test_inventory_machines_must_be_unique() -> None:
    provider = inventory(machine("10.0.0.1", name="a"), machine("10.0.0.1", name="a"), machine("10.0.0.1", port=2222))

    assert contradictions_of(provider=provider) == [
        ("provider.machines[1].name", '"a" again'),
        ("provider.machines[1].address", '"10.0.0.1 port 22" again'),
    ]


def test_a_jump_must_name_another_inventory_machine() -> None:
    provider = inventory(
        machine("10.0.0.1", jump="10.0.0.2"), machine("10.0.0.2", jump="10.0.0.1"), machine("h", jump="x")
    )

    assert contradictions_of(provider=provider) == [
        ("provider.machines[0].jump", '"10.0.0.2", which leads back to 10.0.0.1'),
        ("provider.machines[1].jump", '"10.0.0.1", which leads back to 10.0.0.2'),
        ("provider.machines[2].jump", '"x"'),
    ]


def test_a_pod_range_must_not_overlap_inventory_addresses() -> None:
    conflicts = contradictions_of(CLUSTER, provider=inventory(machine("192.168.7.1")))

    assert [path for path, _ in conflicts] == ["components[0].pod_cidr"]


def test_a_subnet_must_fit_the_maximum_number_of_machines() -> None:
    big = CLUSTER | {"workers": {"count": 1, "max": 300}}

    assert contradictions_of(big, provider={"kind": "nspawn"}) == [
        ("provider.subnet", "10.77.0.0/24, which has room for 253 machines")
    ]


def test_a_login_needs_a_key_file_or_the_agent() -> None:
    bare = {"address": "a", "host_key": HOST_KEY}
    secret = {"env": "PASSPHRASE"}
    lists = inventory(bare, bare | {"address": "b", "agent": True}, machine("c", passphrase=secret))
    configured = inventory(bare | {"ssh_config": True})
    bastion = bare | {"agent": True, "passphrase": secret}
    openstack = {"kind": "openstack", "cloud": "c", "reach": "bastion", "bastion": bastion}

    assert contradictions_of(provider=lists) == [("provider.machines[0].key_file", "nothing")]
    assert contradictions_of(provider=openstack) == [("provider.bastion.key_file", "nothing")]
    assert contradictions_of(provider=configured) == []


def test_openstack_needs_a_flavor_and_an_image_from_somewhere() -> None:
    provider = {"kind": "openstack", "cloud": "c", "flavor": "m1", "access": ["203.0.113.0/24"]}

    assert [path for path, _ in contradictions_of(CLUSTER, provider=provider)] == ["components[0].instance.image"]
    assert contradictions_of(CLUSTER | {"instance": {"image": "debian"}}, provider=provider) == []


def test_an_environment_with_contradictions_cannot_be_created() -> None:
    with pytest.raises(ValidationError, match=r"at most 1, which is workers\.max"):
        Environment.model_validate(
            {
                "environment": "lab",
                "provider": {"kind": "simulated"},
                "components": [CLUSTER | {"workers": {"count": 2, "max": 1}}],
            }
        )


def _models(model: type[BaseModel]) -> set[type[BaseModel]]:
    return {model}.union(*(_models(child) for child in model.__subclasses__()))


def test_every_field_describes_its_allowed_values() -> None:
    import core.server.settings  # noqa: F401
    from core.model.base import Declared
    from core.model.parsing.schema_lookup import look_up

    silent = [
        f"{model.__name__}.{name}"
        for model in _models(Declared)
        for name in model.model_fields
        if not look_up(model, {}, (name,)).allowed.strip() or look_up(model, {}, (name,)).allowed == "a mapping"
    ]

    assert silent == []


A_CLOUD = {"kind": "openstack", "cloud": "c", "flavor": "f", "image": "i", "access": ["192.0.2.0/24"]}


@pytest.mark.parametrize(
    ("provider", "address", "usable"),
    [
        ({"kind": "nspawn"}, "10.77.0.5", True),
        ({"kind": "nspawn"}, "10.77.0.1", False),
        ({"kind": "nspawn"}, "10.77.0.11", False),
        ({"kind": "simulated"}, "10.77.0.5", False),
        ({"kind": "simulated"}, "127.0.0.1", False),
        ({"kind": "simulated"}, "127.1.0.5", True),
        (A_CLOUD, "10.76.0.250", True),
        (A_CLOUD, "10.76.0.1", False),
        (A_CLOUD, "10.77.0.5", False),
        (A_CLOUD | {"network": "private"}, "10.77.0.5", True),
        (inventory(machine("192.0.2.1")), "192.0.2.9", True),
        (inventory(machine("192.0.2.1")), "192.0.2.1", False),
    ],
)
def test_gateways_share_only_an_address_that_they_can_take(
    provider: dict[str, Any], address: str, usable: bool
) -> None:
    conflicts = contradictions_of(CLUSTER | {"gateways": {"address": address}}, provider=provider)
    assert conflicts == ([] if usable else [("components[0].gateways.address", address)])


@pytest.mark.parametrize(
    ("replicas", "words"),
    [
        ({"min": 3, "max": 2}, r"replicas\.max.*at least 3"),
        ({"min": 1}, r"replicas\.max.*from 1 to 10000"),
        ({"max": 3, "cpu": "70%"}, r"replicas\.cpu.*a percentage"),
        ({"max": 3, "mni": 1}, r"replicas\.mni.*min"),
        ({"max": 3}, r"applications\[0\]\.resources.*no request for cpu"),
        ("2-5", r"replicas.*or a mapping with min, max, cpu"),
    ],
)
def test_autoscaling_that_cannot_work_is_refused_with_the_field(replicas: object, words: str) -> None:
    pod = {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "replicas": replicas}
    parts = [CLUSTER, pod | {"applications": [{"name": "site", "image": "nginx:1.29"}]}]
    with pytest.raises(DocumentError, match=words):
        parse(json.dumps({"environment": "lab", "provider": {"kind": "simulated"}, "components": parts}))
