"""Roles have the rules of the table, published ports are opened and closed, and rules added by hand are detected."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from core.agent.certificates.settings import PORT
from core.model.schema.role import Role
from core.providers.base import OpenPort
from core.providers.openstack.networking.security_rules import (
    PUBLISHED,
    DesiredRule,
    published_difference,
    published_rules,
    role_difference,
    role_rules,
)
from core.providers.openstack.objects.records import ANYWHERE, LiveRule, Rule
from core.providers.traffic import TABLE, TrafficSource

NETWORK = "10.76.0.0/24"
MINE = "203.0.113.7/32"


def sources(source: TrafficSource) -> Sequence[str]:
    return {
        TrafficSource.OPERATORS: (MINE,),
        TrafficSource.MEMBERS: ("members-id",),
        TrafficSource.CONTROL_PLANE: ("head-id",),
        TrafficSource.NETWORK: (NETWORK,),
    }[source]


def rules(role: Role, network: str = "calico", *, through_gateway: bool = False) -> set[str]:
    return {str(entry.rule) for entry in role_rules(role, network, sources, through_gateway=through_gateway)}


def test_a_worker_allows_only_the_traffic_that_a_node_needs() -> None:
    assert rules("worker") == {
        f"tcp 22 from {MINE}",
        "icmp from members-id",
        "tcp 10250 from head-id",
        "tcp 2379-2380 from members-id",
        "tcp 10271 from members-id",
        "udp 10273 from members-id",
        "udp 4789 from members-id",
    }


def test_pods_reach_the_metrics_that_a_cluster_exposes() -> None:
    def opened(role: Role) -> set[str]:
        desired = role_rules(role, "calico", sources, through_gateway=False, metrics=True)
        return {str(entry.rule) for entry in desired} - rules(role)

    assert opened("worker") == {"tcp 10249 from members-id", "tcp 10250 from members-id"}
    assert opened("control-plane") - opened("worker") == {"tcp 10257 from members-id", "tcp 10259 from members-id"}


def test_the_ingress_controller_reaches_the_acme_agents_on_other_machines() -> None:
    desired = role_rules("control-plane", "calico", sources, through_gateway=False, acme=True)
    assert {str(entry.rule) for entry in desired} - rules("control-plane") == {f"tcp {PORT} from members-id"}


def test_only_the_control_plane_opens_the_api_port() -> None:
    assert rules("control-plane") - rules("worker") == {"tcp 6443 from members-id", f"tcp 6443 from {MINE}"}
    assert rules("gateway") == rules("worker")


def test_a_network_of_ones_own_has_all_ports_but_only_among_the_nodes() -> None:
    assert rules("worker", "none") - rules("worker") == {"tcp from members-id", "udp from members-id"}


def test_flannel_has_a_port_of_its_own() -> None:
    assert rules("worker", "flannel") - rules("worker") == {"udp 8472 from members-id"}
    assert rules("docker-host", "") == {f"tcp 22 from {MINE}"}


def test_ssh_through_a_gateway_comes_from_the_machines_network() -> None:
    assert rules("worker", through_gateway=True) - rules("worker") == {f"tcp 22 from {NETWORK}"}


@pytest.mark.parametrize("role", list(TABLE))
def test_nothing_is_open_to_the_world_that_was_not_asked_for(role: Role) -> None:
    assert not any(ANYWHERE in rule for rule in rules(role))


def test_a_public_port_is_open_to_the_world_and_a_cloud_port_to_the_machines_network() -> None:
    ports = [OpenPort(80, "TCP", True), OpenPort(53, "UDP", False)]
    allowed = {str(entry.rule) for entry in published_rules(ports, NETWORK, (ANYWHERE,))}
    assert allowed == {f"tcp 80 from {ANYWHERE}", f"udp 53 from {NETWORK}"}


def test_restricted_public_access_still_includes_the_machines_network() -> None:
    allowed = {str(entry.rule) for entry in published_rules([OpenPort(80, "TCP", True)], NETWORK, (MINE,))}
    assert allowed == {f"tcp 80 from {NETWORK}", f"tcp 80 from {MINE}"}


def _live(desired: Sequence[DesiredRule]) -> list[LiveRule]:
    return [LiveRule(f"rule-{number}", entry.rule, entry.purpose) for number, entry in enumerate(desired)]


def test_role_rules_ignore_published_ports_and_remove_manual_rules() -> None:
    desired = role_rules("gateway", "calico", sources, through_gateway=False)
    published = _live(published_rules([OpenPort(80, "TCP", True)], NETWORK, (ANYWHERE,)))
    by_hand = LiveRule("hand", Rule("tcp", 8080, 8080, ANYWHERE), "")
    assert not role_difference(desired, [*_live(desired), *published])
    assert role_difference(desired, [*_live(desired), *published, by_hand]).surplus == (by_hand,)


def test_a_rule_that_was_removed_by_hand_is_missing() -> None:
    desired = role_rules("worker", "calico", sources, through_gateway=False)
    difference = role_difference(desired, _live(desired)[1:])
    assert [str(entry.rule) for entry in difference.missing] == [f"tcp 22 from {MINE}"]
    assert difference.surplus == ()


def test_a_scope_that_narrows_closes_one_rule_and_opens_another() -> None:
    before = _live(published_rules([OpenPort(80, "TCP", True)], NETWORK, (ANYWHERE,)))
    after = published_rules([OpenPort(80, "TCP", False)], NETWORK, (ANYWHERE,))
    difference = published_difference(after, before)
    assert [str(entry.rule) for entry in difference.missing] == [f"tcp 80 from {NETWORK}"]
    assert [str(entry.rule) for entry in difference.surplus] == [f"tcp 80 from {ANYWHERE}"]
    assert published_difference([], before).surplus == tuple(before)
    assert before[0].purpose == PUBLISHED
