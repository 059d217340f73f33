"""Tests of the node lifecycle controller."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.controllers import node_lifecycle
from core.simulator.kubernetes.controllers.changes import Change, Delete, Emit, RequeueAfter, SetStatus, Update
from core.simulator.kubernetes.controllers.node_lifecycle import Heartbeats
from core.simulator.kubernetes.unstructured import Object, format_time
from tests.simulator.kubernetes.builders import NOW, pod, row


def node(status: str = "True", taints: list[Object] | None = None, **spec: Any) -> Object:
    ready = {
        "type": "Ready",
        "status": status,
        "lastHeartbeatTime": format_time(NOW),
        "lastTransitionTime": format_time(NOW),
    }
    spec |= {"taints": taints} if taints else {}
    return {"metadata": {"name": "kube-2"}, "spec": spec, "status": {"conditions": [ready]}}


def changes(manifest: Object, *pods: Object, silent: bool = False, now: float = NOW) -> list[Change]:
    rows = [row(entry) for entry in pods]
    planned = node_lifecycle.reconcile(manifest, rows, silent=silent, grace=5, time_scale=1, now=now)
    return [entry for entry in planned if not isinstance(entry, RequeueAfter)]


def taints(planned: list[Change]) -> set[tuple[str, str]]:
    update = next(change.object for change in planned if isinstance(change, Update))
    return {(taint["key"], taint["effect"]) for taint in update["spec"].get("taints", ())}


def test_silent_node_becomes_unknown_and_unreachable() -> None:
    planned = changes(node(), silent=True)
    status = next(entry.status for entry in planned if isinstance(entry, SetStatus))
    assert {entry["status"] for entry in status["conditions"]} == {"Unknown"}
    assert taints(planned) == {(node_lifecycle.UNREACHABLE, "NoSchedule"), (node_lifecycle.UNREACHABLE, "NoExecute")}
    assert [entry.reason for entry in planned if isinstance(entry, Emit)] == ["NodeNotReady"]


def test_node_that_reports_not_ready_is_tainted() -> None:
    planned = changes(node("False"))
    assert taints(planned) == {(node_lifecycle.NOT_READY, "NoSchedule"), (node_lifecycle.NOT_READY, "NoExecute")}


def test_recovered_node_loses_only_the_controllers_taints() -> None:
    manual = {"key": "mine", "effect": "NoSchedule"}
    automatic = {"key": node_lifecycle.UNREACHABLE, "effect": "NoExecute", "timeAdded": format_time(NOW)}
    assert taints(changes(node(taints=[manual, automatic]))) == {("mine", "NoSchedule")}


def test_a_cordoned_node_is_tainted() -> None:
    assert taints(changes(node(unschedulable=True))) == {(node_lifecycle.CORDONED, "NoSchedule")}


def test_unchanged_node_causes_no_changes() -> None:
    assert changes(node()) == []


def unreachable(since: float) -> Object:
    taint = {"key": node_lifecycle.UNREACHABLE, "timeAdded": format_time(since)}
    return node("Unknown", [{**taint, "effect": "NoSchedule"}, {**taint, "effect": "NoExecute"}])


@pytest.mark.parametrize(
    ("toleration", "leaves"),
    [
        (None, True),
        ({"key": node_lifecycle.UNREACHABLE, "operator": "Exists", "effect": "NoExecute"}, False),
        ({"operator": "Exists", "tolerationSeconds": 60}, True),
        ({"operator": "Exists", "tolerationSeconds": 600}, False),
    ],
)
def test_pods_are_evicted_after_their_toleration_ends(toleration: Object | None, leaves: bool) -> None:
    spec = {"tolerations": [toleration]} if toleration else {}
    planned = changes(unreachable(NOW - 120), pod("a", spec=spec), silent=True)
    assert any(isinstance(change, Delete) for change in planned) is leaves


def test_silence_is_measured_by_the_controllers_clock() -> None:
    heartbeats = Heartbeats(grace=5)
    assert not heartbeats.is_silent("a", "one", NOW)
    assert not heartbeats.is_silent("a", "one", NOW + 4)
    assert heartbeats.is_silent("a", "one", NOW + 6)
    assert not heartbeats.is_silent("a", "two", NOW + 7)


def test_nodes_are_not_silent_after_a_pause_of_the_controller() -> None:
    heartbeats = Heartbeats(grace=5)
    heartbeats.is_silent("a", "one", NOW)
    assert not heartbeats.is_silent("a", "one", NOW + 100)
