"""The containers, ports and endpoints of applications on a Docker host."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import pytest

from core.agent.common.quantities import memory_bytes
from core.cluster.daemons.docker_engine import DAEMON, daemon_settings, engine_state, smaller_mtu
from core.cluster.spec.blueprint import Quirks
from core.model.ports.allocation import ALL_PORTS, PortKey
from core.model.ports.endpoint import GatewayAddress
from core.model.schema.container import Application
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.registry import Registry
from core.model.schema.scope import Protocol
from core.store.vault import MarkedSecret
from core.support.errors import Refusal
from core.workloads.docker import labels
from core.workloads.docker.configuration import Configuration, Placement, container_configuration
from core.workloads.docker.endpoints import application_endpoints
from core.workloads.docker.engine import Engine
from core.workloads.docker.placement import allocated_ports, place_applications

if TYPE_CHECKING:
    pass
from tests.unit.cluster.registry_certificates import certificate

OWNER = labels.Owner("lab", "box")


def app(name: str = "site", **fields: Any) -> Application:
    return Application.model_validate({"name": name, "image": "nginx:1.29"} | fields)


def host(*applications: Application) -> DockerStandaloneHost:
    return DockerStandaloneHost(name="box", applications=applications)


def body(application: Application, **values: Any) -> Configuration:
    where = place_applications(host(application), {}, {}, ALL_PORTS)[application.name]
    return container_configuration(OWNER, application, values, where)


def test_applications_with_the_same_port_get_different_ones() -> None:
    ports = [{"port": 80, "scope": "public"}]
    placements = place_applications(host(app("a", ports=ports), app("b", ports=ports)), {}, {}, ALL_PORTS)
    assert [list(placement.ports.values()) for placement in placements.values()] == [[80], [1025]]
    assert len({placement.address for placement in placements.values()}) == 2


def test_the_ssh_port_is_never_allocated_and_protocols_are_separate() -> None:
    ports = [
        {"port": 53, "scope": "cloud"},
        {"port": 53, "scope": "cloud", "protocol": "UDP"},
        {"port": 22, "scope": "cloud"},
    ]
    (placement,) = place_applications(host(app(ports=ports)), {}, {}, ALL_PORTS).values()
    assert sorted(placement.ports.values()) == [53, 53, 1025]


def test_allocated_ports_are_kept_regardless_of_the_documents_order() -> None:
    ports = [{"port": 80, "scope": "public"}]
    marks = {labels.HOST: "box", labels.APPLICATION: "b", labels.ALLOCATED: "80:80/tcp"}
    allocated = allocated_ports("box", [marks, {"com.example": "other"}])
    assert allocated == {PortKey("box", "b", 80, Protocol.TCP): 80}
    placements = place_applications(
        host(app("a", ports=ports), app("b", ports=ports)), allocated, {"b": "172.29.240.10"}, ALL_PORTS
    )
    assert list(placements["b"].ports.values()) == [80]
    assert placements["b"].address == "172.29.240.10" != placements["a"].address


@pytest.mark.parametrize("old_address", ["10.0.0.1", "10.0.0.31", "10.0.1.12"])
def test_reserved_addresses_of_a_new_subnet_are_not_kept(old_address: str) -> None:
    smaller = DockerStandaloneHost(name="box", container_cidr="10.0.0.0/27", applications=(app("a"), app("b")))
    placements = place_applications(smaller, {}, {"a": old_address, "b": "10.0.0.11"}, ALL_PORTS)
    assert [placement.address for placement in placements.values()] == ["10.0.0.10", "10.0.0.11"]


def test_internal_and_host_ports_are_not_published() -> None:
    application = app(ports=[{"port": 80}, {"port": 81, "scope": "host"}])
    assert body(application)["HostConfig"]["PortBindings"] == {}
    assert body(application)["ExposedPorts"] == {"80/tcp": {}, "81/tcp": {}}


def test_volumes_are_mounted() -> None:
    volumes = {
        "/srv": {"kind": "host-path", "path": "/srv/site"},
        "/tmp/x": {"kind": "temporary"},
        "/data": {"kind": "claim", "claim": "site-data", "read_only": True},
    }
    inside = body(app(volumes=volumes))["HostConfig"]
    assert inside["Binds"] == ["/srv/site:/srv"]
    assert {"Type": "volume", "Source": "site-data", "Target": "/data", "ReadOnly": True} in inside["Mounts"]
    assert {"Type": "volume", "Target": "/tmp/x"} in inside["Mounts"]


def _digest(application: Application, **values: Any) -> str:
    return str(body(application, **values)["Labels"][labels.DIGEST])


@pytest.mark.parametrize(
    "changed",
    [
        {"image": "nginx:1.30"},
        {"command": ["-v"]},
        {"ports": [{"port": 80, "scope": "public"}]},
        {"volumes": {"/data": {"kind": "temporary"}}},
        {"privileged": True},
        {"resources": {"limits": {"memory": "64Mi"}}},
        {"probe": {"kind": "command", "command": ["true"]}},
    ],
    ids=lambda change_set: next(iter(change_set)),
)
def test_every_declared_field_changes_the_digest(changed: dict[str, Any]) -> None:
    assert _digest(app()) == _digest(app())
    assert _digest(app()) != _digest(app(**changed))


def test_the_digest_depends_only_on_a_secrets_mark() -> None:
    assert _digest(app(), P="a") != _digest(app(), P="b")
    assert _digest(app(), P=MarkedSecret("a", "mark")) == _digest(app(), P=MarkedSecret("b", "mark"))
    assert _digest(app(), P=MarkedSecret("a", "mark")) != _digest(app(), P=MarkedSecret("a", "other"))


def test_arguments_can_refer_to_variables_but_not_to_secrets() -> None:
    words = app(command=["--db=$(DB)", "$(UNKNOWN)", "$$"])
    assert body(words, DB="10.0.0.1")["Cmd"] == ["--db=10.0.0.1", "$(UNKNOWN)", "$$"]
    with pytest.raises(Refusal, match="the arguments refer to the secret variable DB"):
        body(words, DB=MarkedSecret("text", "mark"))


def test_limits_are_converted_to_dockers_units() -> None:
    resources = {"limits": {"cpu": "500m", "memory": "64Mi"}, "requests": {"memory": "32M"}}
    inside = body(app(resources=resources))["HostConfig"]
    assert (inside["NanoCpus"], inside["Memory"], inside["MemoryReservation"]) == (500_000_000, 67_108_864, 32_000_000)
    assert memory_bytes("1024") == 1024


def test_every_port_has_endpoints_up_to_its_scope() -> None:
    application = app(ports=[{"port": 80, "scope": "public"}, {"port": 81, "scope": "cloud"}, {"port": 82}])
    where = Placement("172.29.240.10", {application.ports[0]: 8080, application.ports[1]: 81})
    endpoints = application_endpoints("box", application, where, GatewayAddress("10.0.0.4", "203.0.113.4"))
    assert [f"{endpoint.scope} {endpoint.place}" for endpoint in endpoints] == [
        "public 203.0.113.4:8080",
        "cloud 10.0.0.4:8080",
        "host 172.29.240.10:80",
        "cloud 10.0.0.4:81",
        "host 172.29.240.10:81",
        "host 172.29.240.10:82",
    ]


def test_the_daemon_is_configured_with_mirror_and_cgroup(tmp_path: Path) -> None:
    authority = tmp_path / "ca.pem"
    authority.write_bytes(certificate())
    registry = Registry(host="registry.example.org", ca=str(authority), mirror="http://10.0.0.9:5000")
    quirks = Quirks(cgroup_root="/gondolier/box", cgroup_driver="cgroupfs")
    daemon_config = daemon_settings(registry, quirks)
    assert daemon_config["registry-mirrors"] == ["http://10.0.0.9:5000"]
    assert daemon_config["insecure-registries"] == ["10.0.0.9:5000"]
    assert daemon_config["cgroup-parent"] == "/gondolier/box/docker"
    state = engine_state(registry, quirks)
    assert [file.path for file in state.files] == [DAEMON, "/etc/docker/certs.d/registry.example.org/ca.crt"]
    assert state.units[0].reads == (DAEMON,)
    assert "hosts" not in daemon_config, "the engine listens on its socket only"


@pytest.mark.parametrize(("machine", "containers"), [(1450, 1450), (1500, 0), (9000, 0), (0, 0)])
def test_containers_do_not_exceed_their_machines_mtu(machine: int, containers: int) -> None:
    """If Docker's default fits, nothing is configured, to avoid a restart of the engine."""
    quirks = Quirks(mtu=machine)
    assert smaller_mtu(quirks) == containers
    assert daemon_settings(Registry(), quirks).get("mtu", 0) == containers


async def test_the_containers_network_has_the_machines_mtu() -> None:
    created: list[Mapping[str, Any]] = []

    async def create(body: Mapping[str, Any]) -> None:
        created.append(body)

    engine = Engine(SimpleNamespace(networks=SimpleNamespace(create=create)), "box")
    await engine.create_network(OWNER, "10.9.0.0/24", 1450)
    await engine.create_network(OWNER, "10.9.0.0/24", 0)
    assert [network["Options"] for network in created] == [{"com.docker.network.driver.mtu": "1450"}, {}]


def test_a_missing_ca_file_is_refused() -> None:
    with pytest.raises(Refusal, match="cannot read the registry's CA file"):
        engine_state(Registry(host="registry.example.org", ca="/nowhere/ca.pem"), Quirks())
