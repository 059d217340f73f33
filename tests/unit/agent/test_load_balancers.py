"""Services of type LoadBalancer get the gateways' addresses, or learn why not."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from core.agent.gateway.decisions import publications
from core.agent.gateway.objects import service_of, slice_of
from core.agent.gateway.reports import reports
from core.cluster.daemons.gateway import addresses_object
from tests.unit.agent.conftest import Agent, until
from tests.unit.agent.fake_api import SERVICES, FakeApi
from tests.unit.agent.objects import JSON, endpoint_slice, service

HTTP = ("http", 80, "TCP")
TWO = {"gateway-1": "192.0.2.1", "gateway-2": "192.0.2.2"}


def balancer(name: str = "shop", **more: Any) -> JSON:
    return service(name, HTTP, namespace="shop", kind="LoadBalancer", **more)


def addresses_of(item: JSON) -> list[str]:
    return [entry["ip"] for entry in service_of(item).ingress]


def settle(*items: JSON, addresses: Mapping[str, str] = TWO, busy: str = "") -> set[str]:
    """The events once neither gateway changes a status any more; port 80 of the gateway `busy` is in use."""
    for _ in range(3):
        told = []
        for node in TWO:
            services = [service_of(item) for item in items]
            taken = [80] if node == busy else []
            decided = publications(services, [], ["22"], taken, bool(addresses), open_ports=["80/TCP"])
            for report in reports(services, decided, node, addresses):
                told.append(report)
                for item in items:
                    if report.path.endswith(f"/{item['metadata']['name']}/status"):
                        item["status"] = item.get("status", {}) | report.body["status"]
        if all(report.method == "POST" for report in told):
            return {report.body["message"] for report in told}
    pytest.fail("the gateways undo each other's reports")


@pytest.mark.parametrize(
    ("addresses", "expected"),
    [({"gateway-2": "192.0.2.2"}, ["192.0.2.2"]), (dict.fromkeys(TWO, "192.0.2.9"), ["192.0.2.9"]), ({}, [])],
)
def test_the_addresses_follow_the_gateways(addresses: dict[str, str], expected: list[str]) -> None:
    item = balancer()
    assert settle(item) == set()
    assert addresses_of(item) == ["192.0.2.1", "192.0.2.2"]
    settle(item, addresses=addresses)
    assert addresses_of(item) == expected
    assert service_of(item).verdicts.keys() == addresses.keys()


def test_a_gateway_that_is_known_by_name_gives_a_host_name() -> None:
    item = balancer()
    settle(item, addresses=TWO | {"gateway-2": "VM.example.org."})
    assert service_of(item).ingress == ({"ip": "192.0.2.1", "ipMode": "Proxy"}, {"hostname": "vm.example.org"})
    settle(item)
    assert addresses_of(item) == ["192.0.2.1", "192.0.2.2"]


def test_a_gateway_that_cannot_serve_it_is_left_out() -> None:
    item = balancer()
    assert settle(item, busy="gateway-1") == {
        "not published on the gateways: another program on this machine listens on 80/TCP"
    }
    assert addresses_of(item) == ["192.0.2.2"]


def test_one_that_has_waited_for_years_takes_no_port_from_an_application() -> None:
    old = balancer(created="2020-01-01T00:00:00Z")
    assert settle(old, service("web", HTTP)) == {
        "not published on the gateways: 80/TCP is already published for default/web"
    }
    assert addresses_of(old) == []
    settle(old)
    assert settle(old, service("web", HTTP)) == {
        "not published on the gateways: 80/TCP is already published for shop/shop"
    }
    assert len(addresses_of(old)) == 2


def test_a_further_port_that_is_refused_does_not_cost_the_address() -> None:
    item = balancer()
    settle(item)
    item["spec"]["ports"].append({"name": "ssh", "port": 22})
    assert settle(item) == {"not published on the gateways: 22/TCP is used by the gateway itself"}
    assert len(addresses_of(item)) == 2


@pytest.mark.parametrize("item", [balancer(loadBalancerClass="example.org/other"), balancer(publish="none")])
def test_one_that_does_not_ask_the_gateways_is_left_alone(item: JSON) -> None:
    assert settle(item) == set()
    assert "status" not in item


def test_the_gateways_yield_to_another_controller() -> None:
    item, theirs = balancer(), {"type": "Ready", "status": "True"}
    settle(item)
    item["status"]["loadBalancer"] = {"ingress": [{"ip": "192.0.2.77", "ipMode": "VIP"}]}
    item["status"]["conditions"].append(theirs)
    settle(item)
    assert addresses_of(item) == ["192.0.2.77"]
    assert item["status"]["conditions"] == [theirs]
    assert publications([service_of(item)], [], [], [], True) == []


@pytest.mark.parametrize(
    ("options", "words", "count"),
    [
        ({"externalTrafficPolicy": "Local"}, "set the annotation gondolier.io/proxy-protocol", 2),
        ({"proxy_protocol": "yes"}, "'yes' is neither v1 nor v2", 0),
        ({"loadBalancerSourceRanges": ["office"]}, "loadBalancerSourceRanges: 'office'", 0),
    ],
)
def test_what_is_not_honoured_is_said(options: JSON, words: str, count: int) -> None:
    item = balancer(**options)
    [event] = settle(item)
    assert words in event
    assert len(addresses_of(item)) == count


def test_endpoints_that_haproxy_would_misread_are_left_out() -> None:
    parsed_slice = slice_of(endpoint_slice("web", ["192.0.2.010", "192.0.2.1"], ("a", 70000, "TCP"), HTTP))
    assert (parsed_slice.addresses, parsed_slice.ports) == (("192.0.2.1",), (HTTP,))


def test_the_agent_writes_the_status_and_each_event_once(api: FakeApi, agent: Agent) -> None:
    api.put(addresses_object(TWO), balancer(), balancer("twin"))
    agent.start()
    until(lambda: addresses_of(api.objects[SERVICES]["shop/shop"]) == ["192.0.2.1"] and bool(api.events), "the reports")
    api.delete(balancer())
    until(lambda: addresses_of(api.objects[SERVICES]["shop/twin"]) == ["192.0.2.1"], "the port that became free")
    assert [(event["involvedObject"]["name"], event["reason"]) for event in api.events] == [("twin", "PortTaken")]


def test_beside_another_controller_only_the_gateways_class_is_served(api: FakeApi, agent: Agent) -> None:
    classed = balancer("twin")
    classed["spec"]["loadBalancerClass"] = "gondolier.io/gateway"
    api.put(addresses_object(TWO, default=False), balancer(), classed)
    agent.start()
    until(lambda: addresses_of(api.objects[SERVICES]["shop/twin"]) == ["192.0.2.1"], "the address")
    assert addresses_of(api.objects[SERVICES]["shop/shop"]) == []
