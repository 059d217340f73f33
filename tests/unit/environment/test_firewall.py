"""The field `firewall`, and what plans say with and without it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from core.cluster.firewall.listeners import parse_listeners
from core.cluster.firewall.rules import DECLARED, OpenPorts
from core.cluster.openings import opened_by
from core.environment.firewall import advice
from core.model.audience import audience_of
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.problem import DocumentError
from core.model.schema.duties import Firewall
from tests.firewall.documents import PROVIDER, rules_of

OFFICE = "203.0.113.0/24"

SOCKETS = """\
SSH_CONNECTION=fe80::9%eth0 50112 fe80::1%eth0 2222
udp UNCONN 0 0    127.0.0.53%lo:53      0.0.0.0:* users:(("systemd-resolve",pid=1,fd=13))
udp UNCONN 0 0    192.0.2.1%eth0:68     0.0.0.0:* users:(("systemd-network",pid=2,fd=9))
udp UNCONN 0 0    0.0.0.0:8472          0.0.0.0:*
udp UNCONN 0 0    0.0.0.0:2049          0.0.0.0:*
tcp LISTEN 0 128  [::]:2222             [::]:*    users:(("sshd",pid=3,fd=4))
tcp LISTEN 0 128  [::1]:25              [::]:*    users:(("exim4",pid=4,fd=4))
tcp LISTEN 0 128  [::ffff:127.0.0.1]:90 *:*       users:(("java",pid=4,fd=4))
tcp LISTEN 0 4096 *:10250               *:*       users:(("kubelet",pid=5,fd=3))
tcp LISTEN 0 4096 *:9100                *:*       users:(("node_exporter",pid=6,fd=3))
"""


def document(address: str = "192.0.2.1", **fields: object) -> Environment:
    provider = PROVIDER | {"machines": [PROVIDER["machines"][0] | {"address": address}]}
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "network": "flannel"}
    return parse(json.dumps({"environment": "lab", "provider": provider, "components": [cluster]} | fields))


@pytest.mark.parametrize(
    ("firewall", "message"),
    [
        ({"ssh": ["203.0.113.7/24"]}, "the first address of the network: 203.0.113.0/24"),
        ({"api": ["office.example.org"]}, "a network with its prefix length"),
        ({"cloud": ["fe80::%eth0/64"]}, "without the name of an interface"),
        ({"interfaces": ['eth0" accept']}, r"firewall.interfaces\[0\]"),
        ({"ports": [{"port": 22, "sources": [OFFICE]}]}, "`firewall.ssh` says who"),
        ({"ports": [{"port": 6000, "end_port": 7000}]}, "`firewall.api` says who"),
        ({"ports": [{"port": 90, "end_port": 80}]}, "not below `port`"),
        ({"ports": [{"port": 85}, {"port": 80, "end_port": 90}]}, "name 85/TCP only once"),
        ("on", "or false"),
    ],
)
def test_what_could_mean_something_else_is_refused(firewall: object, message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        document(firewall=firewall)


@pytest.mark.parametrize("fields", [{}, {"firewall": {}}, {"firewall": None}, {"firewall": True}])
def test_an_inventory_has_the_firewall(fields: dict[str, Any]) -> None:
    assert document(**fields).firewall == parse(dump(document(**fields))).firewall == Firewall()


def test_false_switches_it_off_also_when_the_document_is_written_again() -> None:
    assert parse(dump(document(firewall=False))).firewall is None


def test_a_cluster_of_others_has_no_machines_for_it() -> None:
    with pytest.raises(DocumentError, match="no `firewall`"):
        document(firewall={}, provider={"kind": "kubeconfig", "context": "dev"}, components=[])


def test_the_plan_names_what_else_listens_until_it_is_closed(tmp_path: Path) -> None:
    listeners = parse_listeners(SOCKETS)
    assert (listeners.client, listeners.ssh_port) == ("fe80::9", 2222)
    rules = rules_of(tmp_path, {}, ssh_port=2222, network="flannel")
    ports, exporter = advice.of_other_programs(listeners, is_node=True), {("tcp", 9100): "node_exporter"}
    assert advice.closed(ports, None, rules) == exporter | {("udp", 2049): "the kernel"}
    assert advice.closed(ports, [OpenPorts(DECLARED, "tcp", 9000, 9200, ())], rules) == exporter
    assert advice.closed(ports, [OpenPorts("web/site", "tcp", 9100, 9100, ())], rules) == {}
    assert advice.closed(ports, rules.open_ports, rules) == {}


@pytest.mark.parametrize(
    ("firewall", "opened"),
    [
        ({}, {}),
        ({"ports": [{"port": 25}]}, {25: ("anywhere",)}),
        ({"ports": [{"port": 31000, "sources": [OFFICE]}]}, {None: ("environment", OFFICE)}),
    ],
)
def test_a_load_balancer_opens_only_what_the_firewall_admits(firewall: object, opened: object) -> None:
    spec = {"type": "LoadBalancer", "ports": [{"port": 25}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "mail"}, "spec": spec}
    openings = opened_by(audience_of(document(firewall=firewall), "alpha"), "mail", "post", None, service)
    assert {opening.port: opening.sources for opening in openings} == opened
