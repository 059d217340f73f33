"""The same applications in one pod, in one cluster and on a Docker host; the tests build on each other."""

from __future__ import annotations

import asyncio
import socket
from typing import Any

from core.backend.documents.adding import entry_of
from core.model.catalogue.composition import AdditionRequest
from tests.simulator.applications.conftest import Applications, first_free
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.lab import opened

ADDRESS = ("INFLUXDB_HOST", "INFLUXDB_PORT")


def influxdb(name: str = "influxdb") -> Part:
    return {"name": name, "catalogue": "influxdb"}


def grafana(source: str) -> Part:
    return {"name": "grafana", "catalogue": "grafana", "parameters": {"influxdb": source, "scope": "internal"}}


BOX = host(
    application("one", port(80), volumes={"/data": {"kind": "host-path", "path": "/srv/one"}}),
    application("two", port(80)),
    application("names", port(5353, "cloud"), port(5353, "cloud", "UDP")),
    grafana("metrics/influxdb"),
    influxdb("local"),
    grafana("local") | {"name": "boards"},
)
DOCUMENT = document(
    CLUSTER,
    pod("both", influxdb(), grafana("influxdb")),
    pod("metrics", influxdb()),
    pod("boards", grafana("metrics/influxdb")),
    BOX,
)


async def of_pod(lab: Applications, name: str) -> dict[str, str]:
    """The InfluxDB address configured in a pod's Grafana."""
    deployment = await lab.object("apps/v1", "deployments", name)
    assert deployment
    containers = deployment["spec"]["template"]["spec"]["containers"]
    env = next(entry for entry in containers if entry["name"] == "grafana")["env"]
    return {entry["name"]: entry["value"] for entry in env if entry["name"] in ADDRESS}


async def of_container(lab: Applications, name: str) -> dict[str, str]:
    """The InfluxDB address configured in a container's Grafana."""
    env = dict(line.split("=", 1) for line in (await lab.container(name))["Config"]["Env"])
    return {name: env[name] for name in ADDRESS}


async def test_grafana_reaches_influxdb_in_the_same_pod_over_the_loopback(lab: Applications) -> None:
    assert await of_pod(lab, "both") == {"INFLUXDB_HOST": "127.0.0.1", "INFLUXDB_PORT": "8086"}


async def test_grafana_reaches_influxdb_in_the_same_cluster_at_its_internal_address(lab: Applications) -> None:
    internal = await lab.endpoint("metrics", "internal")
    assert await of_pod(lab, "boards") == {"INFLUXDB_HOST": internal.address, "INFLUXDB_PORT": str(internal.port)}


async def test_grafana_on_a_docker_host_reaches_influxdb_at_its_cloud_address(lab: Applications) -> None:
    cloud = await lab.endpoint("metrics", "cloud")
    assert await of_container(lab, "grafana") == {"INFLUXDB_HOST": cloud.address, "INFLUXDB_PORT": str(cloud.port)}


async def test_grafana_reaches_influxdb_on_the_same_docker_host_at_its_container_address(
    lab: Applications,
) -> None:
    inside = await lab.endpoint("box", "host", "local")
    assert inside.address.startswith("172.29.240.")
    assert await of_container(lab, "boards") == {"INFLUXDB_HOST": inside.address, "INFLUXDB_PORT": "8086"}


async def test_credentials_are_shared_and_not_in_manifests(lab: Applications) -> None:
    secret = await lab.object("v1", "secrets", await _secret_of(lab, "boards"))
    token = next((lab.home / "keys").rglob("metrics/influxdb/DOCKER_INFLUXDB_INIT_ADMIN_TOKEN")).read_text()
    assert secret and "INFLUXDB_TOKEN" in secret["data"]
    env = (await lab.container("grafana"))["Config"]["Env"]
    assert f"INFLUXDB_TOKEN={token}" in env
    stored = b"".join(path.read_bytes() for path in lab.home.glob("gondolier.db*"))
    assert token.encode() not in stored


async def _secret_of(lab: Applications, name: str) -> str:
    deployment = await lab.object("apps/v1", "deployments", name)
    assert deployment
    env = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
    variable: Any = next(entry for entry in env if entry["name"] == "INFLUXDB_TOKEN")
    return str(variable["valueFrom"]["secretKeyRef"]["name"])


async def test_the_second_application_with_port_80_gets_the_next_free_port(lab: Applications) -> None:
    first, second = await lab.endpoint("box", "public", "one"), await lab.endpoint("box", "public", "two")
    first_port = first_free(80)
    assert (first.port, second.port) == (first_port, first_free(80, first_port))
    for endpoint in (first, second):
        assert (await asyncio.to_thread(opened, endpoint))[0] == 200


async def test_udp_ports_are_published_and_the_volume_is_mounted(lab: Applications) -> None:
    container = await lab.container("names")
    assert set(container["HostConfig"]["PortBindings"]) == {"5353/tcp", "5353/udp"}
    place = next(
        endpoint
        for endpoint in await lab.endpoints("box", "names")
        if endpoint.protocol == "UDP" and endpoint.scope == "cloud"
    )
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.connect((place.address, place.port))
        client.send(b"are you there")
        assert await asyncio.to_thread(client.recv, 512)
    mounts = (await lab.container("one"))["HostConfig"]
    assert "/srv/one:/data" in mounts["Binds"]


async def test_guestbook_has_three_pods_and_a_second_deployment_no_changes(
    lab: Applications,
) -> None:
    await lab.backend.catalogue.add("lab", AdditionRequest(entry_of("guestbook"), "book", cluster="alpha"))
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    pods = {name: await lab.component(f"book-{name}") for name in ("redis-master", "redis-slave", "frontend")}
    assert {name: component.ready_replicas for name, component in pods.items()} == {
        "redis-master": 1,
        "redis-slave": 2,
        "frontend": 3,
    }
    public = await lab.endpoint("book-frontend", "public")
    assert public.port == first_free(80)
    assert (await asyncio.to_thread(opened, public))[0] == 200
    assert any(text == f"GuestBook page frontend: http://{public.address}:{public.port}/" for text in lab.report.texts)

    assert await lab.plan() == []
    again = await lab.deploy()
    assert again.good and "applied" not in again.message, again.message
