"""An environment's health follows from its conditions, and names the worst fault."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from core.agent.certificates.schedule import CertificateStatus
from core.api.health import with_health
from core.api.status import (
    ApplicationStatus,
    ComponentStatus,
    ConditionStatus,
    EnvironmentStatus,
    Impact,
    InstanceStatus,
    NodeStatus,
)
from core.cli.environments.status_lines import status_lines
from core.cluster.health.host_certificates import Gateways, hosts_condition, judge

WORKERS = tuple(NodeStatus(name, "worker", True, "") for name in ("kube-2", "kube-3"))
GATEWAY = NodeStatus("gateway-1", "gateway", True, "")
ALPHA = ComponentStatus("alpha", "KubernetesCluster", nodes=(*WORKERS, GATEWAY))
NODE_AWAY = replace(
    ALPHA,
    nodes=(replace(WORKERS[0], ready=False), WORKERS[1], GATEWAY),
    conditions=(ConditionStatus("NodesReady", "False", "NotReady", "kube-2 is not ready"),),
)
NO_GATEWAY = replace(
    ALPHA,
    nodes=(*WORKERS, replace(GATEWAY, ready=False)),
    conditions=(ConditionStatus("GatewaysServing", "Unknown", "Silent", "gateway-1 does not answer"),),
)
SILENT = replace(
    ALPHA,
    nodes=(replace(WORKERS[0], answers=False, impact=Impact(restarting=("web",))), WORKERS[1], GATEWAY),
    conditions=(ConditionStatus("EtcdHealthy", "False", "MembersDown", "not healthy: kube-2"),),
)
UNSEEN = replace(ALPHA, seen=0.0, conditions=(ConditionStatus("NodesReady", "Unknown", "Silent", "no answer"),))


def web(*nodes: str) -> ComponentStatus:
    """Published, with a ready replica on each of these."""
    instances = tuple(InstanceStatus(f"web-{node}", "Running", True, node, 0, 0) for node in nodes)
    lacking = () if nodes else (ConditionStatus("Available", "False", "Lacking", "0 of 2 ready"),)
    fields: dict[str, Any] = {"replicas": 2, "ready_replicas": len(nodes), "instances": instances, "published": True}
    applications = (ApplicationStatus("site", bool(nodes)),)
    return ComponentStatus("web", "KubernetesPod", lacking, cluster="alpha", applications=applications, **fields)


def status(*components: ComponentStatus) -> EnvironmentStatus:
    return with_health(EnvironmentStatus("site", "ready", "inventory", False, components, deployed=True))


@pytest.mark.parametrize(
    ("components", "line"),
    [
        ((ALPHA, web("kube-2", "kube-3")), "well"),
        ((NODE_AWAY, web("kube-2", "kube-3")), "degraded: alpha: kube-2 is not ready"),
        ((NODE_AWAY, web("kube-2", "kube-2")), "down: web: none of its pods is on a node that is ready"),
        ((NODE_AWAY, web()), "down: web: 0 of 2 ready"),
        ((NO_GATEWAY, web("kube-2")), "down: web: its pods run, but no gateway is working (gateway-1)"),
        ((SILENT, web("kube-2")), "degraded: alpha: no answer from kube-2, where all replicas of web are"),
        ((UNSEEN,), "unknown: alpha: no answer"),
    ],
)
def test_the_first_line_has_the_health_and_the_second_the_released_status(
    components: tuple[ComponentStatus, ...], line: str
) -> None:
    assert status_lines(status(*components))[:2] == [f"site  {line}", "  status: ready, inventory"]


def test_an_application_behind_a_lost_gateway_is_not_reachable() -> None:
    assert status(NO_GATEWAY, web("kube-2")).components[1].applications == (ApplicationStatus("site", False),)


def test_what_is_not_deployed_is_not_well() -> None:
    assert with_health(EnvironmentStatus("site", "pending", "inventory", False, deployed=False)).health == "unknown"


def test_an_alarm_names_the_outage_and_not_a_replica_that_is_leaving() -> None:
    leaving = ConditionStatus("Ready", "False", "ReplicasNotReady", "2 of 2 replicas are ready; web-1: Terminating")
    cause = status(NO_GATEWAY, replace(web("kube-2", "kube-3"), conditions=(leaving,))).cause
    assert cause == "web: its pods run, but no gateway is working (gateway-1)"


def test_an_expired_host_certificate_is_an_outage_whatever_else_is_wrong_with_the_names() -> None:
    states = {
        "new.example.org": CertificateStatus("a"),
        "old.example.org": replace(CertificateStatus("a"), starts=1, ends=2),
    }
    findings = {host: judge(host, state, Gateways(()), now=3) for host, state in states.items()}
    expired = status(replace(ALPHA, conditions=(hosts_condition(findings, "site", is_running=False),)))
    assert expired.health == "down" and expired.cause.startswith("alpha: old.example.org: the certificate expired on")


def test_expired_certificates_of_the_cluster_stop_no_visitor() -> None:
    expired = ConditionStatus("CertificatesValid", "False", "Expired", "certificate etcd expired")
    assert status(replace(ALPHA, conditions=(expired,))).health == "degraded"


def test_a_fault_that_visitors_feel_is_named_before_a_harmless_one() -> None:
    hung = ConditionStatus("DaemonsRunning", "False", "Hung", "kube-1: kube-scheduler hangs")
    lost = ConditionStatus("PodsConnected", "False", "PacketsLost", "full-sized packets do not pass")
    assert status(replace(ALPHA, conditions=(hung, lost))).cause == f"alpha: {lost.message}"
