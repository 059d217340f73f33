"""What the death of a machine takes with it, and which changes make that worse."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from core.api.status import Impact
from core.cluster.health.impact import Topology, Workload, impact_of, new_risks, rescheduled
from core.cluster.volumes.scheduling import Pod
from core.kube.client.api import Object

TAINT = {"key": "reserved", "effect": "NoSchedule"}
TOLERANT: dict[str, Any] = {"tolerations": [{"key": "reserved", "operator": "Exists"}]}


def nodes(*names: str, memory: str = "4Gi", **spec: object) -> dict[str, Object]:
    status = {"allocatable": {"memory": memory, "pods": "4"}}
    return {
        name: {"metadata": {"name": name, "labels": {"host": name}}, "spec": spec, "status": status} for name in names
    }


def asking(*requests: str, node: str = "", **spec: object) -> Pod:
    """A pod with a container for each of these requests of memory."""
    containers = [{"resources": {"requests": {"memory": amount}}} for amount in requests]
    return Pod("default", {"app": "any"}, {"containers": containers, **spec}, node)


SITE = Topology(
    api_servers=frozenset({"c1", "c2", "c3"}),
    voters=frozenset({"c1", "c2", "c3"}),
    members=3,
    nodes=nodes("w1", "w2"),
    gateways={"g1": "192.0.2.1", "g2": "192.0.2.1"},
    workloads={"web": Workload(("w1", "w2")), "job": Workload(("w1", "w1")), "sql": Workload(("w2",), pinned=True)},
    volumes={"ledger": "w2"},
)


@pytest.mark.parametrize(
    ("topology", "machine", "impact"),
    [
        (SITE, "c1", Impact()),
        (SITE, "g1", Impact()),
        (SITE, "w1", Impact(restarting=("job",))),
        (SITE, "w2", Impact(stopping=("sql",), data=("ledger",))),
        (replace(SITE, voters=frozenset({"c1", "c2"})), "c1", Impact(api=True, quorum=True)),
        (replace(SITE, api_servers=frozenset({"w1"})), "w1", Impact(stopping=("job",), api=True)),
        (replace(SITE, nodes=nodes("w1")), "w1", Impact(stopping=("job",))),
        (replace(SITE, gateways={"g1": "192.0.2.1", "g2": "192.0.2.2"}), "g1", Impact(addresses=("192.0.2.1",))),
    ],
)
def test_a_death(topology: Topology, machine: str, impact: Impact) -> None:
    assert impact_of(topology, machine) == impact


def test_only_what_was_safe_before_is_a_new_risk() -> None:
    exchanged = replace(SITE, nodes=nodes("w2", "w3"))
    assert new_risks(SITE, rescheduled(exchanged, ["w1"], {})) == Impact()
    assert new_risks(SITE, rescheduled(SITE, [], {"web": 1})) == Impact(restarting=("web",))
    assert new_risks(SITE, replace(SITE, gateways={"g1": "192.0.2.1"})) == Impact(addresses=("192.0.2.1",))
    assert new_risks(SITE, replace(SITE, api_servers=frozenset({"c1"}))) == Impact(api=True)


def test_dns_beside_a_single_worker_has_the_control_planes() -> None:
    before = replace(SITE, workloads={"dns": Workload(("w1", "w2"), replica=asking(**TOLERANT))}, volumes={})
    single = replace(before, nodes=nodes("w1") | nodes("c1", taints=[TAINT]))
    assert new_risks(before, rescheduled(single, ["w2"], {})) == Impact()
    assert impact_of(rescheduled(single, ["w2"], {"dns": 1}), "w1") == Impact(restarting=("dns",))


def required(kind: str, terms: object) -> dict[str, Any]:
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": terms}}}


ONLY_W1 = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "host", "operator": "In", "values": ["w1"]}]}]}
APART = [{"topologyKey": "host", "labelSelector": {"matchLabels": {"app": "any"}}}]
LARGE = {"resources": {"requests": {"memory": "3Gi"}}}


@pytest.mark.parametrize(
    ("replica", "other", "neighbours", "restarts"),
    [
        (asking(), nodes("w2", taints=[TAINT]), [], False),
        (asking(**TOLERANT), nodes("w2", taints=[TAINT]), [], True),
        (asking(), nodes("w2", unschedulable=True), [], False),
        (asking(nodeSelector={"host": "w1"}), nodes("w2"), [], False),
        (asking(**required("nodeAffinity", ONLY_W1)), nodes("w2"), [], False),
        (asking(**required("podAntiAffinity", APART)), nodes("w2"), [asking(node="w2")], False),
        (asking("1Gi", "1Gi"), nodes("w2"), [asking("2Gi", node="w2")], True),
        (asking("1Gi", "1Gi"), nodes("w2"), [asking("2100Mi", node="w2")], False),
        (asking("2Gi", initContainers=[LARGE]), nodes("w2"), [], True),
        (asking("2Gi", initContainers=[LARGE]), nodes("w2", memory="2Gi"), [], False),
        (asking("2Gi", initContainers=[LARGE | {"restartPolicy": "Always"}]), nodes("w2"), [], False),
        (asking(), nodes("w2"), [asking(node="w2")] * 4, False),
    ],
)
def test_a_restart_needs_a_machine_that_takes_the_pod(
    replica: Pod, other: dict[str, Object], neighbours: list[Pod], restarts: bool
) -> None:
    workloads = {"web": Workload(("w1",), replica=replica)}
    topology = replace(SITE, nodes=nodes("w1") | other, workloads=workloads, other_pods=neighbours)
    assert impact_of(topology, "w1") == (Impact(restarting=("web",)) if restarts else Impact(stopping=("web",)))


def test_the_pods_of_a_dead_machine_compete_for_room() -> None:
    large, spread = Workload(("w1",), replica=asking("3Gi")), Workload(("w1", "w2"), replica=asking("1Gi"))
    assert impact_of(replace(SITE, workloads={"a": large, "b": large}), "w1") == Impact(("a",), stopping=("b",))
    assert impact_of(replace(SITE, workloads={"a": large, "b": spread}), "w1") == Impact(stopping=("a",))


def test_a_plan_does_not_count_on_a_tainted_machine() -> None:
    reserved, before = nodes("gpu", taints=[TAINT]), replace(SITE, workloads={"web": Workload(("w1", "w2"))})
    after = rescheduled(replace(before, nodes=nodes("w1") | reserved), ["w2"], {})
    assert new_risks(before, after) == Impact(stopping=("web",))
