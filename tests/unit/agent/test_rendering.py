from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from core.agent.gateway.decisions import Publication
from core.agent.gateway.machine import listening
from core.agent.gateway.main import summary
from core.agent.gateway.rendering import (
    own_ports,
    reloads_outlived,
    render_haproxy,
    render_nftables,
    stale_flows,
)
from core.agent.gateway.servers import sift
from core.agent.gateway.settings import GatewaySettings
from tests.unit.agent.tools import need

SETTINGS = GatewaySettings(server="https://127.0.0.1:1", ca="", cert="", key="", node="gateway-1")
WEB = Publication("default", "web", 80, "TCP", (("10.0.0.1", 8080), ("10.0.0.2", 8080)))
DNS = Publication("default", "dns", 53, "UDP", (("10.0.0.1", 53), ("10.0.0.2", 5353)))


def test_a_port_becomes_one_proxy_with_checked_servers() -> None:
    assert """
listen default_web_80
    bind 0.0.0.0:80
    balance leastconn
    server 10.0.0.1_8080 10.0.0.1:8080
    server 10.0.0.2_8080 10.0.0.2:8080
""" in render_haproxy([WEB], SETTINGS)


def test_a_keyword_that_haproxy_2_4_lacks_is_conditional() -> None:
    text = render_haproxy([WEB], SETTINGS)
    assert text.count("fd-hard-limit") == 1
    assert ".if version_atleast(2.6)\n    fd-hard-limit 40000\n.endif\n" in text


def test_listeners_are_handed_over_and_no_clock_runs_against_old_workers() -> None:
    text = render_haproxy([], SETTINGS)
    assert "expose-fd listeners" in text
    assert "hard-stop-after" not in text


def test_old_workers_leave_half_of_the_memory_and_small_machines_keep_twenty() -> None:
    gigabyte = 1_000_000_000
    assert reloads_outlived(ports=5, memory=2 * gigabyte) == 96
    assert reloads_outlived(ports=1000, memory=8 * gigabyte) == 52
    assert reloads_outlived(ports=1000, memory=gigabyte) == 20


@pytest.mark.parametrize("published", [[], [WEB]])
def test_haproxy_accepts_what_we_render(published: list[Publication], tmp_path: Path) -> None:
    need("haproxy", root=True)
    path = tmp_path / "haproxy.cfg"
    path.write_text(render_haproxy(published, SETTINGS))
    subprocess.run(["haproxy", "-c", "-f", path], check=True, capture_output=True)


def test_ports_of_a_rendered_configuration_are_found_again() -> None:
    assert own_ports(render_haproxy([WEB], SETTINGS)) == {80}


def test_a_udp_port_is_spread_over_its_endpoints_and_only_our_flows_are_masqueraded() -> None:
    text = render_nftables([DNS])
    assert text.startswith("table inet gondolier_gateway\ndelete table inet gondolier_gateway\n")
    assert (
        "fib daddr type local udp dport 53 ct mark set 0x676f6e64 dnat ip to "
        "jhash ip saddr . udp sport mod 2 map { 0 : 10.0.0.1 . 53, 1 : 10.0.0.2 . 5353 }\n"
    ) in text
    assert "meta l4proto udp ct mark 0x676f6e64 masquerade" in text


def test_flows_of_new_ports_and_of_lost_endpoints_are_forgotten() -> None:
    less = Publication("default", "dns", 53, "UDP", (("10.0.0.2", 5353),))
    assert stale_flows([], [DNS]) == [["-p", "udp", "--orig-port-dst", "53"]]
    assert stale_flows([DNS], [less]) == [["-p", "udp", "--orig-port-dst", "53", "--reply-src", "10.0.0.1"]]
    assert stale_flows([DNS], [DNS]) == []


def test_only_sockets_that_listen_are_taken(tmp_path: Path) -> None:
    text = (
        "  sl  local_address rem_address   st tx_queue\n"
        "   0: 00000000:1F90 00000000:0000 0A 00000000:00000000\n"
        "   1: 0100007F:0050 0100007F:9C40 01 00000000:00000000\n"
    )
    (tmp_path / "tcp").write_text(text)
    assert listening(str(tmp_path / "tcp")) == {8080}


@pytest.mark.parametrize("bad", [set[int](), {3}, {0, 7}, {1, 2, 3}, set(range(8))])
def test_sifting_leaves_out_exactly_the_bad_ones(bad: set[int]) -> None:
    def complaint(some: list[Publication]) -> str:
        return "".join(f"no {publication.port};" for publication in some if publication.port in bad)

    every = [Publication("default", "web", port, "TCP") for port in range(8)]
    good, refused = sift([], every, complaint)
    assert [publication.port for publication in good] == [port for port in range(8) if port not in bad]
    assert {publication.port: publication.message for publication in refused} == {port: f"no {port};" for port in bad}


def test_many_reasons_are_told_in_one_line() -> None:
    assert summary(["", "b", "a", "b"]) == "a; b"
    assert summary(["a", "b", "c", "d", "e"]) == "a; b; c and 2 more"
