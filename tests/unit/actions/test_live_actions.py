"""The actions on live objects: their keys and their guards."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from core.actions import ACTIONS, COMPONENT_ACTIONS, LIVE_ACTIONS, Selection, action
from core.actions.live import SUBJECTS, subjects_of
from core.api.objects import ClusterRef, Kind, Rights, Target
from core.api.status import ComponentStatus, EnvironmentStatus, NodeStatus

ALPHA = ClusterRef("lab", "alpha")
TAKEN = {"ctrl+a", "ctrl+b", "ctrl+space", "ctrl+d", "ctrl+k", "ctrl+z"}


def _row(**parts: Any) -> Any:
    return SimpleNamespace(**{key: SimpleNamespace(**fields) for key, fields in parts.items()})


def _target(kind: str, resource: str, row: Any = None, version: str = "v1") -> Target:
    return Target(ALPHA, Kind(kind, resource, version), "web", "default", "uid", row=row)


def _selection(*targets: Target, **others: Any) -> Selection:
    machines = (NodeStatus("kube-2", "worker", True, "10.0.0.2"),)
    cluster = ComponentStatus("alpha", "KubernetesCluster", nodes=machines)
    status = EnvironmentStatus("lab", "ready", "nspawn", False, (cluster,), deployed=True)
    return Selection(status, objects=targets, **others)


def test_ids_are_unique_and_no_key_is_taken_by_terminals() -> None:
    ids = [candidate.id for candidate in (*ACTIONS, *LIVE_ACTIONS)]
    assert len(ids) == len(set(ids))
    assert not {candidate.key for candidate in LIVE_ACTIONS} & TAKEN


def test_only_actions_of_the_command_line_have_a_gondolier_command() -> None:
    cluster = ComponentStatus("alpha", "KubernetesCluster")
    selection = Selection(EnvironmentStatus("lab", "ready", "nspawn", False, (cluster,)), cluster)
    offered = [candidate for candidate in (*ACTIONS, *LIVE_ACTIONS) if "KubernetesCluster" in candidate.kinds]
    commands = {candidate.id: candidate.command(selection) for candidate in offered}
    assert commands["inside"] == ""
    assert commands["scale-workers-up"] == "gondolier action lab/alpha scale-workers-up"
    assert {name for name, command in commands.items() if command} <= set(COMPONENT_ACTIONS)


def test_all_actions_of_a_key_are_harmless_or_none_is() -> None:
    dangers: dict[str, set[bool]] = {}
    for candidate in (*ACTIONS, *LIVE_ACTIONS):
        if candidate.key:
            dangers.setdefault(candidate.key, set()).add(candidate.danger == "none")
    assert all(len(verdicts) == 1 for verdicts in dangers.values()), dangers


@pytest.mark.parametrize("kind", [*SUBJECTS, "ConfigMap"])
def test_a_key_has_one_action_on_each_kind(kind: str) -> None:
    offered = [
        candidate
        for candidate in LIVE_ACTIONS
        if candidate.key and candidate.subjects & set(subjects_of(Kind(kind, "", "")))
    ]
    keys = [candidate.key for candidate in offered]
    assert len(keys) == len(set(keys))


def test_a_read_only_environment_refuses_changes_but_not_reads() -> None:
    target = _target("Deployment", "deployments", version="apps/v1")
    selection = _selection(target, read_only=frozenset({"lab"}))
    assert action("describe").refusal(selection) is None
    assert "read-only" in str(action("restart").refusal(selection))


def test_only_bulk_actions_accept_several_objects() -> None:
    pods = [_target("Pod", "pods"), _target("Pod", "pods")]
    assert action("delete").refusal(_selection(*pods)) is None
    assert "one at a time" in str(action("yaml").refusal(_selection(*pods)))


def test_a_denied_access_review_is_the_reason() -> None:
    target = _target("Deployment", "deployments", version="apps/v1")
    right = action("scale").needs[0].of(target)
    assert (right.resource, right.group, right.subresource) == ("deployments", "apps", "scale")
    selection = _selection(target, rights=Rights({(ALPHA, right): "you may not"}))
    assert action("scale").refusal(selection) == "you may not"
    assert action("restart").refusal(selection) is None


def test_an_object_with_a_controller_is_not_scaled() -> None:
    owner = SimpleNamespace(kind="Deployment", name="web", controller=True)
    row = _row(metadata={"owner_references": (owner,)}, spec={"replicas": 2})
    target = _target("ReplicaSet", "replicasets", row, "apps/v1")
    assert "belongs to Deployment web" in str(action("scale-up").refusal(_selection(target)))


def test_a_workload_with_zero_replicas_is_not_scaled_down() -> None:
    row = _row(metadata={"owner_references": ()}, spec={"replicas": 0})
    target = _target("Deployment", "deployments", row, "apps/v1")
    assert "already has 0 replicas" in str(action("scale-down").refusal(_selection(target)))
    assert action("scale-up").refusal(_selection(target)) is None


def test_a_paused_rollout_must_be_resumed_first() -> None:
    target = _target("Deployment", "deployments", _row(spec={"paused": True}), "apps/v1")
    assert "resume it first" in str(action("restart").refusal(_selection(target)))
    assert "resume it first" in str(action("undo").refusal(_selection(target)))
    assert action("hold").refusal(_selection(target)) is None
    assert "cannot be paused" in str(action("hold").refusal(_selection(_target("DaemonSet", "daemonsets"))))


def test_a_finished_pod_has_no_shell() -> None:
    target = _target("Pod", "pods", _row(status={"phase": "Succeeded"}))
    assert "has finished" in str(action("shell").refusal(_selection(target)))


def test_there_is_no_previous_log_without_a_restart() -> None:
    never = _row(status={"container_statuses": (SimpleNamespace(restart_count=0),)})
    once = _row(status={"container_statuses": (SimpleNamespace(restart_count=1),)})
    assert "no container" in str(action("previous-logs").refusal(_selection(_target("Pod", "pods", never))))
    assert action("previous-logs").refusal(_selection(_target("Pod", "pods", once))) is None


def test_cordon_and_uncordon_exclude_each_other() -> None:
    open_node = _target("Node", "nodes", _row(spec={"unschedulable": False}))
    closed = _target("Node", "nodes", _row(spec={"unschedulable": True}))
    assert action("cordon").refusal(_selection(open_node)) is None
    assert "not cordoned" in str(action("uncordon").refusal(_selection(open_node)))
    assert "already cordoned" in str(action("cordon").refusal(_selection(closed)))
    assert action("uncordon").refusal(_selection(closed)) is None


def test_the_node_of_a_declared_machine_is_not_deleted() -> None:
    node = Target(ALPHA, Kind("Node", "nodes", "v1", namespaced=False), "kube-2")
    stray = Target(ALPHA, Kind("Node", "nodes", "v1", namespaced=False), "stranger")
    assert "scale the cluster down" in str(action("delete").refusal(_selection(node)))
    assert action("delete").refusal(_selection(stray)) is None


def test_a_pod_without_controller_is_not_recreated() -> None:
    target = _target("Pod", "pods", _row(metadata={"owner_references": ()}))
    assert "no controller that would recreate it" in str(action("recreate").refusal(_selection(target)))


def test_an_unscheduled_pod_has_no_node_to_show() -> None:
    target = _target("Pod", "pods", _row(spec={"node_name": ""}))
    assert "not scheduled to a node" in str(action("show-node").refusal(_selection(target)))
