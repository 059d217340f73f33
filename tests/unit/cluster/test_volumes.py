"""Which copy of a volume is its data, which node it goes to, and what the condition says."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from core.cluster.volumes.condition import REMINDER_SECONDS, volumes_condition
from core.cluster.volumes.copies import Survey, empty_stamp
from core.cluster.volumes.local import HOSTNAME, LOST, ROOTS, LocalVolume
from core.cluster.volumes.placement import Placement
from core.cluster.volumes.scheduling import Pod
from core.kube.client.api import Object
from core.machines.directory_trees import Tree


def volume(claim: str, node: str, directory: str = "") -> LocalVolume:
    reference = {"namespace": "default", "name": claim, "uid": f"uid-{claim}"}
    spec = {"claimRef": reference, "hostPath": {"path": directory or f"{ROOTS[0]}/{claim}"}}
    return LocalVolume({"metadata": {"name": claim}, "spec": spec}, node)


def pod(*claims: str, **fields: Any) -> Pod:
    volumes = [{"persistentVolumeClaim": {"claimName": claim}} for claim in claims]
    return Pod("default", {"app": "db"}, {"volumes": volumes, **fields})


def node(name: str, **spec: Any) -> Object:
    metadata = {"name": name, "labels": {HOSTNAME: name, "cores": name[-1]}}
    return {"metadata": metadata, "spec": spec, "status": {"allocatable": {"memory": "4Gi"}}}


def required(kind: str, rules: Any) -> dict[str, Any]:
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": rules}}}


def requesting(memory: str) -> dict[str, Any]:
    return {"containers": [{"resources": {"limits": {"memory": memory}}}]}


LEDGER = volume("ledger", "old")
NODES = {
    "n1": node("n1"),
    "n2": node("n2"),
    "n3": node("n3", taints=[{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]),
    "n4": node("n4", unschedulable=True),
}
APART = required("podAntiAffinity", [{"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": "db"}}}])
MANY_CORES = {"matchExpressions": [{"key": "cores", "operator": "Gt", "values": ["1"]}]}


@pytest.mark.parametrize(
    ("stamps", "holder"),
    [
        ({"old": ""}, "old"),
        ({"old": "", "new": "5 uid-ledger"}, "new"),
        ({"old": "10 uid-ledger", "new": "9 uid-ledger"}, "old"),
        ({"old": "5 uid-ledger", "new": "6"}, "new"),
        ({"old": "", "new": "5 uid-of-another-cluster"}, "old"),
        ({"old": empty_stamp(LEDGER), "new": "5 uid-ledger"}, "new"),
        ({"new": ""}, ""),
    ],
)
def test_the_latest_copy_of_the_same_claim_is_the_data(stamps: dict[str, str], holder: str) -> None:
    trees = {machine: {LEDGER.directory: Tree(False, 0o777, stamp)} for machine, stamp in stamps.items()}
    assert Survey([LEDGER], trees, {}).holder(LEDGER) == holder


@pytest.mark.parametrize(
    "directory", ["/mnt/disk", ROOTS[0], f"{ROOTS[0]}/..", f"{ROOTS[0]}/a/../../b", f"{ROOTS[1]}/a/"]
)
def test_only_our_directories_are_moved(directory: str) -> None:
    assert not volume("ledger", "old", directory).movable


@pytest.mark.parametrize(
    ("fields", "neighbour", "suitable"),
    [
        ({}, {}, ["n1", "n2"]),
        ({"tolerations": [{"key": "gpu", "value": "yes"}]}, {}, ["n1", "n2", "n3"]),
        ({"tolerations": [{"key": "gpu", "value": "no"}]}, {}, ["n1", "n2"]),
        ({"nodeSelector": {HOSTNAME: "n2"}}, {}, ["n2"]),
        (required("nodeAffinity", {"nodeSelectorTerms": [MANY_CORES]}), {}, ["n2"]),
        (APART, {}, ["n2"]),
        ({}, APART, ["n2"]),
        (requesting("3Gi"), requesting("2Gi"), ["n2"]),
        (requesting("5Gi"), {}, []),
    ],
)
def test_a_node_suits_if_the_pod_could_run_there(fields: Object, neighbour: Object, suitable: list[str]) -> None:
    """The neighbour is pending, and will run where its own volume is."""
    placement = Placement(
        NODES, [pod("ledger", **fields), pod("other", **neighbour)], [], [LEDGER, volume("other", "n1")]
    )
    assert [name for name in NODES if placement.suits(LEDGER, name)] == suitable


def test_a_volume_follows_those_that_share_a_pod_with_it() -> None:
    volumes = [LEDGER, volume("log", "old"), volume("index", "n2"), volume("alone", "old")]
    placement = Placement(NODES, [pod("ledger", "log"), pod("log", "index")], [], volumes)
    assert [member.name for member in placement.colocated(LEDGER)] == ["ledger", "log", "index"]
    assert placement.ranked(LEDGER, NODES, NODES)[0] == "n2"
    assert [member.name for member in placement.strays(LEDGER, NODES)] == ["ledger", "log"]
    assert placement.ranked(volumes[-1], NODES, NODES)[0] == "n1"


def test_a_volume_avoids_the_data_of_another_replica_even_on_a_stand_in() -> None:
    volumes, workers = [LEDGER, volume("other", "n1")], ["n1"]
    strangers = [pod("ledger"), pod("other")]
    replicas = [replace(each, replica_of="uid-of-database") for each in strangers]
    assert Placement(NODES, strangers, [], volumes).ranked(LEDGER, NODES, workers)[:2] == ["n1", "n2"]
    assert Placement(NODES, replicas, [], volumes).ranked(LEDGER, NODES, workers)[:2] == ["n2", "n1"]


def test_the_reminder_of_a_loss_ends() -> None:
    lost = LEDGER.annotated({LOST: json.dumps({"node": "kube-2", "time": 1000})})
    reasons = [volumes_condition([lost], ["old"], now).reason for now in (1000, 1001 + REMINDER_SECONDS)]
    assert reasons == ["StartedEmpty", "OnTheirNodes"]
