"""Visitors over IPv6 at a real HAProxy with the agent's configuration, in a network namespace of the test's own."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.agent.gateway.decisions import Publication, publications
from core.agent.gateway.objects import service_of, slice_of
from core.agent.gateway.rendering import render_haproxy
from core.agent.gateway.servers import Haproxy
from core.agent.gateway.settings import GatewaySettings
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.ports import service_manifest
from tests.namespace import Namespace, namespace
from tests.unit.agent.conftest import until
from tests.unit.agent.objects import JSON, endpoint_slice, service
from tests.unit.agent.tools import need

OLD, NEW, OTHER, SIX_TO_FOUR = "192.0.2.1", "2001:db8:1::1", "2001:db8:2::1", "2002:c000:201::1"
"""Clients; the last has the first one's address inside."""

POD = """
import socket
server = socket.create_server(("127.0.0.1", 8080)); print("up", flush=True)
while True:
    client = server.accept()[0]
    try: client.sendall(b"pod " + client.recv(200).partition(b"\\r")[0])
    except OSError: pass
    client.close()
"""
VISIT = """
import socket, sys
try:
    client = socket.create_connection((sys.argv[1], int(sys.argv[2])), 10, (sys.argv[1], 0))
    client.sendall(b"hello"); print(client.recv(200).decode())
except ConnectionError: pass
"""


@dataclass
class Gateway:
    space: Namespace
    folder: Path

    @contextmanager
    def serving(self, item: JSON) -> Iterator[None]:
        ports = [(port["name"], 8080, "TCP") for port in item["spec"]["ports"]]
        pods = slice_of(endpoint_slice(item["metadata"]["name"], ["127.0.0.1"], *ports))
        decided = publications([service_of(item)], [pods], (), (), open_ports=["80/TCP"])
        file = self.folder / "haproxy.cfg"
        file.write_text(render_haproxy(decided, settings(haproxy_socket=f"abns@{self.space.name}")))
        with self.space.running("haproxy", "-db", "-f", str(file)):
            until(lambda: "0.0.0.0:80 " in self.space.run("ss", "-Hltn"), "HAProxy")
            yield

    def visit(self, client: str, port: int = 80) -> str:
        return self.space.run(sys.executable, "-Sc", VISIT, client, str(port)).strip()

    def admitted(self, port: int = 80) -> list[str]:
        return [client for client in (OLD, NEW, OTHER, SIX_TO_FOUR) if self.visit(client, port)]


def settings(**fields: Any) -> GatewaySettings:
    return GatewaySettings("", "", "", "", "gateway-1", haproxy_global=(), **fields)


@pytest.fixture
def gateway(tmp_path: Path) -> Iterator[Gateway]:
    need("haproxy", "ip", root=True)
    with (
        namespace("six", OLD, NEW, OTHER, SIX_TO_FOUR) as space,
        space.running(sys.executable, "-Sc", POD, stdout=subprocess.PIPE) as pod,
    ):
        assert pod.stdout and pod.stdout.readline() == "up\n"
        yield Gateway(space, tmp_path)


def web(**options: Any) -> JSON:
    return service("web", ("http", 80, "TCP"), **options)


def test_the_pod_is_told_the_address_of_a_client_of_either_family(gateway: Gateway) -> None:
    with gateway.serving(web(proxy_protocol="v1", sessionAffinity="ClientIP")):
        assert gateway.visit(NEW).startswith(f"pod PROXY TCP6 {NEW} ")
        assert gateway.visit(OLD).startswith(f"pod PROXY TCP4 {OLD} ")


@pytest.mark.parametrize(
    ("ranges", "clients"),
    [
        (["192.0.2.0/24"], [OLD]),
        (["0.0.0.0/0"], [OLD]),
        (["::/0"], [NEW, OTHER, SIX_TO_FOUR]),
        (["192.0.2.0/24", "2001:db8:1::/48"], [OLD, NEW]),
    ],
)
def test_a_source_range_admits_only_its_own_family(gateway: Gateway, ranges: list[str], clients: list[str]) -> None:
    with gateway.serving(web(loadBalancerSourceRanges=ranges)):
        assert gateway.admitted() == clients


def declared_service() -> JSON:
    ports = [{"port": 80, "scope": "public"}, {"port": 5432, "scope": "cloud"}]
    site = {"name": "site", "image": "nginx:1.30", "ports": ports}
    pod = KubernetesPod.model_validate({"kind": "KubernetesPod", "name": "web", "cluster": "a", "applications": [site]})
    [application] = pod.applications
    return service_manifest(pod, application, "web-site", {port: port.port for port in application.ports})


def test_a_port_of_the_scope_cloud_stays_closed_to_ipv6(gateway: Gateway) -> None:
    with gateway.serving(declared_service()):
        assert (gateway.admitted(80), gateway.admitted(5432)) == ([OLD, NEW, OTHER, SIX_TO_FOUR], [OLD])


def test_so_do_all_ports_that_an_earlier_release_has_deployed() -> None:
    del (item := declared_service())["metadata"]["annotations"]["gondolier.io/ipv6"]
    assert [each.ipv6 for each in publications([service_of(item)], [], (), ())] == [False, False]


def test_a_machine_whose_ipv6_is_switched_off_serves_ipv4(gateway: Gateway) -> None:
    gateway.space.run("sysctl", "-qw", *(f"net.ipv6.conf.{links}.disable_ipv6=1" for links in ("all", "lo")))
    with gateway.serving(web()):
        assert gateway.visit(OLD) == "pod hello"


def test_ipv6_is_left_out_where_the_kernel_lacks_it_or_another_program_has_the_port(tmp_path: Path) -> None:
    table, file = tmp_path / "tcp6", tmp_path / "haproxy.cfg"
    haproxy = Haproxy(settings(haproxy_config=str(file), sockets=(str(table),)), "")
    wanted = [Publication("default", "web", port, "TCP", ipv6=True) for port in (80, 443, 8080)]
    assert ":::" not in haproxy.render(haproxy.bindable(wanted))
    table.write_text("heading\n" + "".join(f"0: {0:032}:{port:04X} {0:032}:0000 0A\n" for port in (80, 443)))
    file.write_text(haproxy.render(wanted[:1]))
    assert [each.port for each in haproxy.bindable(wanted) if each.ipv6] == [80, 8080]


def test_an_annotation_that_cannot_be_read_is_named() -> None:
    (item := web())["metadata"]["annotations"]["gondolier.io/ipv6"] = "false"
    [refused] = publications([service_of(item)], [], (), (), open_ports=["80/TCP"])
    assert (refused.state, refused.message.partition(":")[0]) == ("invalid", "annotation gondolier.io/ipv6")
