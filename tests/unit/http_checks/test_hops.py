"""The cause of a fault names its hop, and the firewall's rule whose counter has risen."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import pytest

from core.agent.common.probe import LOOPS, REFUSED, SILENT, TIMEOUT, Answer, Request
from core.environment.http_checks.backends import Backend
from core.environment.http_checks.firewall import Firewall, blame, parse_firewall, risen, suspicion
from core.environment.http_checks.hops import HopAnswers, Hops
from core.environment.http_checks.pod_network import Packet, judge_packets
from core.environment.http_checks.route import Backing, Entrance, Page, Route

GATEWAY, POD, CONTROLLER = "192.0.2.1", "10.244.1.5", "10.244.2.7"
ENTRANCE = Entrance("gateway-1", GATEWAY, GATEWAY)
BACKENDS = (Backend(POD, 8080, "kube-1"),)
ROUTE = Route("web", "site", "alpha", 80, page=Page("/"), backing=Backing("default", "web", 80))
PLAIN = Hops(ROUTE, ENTRANCE, BACKENDS, servers={80: {(POD, 8080): True}})
DATABASE = replace(PLAIN, route=replace(ROUTE, page=None))
HOSTED = Hops(
    replace(ROUTE, ingress=True, host="a.example.org"),
    ENTRANCE,
    BACKENDS,
    (Backend(CONTROLLER, 8000, "kube-2"),),
    {80: {(CONTROLLER, 8000): True}},
)

ORACLE = """forwarding 1
:INPUT ACCEPT [0:0]
:FORWARD DROP [0:0]
[9:90] -A INPUT -p tcp -m tcp --dport 22 -j ACCEPT
[{scans}:0] -A INPUT -j REJECT --reject-with icmp-host-prohibited
[1:10] -A FORWARD -m comment --comment "cali:wUHhoiAYhphO9Mso" -j cali-FORWARD
[{ours}:0] -A FORWARD -j REJECT --reject-with icmp-host-prohibited
table ip filter
table inet gondolier_gateway
"""


def oracle(*, ours: int, scans: int = 0) -> Firewall:
    before, after = ORACLE.format(scans=100, ours=7), ORACLE.format(scans=100 + scans, ours=7 + ours)
    return risen(parse_firewall("kube-1", before), parse_firewall("kube-1", after))


def tried(way: Hops, fails: Callable[[Request], Answer | None], *firewalls: Firewall) -> HopAnswers:
    answers = {each: [fails(each) or Answer(status=200 if each.path else 0)] for each in way.requests(TIMEOUT)}
    return HopAnswers(way, answers, {firewall.machine: firewall for firewall in firewalls})


def at(address: str, answer: Answer) -> Callable[[Request], Answer | None]:
    """Every request to the address gets the answer, and so does HTTP through the gateway."""
    is_http = answer.status > 0
    return lambda each: answer if (each.path if is_http or each.address == GATEWAY else each.address == address) and (
        each.address in (address, GATEWAY)) else None  # fmt: skip


@pytest.mark.parametrize(
    ("trial", "cause"),
    [
        (tried(replace(PLAIN, servers=None), at(GATEWAY, Answer(SILENT))), "HAProxy on gateway-1 does not answer"),
        (tried(replace(DATABASE, servers=None), lambda _: None), "HAProxy on gateway-1 does not answer"),
        (tried(replace(DATABASE, servers={}), lambda _: None), "gateway-1 does not publish port 80"),
        (
            tried(replace(DATABASE, servers={80: {("10.244.9.9", 8080): False}}), lambda _: None),
            "gateway-1 does not know the current pods",
        ),
        (
            tried(PLAIN, lambda each: Answer(SILENT) if each.address == GATEWAY else None),
            "gateway-1 does not accept connections on port 80 (no answer)",
        ),
        (tried(PLAIN, at(POD, Answer(SILENT))), "gateway-1 does not reach its pod on kube-1 (no answer)"),
        (tried(DATABASE, at(POD, Answer(REFUSED))), "its pod on kube-1 does not listen on port 8080"),
        (tried(PLAIN, at(POD, Answer(REFUSED)), oracle(ours=0, scans=5)), "its pod on kube-1 does not listen"),
        (replace(tried(PLAIN, at(POD, Answer(SILENT))), silent={"kube-1"}), "its pod is on kube-1, which does not"),
        (tried(HOSTED, at(GATEWAY, Answer(LOOPS))), "its pod redirects to the very address that was asked for"),
        (tried(HOSTED, at(POD, Answer(status=500))), "its pod on kube-1 fails GET / (status 500)"),
        (tried(HOSTED, at(CONTROLLER, Answer(SILENT))), "gateway-1 does not reach the ingress controller on kube-2"),
        (tried(HOSTED, at(GATEWAY, Answer(status=404, no_route=True))), "the ingress controller has no route"),
        (
            tried(HOSTED, at(GATEWAY, Answer(status=502)), oracle(ours=3, scans=50)),
            "the ingress controller on kube-2 does not reach its pod on kube-1 (status 502); "
            "kube-1 does not forward between pods: rule 2 of FORWARD rejects",
        ),
    ],
)
def test_an_outage_names_its_hop(trial: HopAnswers, cause: str) -> None:
    assert not trial.is_served
    assert trial.fault().startswith(cause)


@pytest.mark.parametrize(
    "trial",
    [
        tried(DATABASE, lambda _: None),
        tried(HOSTED, at(POD, Answer(status=401))),
        tried(HOSTED, at(POD, Answer(status=404, no_route=True))),
        tried(HOSTED, lambda each: Answer(SILENT) if each.address == POD else None),
    ],
    ids=["database", "login", "application in Go", "network policy"],
)
def test_what_serves_visitors_has_no_fault(trial: HopAnswers) -> None:
    assert (trial.is_served, trial.fault()) == (True, "")


def test_one_of_two_pods_out_of_reach_is_a_fault_but_no_outage() -> None:
    other = Backend("10.244.3.3", 8080, "kube-3")
    way = replace(
        DATABASE, backends=(*BACKENDS, other), servers={80: {(POD, 8080): False, (other.address, 8080): True}}
    )
    trial = tried(way, at(POD, Answer(SILENT)))
    assert trial.is_served
    assert "its pod on kube-1" in trial.fault()


def test_a_database_and_pods_that_expect_the_proxy_protocol_get_no_http() -> None:
    proxied = replace(PLAIN, route=replace(ROUTE, backing=Backing("default", "web", 80, proxied=True)))
    assert not any(request.path for request in DATABASE.requests(TIMEOUT))
    assert {request.address for request in proxied.requests(TIMEOUT) if request.path} == {GATEWAY}


def test_a_rule_that_has_stopped_nothing_or_names_another_port_is_not_blamed() -> None:
    assert blame([oracle(ours=0)], (80,)) == ""
    mail = parse_firewall("kube-1", "[5:0] -A INPUT -p tcp -m tcp --dport 25 -j DROP")
    assert blame([mail], (80,)) == ""
    assert "rule 1 of INPUT drops" in blame([mail], (25,))


def test_without_a_rule_the_cause_names_forwarding_or_a_table_of_nftables() -> None:
    assert "ip_forward" in blame([parse_firewall("kube-1", "forwarding 0\n")], ())
    assert suspicion([oracle(ours=0)]) == "check the firewalls on the way"
    assert suspicion([parse_firewall("kube-1", "table inet filter\n")]) == "see `nft list table inet filter` on kube-1"


@pytest.mark.parametrize(
    ("rules", "expected"),
    [
        ("-A INPUT -i eth0 -p tcp -m tcp --dport 80 -j DROP", True),
        ("-A INPUT -s 192.0.2.0/24 -p tcp -m tcp --dport 80 -j DROP", False),
        ("-A INPUT -s 192.0.2.0/24 -j ACCEPT\n[0:0] -A INPUT -p tcp -m tcp --dport 80 -j DROP", False),
        ("-A INPUT -j ufw-before-input\n[0:0] -A INPUT -p tcp -m tcp --dport 80 -j DROP", False),
        ("-A INPUT -j REJECT", False),
    ],
)
def test_a_rule_that_may_stop_only_this_computer_shows_no_outage(rules: str, expected: bool) -> None:
    (rule,) = parse_firewall("gateway-1", f"[0:0] {rules}").rules
    assert rule.stops_everybody(forwarded=False) is expected


MACHINES = ("kube-1", "kube-2", "kube-3")
PACKETS = [
    *(Packet(one, "c", kind, "pod", to) for one in MACHINES for to in MACHINES for kind in ("full", "small")),
    *(Packet(one, "c", "dns", "dns") for one in MACHINES),
]


@pytest.mark.parametrize(
    ("is_lost", "reason", "message"),
    [
        (lambda each: False, "PacketsPass", "full-sized packets pass and pods get answers from the DNS, on 3 machines"),
        (lambda each: each.to == "kube-3" != each.machine, "PacketsLost", "no packets pass between pods on kube-3 and"),
        (lambda each: each.to == "kube-3" and each.kind == "full", "PacketsLost", "full-sized packets do not pass"),
        (lambda each: each.kind == "dns" and each.machine == "kube-2", "PacketsLost", "pods on kube-2 get no answer"),
        (lambda each: each.kind == "dns", "Unreachable", "pods on kube-1, kube-2, kube-3 get no answer"),
    ],
)
def test_lost_packets_name_their_machine(is_lost: Callable[[Packet], bool], reason: str, message: str) -> None:
    condition = judge_packets(PACKETS, list(filter(is_lost, PACKETS)), {})
    assert condition.reason == reason
    assert condition.message.startswith(message)
