"""Pods, Services and the tunnel take nothing from a neighbour, and tables outlast a flush."""

from __future__ import annotations

import subprocess
import time

import pytest

from core.cluster.firewall.internal import internal_state
from core.cluster.firewall.tables import FOLDER, PROGRAM, table_state, without_table
from core.cluster.networks import NETWORKS
from tests.firewall.network import Switch, needs_namespaces
from tests.firewall.nodes import FIRST, NEIGHBOUR, NODE_PORT, POD, SERVICE, Nodes, two_nodes

pytestmark = needs_namespaces


def ways_in(nodes: Nodes) -> list[bool]:
    """Whether the neighbour reaches the pod and its Service by a route, and through the tunnel."""
    neighbour, datagrams = nodes.neighbour, nodes.pod.listen("udp", 53)
    nodes.route_neighbour(through_tunnel=False)
    routed = [neighbour.reaches(address, 80) for address in (POD, SERVICE)]
    nodes.route_neighbour(through_tunnel=True)
    return [*routed, *(neighbour.delivers(address, 53, datagrams) for address in (POD, SERVICE))]


@pytest.mark.parametrize("network", NETWORKS)
def test_only_the_cluster_and_admitted_networks_reach_pods(switch: Switch, network: str) -> None:
    nodes = two_nodes(switch, network)
    assert all(ways_in(nodes))

    for node in (nodes.first, nodes.second):
        node.load(internal_state(nodes.blueprint()))
    assert not any(ways_in(nodes))
    nodes.route_neighbour(through_tunnel=False)
    nodes.neighbour.run("ip address add 10.200.2.77/32 dev eth0")
    as_a_pod = nodes.neighbour.delivers(POD, 53, nodes.pod.listen("udp", 53), source="10.200.2.77")
    assert as_a_pod == (network == "none"), "only where the interfaces are unknown, pods are known by their addresses"
    assert all(host.reaches(POD, 80) for host in (nodes.first, nodes.second, nodes.other_pod))
    assert nodes.other_pod.reaches(SERVICE, 80) and nodes.neighbour.reaches(FIRST, NODE_PORT)
    nodes.neighbour.listen("tcp", 443)
    assert nodes.pod.reaches(NEIGHBOUR, 443)

    nodes.first.load(internal_state(nodes.blueprint(internal_networks=["192.0.2.0/28", "192.0.2.8/29"])))
    assert all(ways_in(nodes))


@pytest.mark.parametrize("network", NETWORKS)
def test_only_the_machine_reaches_the_metadata_service(switch: Switch, network: str) -> None:
    nodes, service = two_nodes(switch, network), "169.254.169.254"
    nodes.neighbour.run(f"ip address add {service}/32 dev eth0")
    nodes.first.run(f"ip route add {service} via {NEIGHBOUR}")
    for port in (80, 53):
        nodes.neighbour.listen("tcp", port)
    nodes.first.load(internal_state(nodes.blueprint()))
    assert not nodes.pod.reaches(service, 80)
    assert nodes.first.reaches(service, 80) and nodes.pod.reaches(service, 53)
    nodes.first.load(internal_state(nodes.blueprint(metadata_service=True)))
    assert nodes.pod.reaches(service, 80)


def test_an_address_of_the_machine_in_the_range_of_pods_stays_reachable(switch: Switch) -> None:
    nodes = two_nodes(switch, "calico")
    nodes.first.run("ip address add 10.200.99.1/24 dev eth0")
    nodes.neighbour.run("ip address add 10.200.99.9/24 dev eth0")
    nodes.first.listen("tcp", 22)
    nodes.first.load(internal_state(nodes.blueprint()))
    assert nodes.neighbour.reaches("10.200.99.1", 22)


def test_tables_come_back_and_go_with_their_files(switch: Switch) -> None:
    node, former = switch.host(f"{FIRST}/24"), switch.host(f"{NEIGHBOUR}/24")
    node.listen("tcp", 6443)
    node.load(table_state("fence", addresses=[NEIGHBOUR]))
    rules = node.run("nft list ruleset")
    assert node.run(f"{PROGRAM} load") == ""
    node.start(f"{PROGRAM} keep")
    for damage in ("flush ruleset", "flush table inet gondolier_fence"):
        node.run(f"nft {damage}")
        while node.run("nft list ruleset") != rules:
            time.sleep(0.1)
        assert not former.reaches(FIRST, 6443)

    node.load(without_table("fence"))
    assert former.reaches(FIRST, 6443) and node.run("nft list ruleset") == ""


def test_refused_rules_are_an_error_and_keep_no_other_table_away(switch: Switch) -> None:
    node = switch.host()
    node.write(table_state("fence", addresses=[NEIGHBOUR]))
    node.run(f"echo nonsense >{FOLDER}/broken.nft")
    done = subprocess.run(node.command(f"{PROGRAM} load"), capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "syntax error" in done.stderr
    assert node.run("nft list tables") == "table inet gondolier_fence\n"
