"""A simulated gateway, from its units to its published ports, with an API server that uses real certificates."""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.cluster.daemons.gateway import STATUS, addresses_object, gateway_rbac, gateway_state
from core.cluster.spec.certificates import GATEWAYS
from core.cluster.spec.pki import Leaf
from core.machines.agent import agent_state
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member
from core.simulator.kubernetes.objects import Objects
from core.simulator.machine.machine import Machine
from core.simulator.network.routes import open_pod_network
from tests.simulator.conftest import Maker
from tests.simulator.kubernetes.serving import Served, serving
from tests.simulator.network.objects import endpoints, pod, run, service

PORT, OTHER = 18081, 18082


@dataclass
class Site:
    """A gateway and the API server that it watches."""

    machine: Machine
    served: Served

    @property
    def objects(self) -> Objects:
        return self.served.objects

    def status(self) -> dict[str, Any]:
        """The agent's status."""
        status: dict[str, Any] = json.loads(self.machine.files.text(STATUS) or "{}")
        return status

    def rows(self) -> dict[int, dict[str, Any]]:
        """The status of each port."""
        return {row["port"]: row for row in self.status().get("services", ())}

    async def until(self, holds: Callable[[], object]) -> None:
        """Wait until a condition holds."""
        while not holds():
            await asyncio.sleep(0.02)

    def publish(self, name: str, port: int, address: str, *pods: str) -> None:
        """Create a web application with a Service that the gateway publishes."""
        for number, pod_address in enumerate(pods):
            run(self.objects, pod(f"{name}-{number}", pod_address, "nginx:1.29", 80, app=name))
        self.objects.create("services", service(name, address, port))
        self.objects.create("endpointslices.discovery.k8s.io", endpoints(name, 80, *pods))


@pytest.fixture
async def site(make: Maker, tmp_path: Path) -> AsyncIterator[Site]:
    machine = await make("gw")
    async with serving(tmp_path) as served:
        etcd_cluster = EtcdCluster("t", [Member(1, ("https://x:2380",))])
        etcd_cluster.objects = served.objects
        machine.world.etcd_clusters["1"] = etcd_cluster
        _join(served.objects, machine)
        _prepare(machine, served)
        await machine.packages.install("haproxy")
        for unit in ("gondolier-gateway.service", "haproxy.service"):
            assert await machine.units.restart(unit) == []
        gateway = Site(machine, served)
        await gateway.until(lambda: gateway.status().get("api", {}).get("connected"))
        yield gateway
        await machine.units.stop("gondolier-gateway.service")


def _join(objects: Objects, machine: Machine) -> None:
    address = {"type": "InternalIP", "address": machine.address}
    objects.create("nodes", {"metadata": {"name": machine.name}, "status": {"addresses": [address]}})
    open_pod_network(machine)
    if objects.get("namespaces", "", "default") is None:
        objects.create("namespaces", {"metadata": {"name": "default"}})
    for manifest in gateway_rbac():
        objects.create(f"{manifest['kind'].lower()}s.rbac.authorization.k8s.io", manifest)


def _prepare(machine: Machine, served: Served) -> None:
    served.pki.issue(Leaf("gateway", "ca", "gondolier:gateway:gw", GATEWAYS))
    pair = served.pki.pair("gateway")
    state = gateway_state(
        node="gw",
        server=served.url,
        authority=served.pki.authority("ca"),
        certificate=pair.certificate,
        key=pair.key,
        open_ports=[f"{port}/TCP" for port in (22, 80, PORT, OTHER)],
    )
    for file in (*agent_state().files, *state.files):
        machine.files.write(file.path, file.content, file.mode)
    machine.files.write("/usr/bin/python3", "simulated python3", 0o755)


async def fetched(site: Site, port: int = PORT) -> str:
    reader, writer = await asyncio.open_connection(site.machine.address, port)
    writer.write(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
    text = await reader.read()
    writer.close()
    return text.decode()


async def test_a_published_service_distributes_connections_to_its_pods(site: Site) -> None:
    site.publish("web", PORT, "10.96.0.5", "10.244.0.1", "10.244.0.2")
    await site.until(lambda: site.rows().get(PORT, {}).get("state") == "served")
    pages = [await fetched(site) for _ in range(2)]
    assert {name for page in pages for name in ("web-0", "web-1") if name in page} == {"web-0", "web-1"}
    assert site.rows()[PORT]["endpoints"] == 2
    assert f"bind 0.0.0.0:{PORT}" in site.machine.files.text("/etc/haproxy/haproxy.cfg")


async def test_without_a_ready_pod_nothing_listens(site: Site) -> None:
    site.publish("web", PORT, "10.96.0.5")
    await site.until(lambda: site.rows().get(PORT, {}).get("state") == "no endpoints")
    with pytest.raises(ConnectionRefusedError):
        await fetched(site)


async def test_published_ports_keep_working_without_the_api(site: Site) -> None:
    site.publish("web", PORT, "10.96.0.5", "10.244.0.1")
    await site.until(lambda: site.rows().get(PORT, {}).get("state") == "served")
    await site.served.server.stop()
    await site.until(lambda: not site.status()["api"]["connected"])
    assert "web-0" in await fetched(site)
    await site.machine.units.restart("gondolier-gateway.service")
    assert "web-0" in await fetched(site)
    await site.served.server.start()


async def test_a_port_in_use_is_reported_and_does_not_affect_others(site: Site) -> None:
    with socket.create_server((site.machine.address, OTHER)):
        site.publish("taken", OTHER, "10.96.0.6", "10.244.0.2")
        site.publish("web", PORT, "10.96.0.5", "10.244.0.1")
        await site.until(lambda: {row["state"] for row in site.rows().values()} == {"served", "invalid"})
        assert str(OTHER) in site.rows()[OTHER]["message"]
        assert "web-0" in await fetched(site)


async def test_the_older_of_two_services_gets_the_port(site: Site) -> None:
    site.publish("web", PORT, "10.96.0.5", "10.244.0.1")
    site.publish("zeta", PORT, "10.96.0.6", "10.244.0.2")
    await site.until(lambda: len(site.status()["services"]) == 2)
    states = {row["name"]: row["state"] for row in site.status()["services"]}
    assert states == {"web": "served", "zeta": "clash"}


async def test_a_stopped_haproxy_refuses_connections(site: Site) -> None:
    site.publish("web", PORT, "10.96.0.5", "10.244.0.1")
    await site.until(lambda: site.rows().get(PORT, {}).get("state") == "served")
    await site.machine.units.stop("haproxy.service")
    with pytest.raises(ConnectionRefusedError):
        await fetched(site)


async def test_a_load_balancer_gets_the_address_or_an_event(site: Site) -> None:
    site.objects.create("configmaps", addresses_object({"gw": "192.0.2.1"}))
    for name in ("first", "second"):
        spec = {"type": "LoadBalancer", "ports": [{"port": PORT}]}
        site.objects.create("services", {"metadata": {"name": name, "namespace": "kube-system"}, "spec": spec})
    await site.until(lambda: site.objects.list("events", "kube-system"))
    first, second = (
        balancer["status"].get("loadBalancer", {}) for balancer in site.objects.list("services", "kube-system")
    )
    assert (first, second) == ({"ingress": [{"ip": "192.0.2.1", "ipMode": "Proxy"}]}, {})
