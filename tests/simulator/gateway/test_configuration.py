"""The simulated HAProxy reads the configuration that the real agent's rules produce."""

from __future__ import annotations

from core.agent.gateway import decisions, objects
from core.agent.gateway.rendering import render_haproxy
from core.agent.gateway.settings import GatewaySettings
from core.simulator.gateway.haproxy import parse_configuration


def service(name: str, port: int) -> dict[str, object]:
    return {
        "metadata": {"namespace": "default", "name": name, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "spec": {"type": "ClusterIP", "clusterIP": "10.32.0.9", "ports": [{"port": port, "protocol": "TCP"}]},
    }


def slice_of(name: str, *addresses: str) -> dict[str, object]:
    labels = {"kubernetes.io/service-name": name}
    return {
        "metadata": {"namespace": "default", "name": f"{name}-x", "labels": labels},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [address], "conditions": {"ready": True}} for address in addresses],
        "ports": [{"port": 80, "protocol": "TCP"}],
    }


def test_haproxy_serves_what_the_agent_publishes() -> None:
    settings = GatewaySettings(server="https://x", ca="", cert="", key="", node="gateway-1")
    services = [objects.service_of(service("web", 8080)), objects.service_of(service("db", 5432))]
    slices = [objects.slice_of(slice_of("web", "192.168.0.1", "192.168.0.2"))]
    publications = decisions.publications(services, slices, ("22",), {2022}, open_ports=("8080/TCP", "5432/TCP"))
    served = [publication for publication in publications if publication.state == "served"]

    assert [(publication.port, publication.state) for publication in publications] == [
        (5432, "no endpoints"),
        (8080, "served"),
    ]
    assert parse_configuration(render_haproxy(served, settings)) == {
        8080: (("192.168.0.1", 80), ("192.168.0.2", 80)),
    }
    assert parse_configuration(render_haproxy([], settings)) == {}
