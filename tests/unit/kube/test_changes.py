"""The timeline: what objects and events tell, and how it becomes one line for each act."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import msgspec
import pytest

from core.api.live.changes import Change, ChangeType
from core.api.live.comparison import FieldDifference
from core.api.objects import ClusterRef, Kind, Target
from core.kube.changes.events import event_changes, scalings
from core.kube.changes.fields import describe_fields, differences, hide_in_spec, managed_names
from core.kube.changes.merging import merge
from core.kube.changes.objects import node_changes, object_changes, pod_changes, spec_change
from core.kube.changes.releases import release_changes
from core.kube.changes.revisions import TemplateRevision, rollouts
from core.kube.changes.subjects import Subject, subject_of
from core.kube.changes.traces import Edit, MetadataTraceRows, NodeTrace, Trace, manifest_rows, node_rows, pod_rows
from core.kube.rows import EventRow, Metadata
from core.kube.tables.kinds import DEPLOYMENT, NODE, POD, SECRET

REF = ClusterRef("lab", "alpha")
NOON = datetime(2026, 7, 1, 12, tzinfo=UTC).timestamp()
WEB = Subject(Target(REF, DEPLOYMENT, "web", "shop", "u1"))


def at(seconds: float) -> str:
    """A time of the API, relative to noon."""
    return datetime.fromtimestamp(NOON + seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def template(image: str, **env: str) -> dict[str, Any]:
    variables = [{"name": name, "value": value} for name, value in env.items()]
    return {"spec": {"containers": [{"name": "site", "image": image, "env": variables}]}}


def told(changes: Any) -> list[tuple[str, str, str]]:
    return [(change.what, change.text, change.who) for change in changes]


def event(
    reason: str, message: str, seconds: float, *, kind: str = "Deployment", name: str = "web", **more: Any
) -> EventRow:
    body = {
        "metadata": {"name": f"{name}.{seconds}"},
        "involvedObject": {"kind": kind, "namespace": "shop", "name": name},
        "reason": reason,
        "message": message,
        "lastTimestamp": at(seconds),
        **more,
    }
    return msgspec.convert(body, EventRow, strict=False)


# What objects tell


def test_managers_of_fields_tell_who_edited_what_and_when() -> None:
    fields: dict[str, Any] = {
        "f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"site"}': {".": {}, "f:image": {}}}}}}
    }
    managers = [
        {"manager": "helm", "time": at(-900), "fieldsV1": {"f:spec": {"f:replicas": {}}}},
        {"manager": "kubectl-set", "time": at(-60), "fieldsV1": fields},
        {"manager": "kube-controller-manager", "time": at(-1), "subresource": "status", "fieldsV1": {"f:status": {}}},
    ]
    metadata = {"name": "web", "namespace": "shop", "creationTimestamp": at(-9000), "managedFields": managers}
    body = msgspec.Raw(msgspec.json.encode({"metadata": metadata, "spec": {"replicas": 2}}))
    row = manifest_rows(NOON - 600).event(body)
    assert row.edits == (Edit(NOON - 60, "kubectl-set", ("spec.template.spec.containers[site].image",)),)
    assert told(object_changes(WEB, row, NOON - 600)) == [("edit", "site image", "kubectl-set")]


def test_values_of_secrets_are_never_read() -> None:
    metadata = {"name": "keys", "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "hunter2"}}
    table = {"kind": "Table", "rows": [{"cells": ["keys", "Opaque", 1], "object": {"metadata": metadata}}]}
    assert b"hunter2" not in msgspec.json.encode(MetadataTraceRows(0).event(msgspec.Raw(msgspec.json.encode(table))))


def test_differences_name_variables_and_hide_those_that_are_secret() -> None:
    before, after = (
        template("shop/web:1.4", LOG="info", DB_PASSWORD="old"),
        template("shop/web:1.5", LOG="debug", DB_PASSWORD="new", A="1"),
    )
    changed_fields = differences(before, after, "spec.template")
    text = describe_fields(changed_fields)
    assert text == (
        "site image shop/web:1.4 → 1.5, site LOG info → debug, site DB_PASSWORD [hidden] → [hidden, changed], site A: 1"
    )
    kept = hide_in_spec(msgspec.json.encode({"template": after}))
    assert b"debug" in kept and b"new" not in kept


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ({"replicas": 2}, {"replicas": 5}, ("scale", "2 → 5 replicas", "ada")),
        ({"template": template("web:1")}, {"template": template("web:2")}, ("rollout", "site image web:1 → 2", "ci")),
        ({"paused": True}, {}, ("edit", "paused removed", "ci")),
    ],
)
def test_two_versions_tell_what_their_last_editor_did(before: Any, after: Any, expected: tuple[str, str, str]) -> None:
    edits = (Edit(NOON, "ci", ("spec.template",)),)
    row = Trace(Metadata(name="web"), edits, msgspec.json.encode(after), scaled_by="ada")
    assert told(spec_change(WEB, msgspec.json.encode(before), row, NOON)) == [expected]


def test_revisions_tell_rollouts_and_a_way_back() -> None:
    first_template, two = template("web:1"), template("web:2")
    kept = [
        TemplateRevision(1, NOON - 900, first_template),
        TemplateRevision(2, NOON - 300, two),
        TemplateRevision(3, NOON - 900, first_template),
    ]
    timeline = list(rollouts(WEB, kept, NOON - 600, edits=[NOON - 10]))
    assert [(change.time - NOON, change.text) for change in timeline] == [
        (-300, "site image web:1 → 2"),
        (-10, "rolled back: site image web:2 → 1"),
    ]


def test_pods_tell_restarts_and_evictions() -> None:
    ended = {"exitCode": 137, "reason": "OOMKilled", "finishedAt": at(-30)}
    old = {"exitCode": 1, "reason": "Error", "finishedAt": at(-3000)}
    status = {
        "conditions": [
            {
                "type": "DisruptionTarget",
                "status": "True",
                "reason": "EvictionByEvictionAPI",
                "lastTransitionTime": at(-5),
            }
        ],
        "containerStatuses": [
            {"name": "site", "restartCount": 4, "lastState": {"terminated": ended}},
            {"name": "proxy", "restartCount": 1, "lastState": {"terminated": old}},
        ],
    }
    owner = {"kind": "ReplicaSet", "name": "web-6c9f7d4b5", "uid": "r", "controller": True}
    labels = {"pod-template-hash": "6c9f7d4b5"}
    metadata = {"name": "web-6c9f7d4b5-x2kqp", "namespace": "shop", "ownerReferences": [owner], "labels": labels}
    row = pod_rows(0).event(msgspec.Raw(msgspec.json.encode({"metadata": metadata, "status": status})))
    this = subject_of(REF, POD, row.metadata)
    timeline = list(pod_changes(this, row, NOON - 600))
    assert this.owner == "Deployment web"
    assert [(change.what, change.text) for change in timeline] == [
        ("restart", "site: exit 137 OOMKilled"),
        ("eviction", "evicted, as by a drain"),
    ]


def test_nodes_tell_their_conditions_and_who_cordoned_them() -> None:
    managers = [{"manager": "kubectl-cordon", "time": at(-20), "fieldsV1": {"f:spec": {"f:unschedulable": {}}}}]
    conditions = [
        {"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown", "lastTransitionTime": at(-50)},
        {"type": "DiskPressure", "status": "False", "lastTransitionTime": at(-5000)},
    ]
    body = {
        "metadata": {"name": "kube-1", "managedFields": managers},
        "spec": {"unschedulable": True},
        "status": {"conditions": conditions},
    }
    row = node_rows(NOON - 600).event(msgspec.Raw(msgspec.json.encode(body)))
    assert isinstance(row, NodeTrace)
    assert told(node_changes(subject_of(REF, NODE, row.metadata), row, NOON - 600)) == [
        ("node", "Ready unknown: NodeStatusUnknown", ""),
        ("node", "cordoned", "kubectl-cordon"),
    ]


def test_helm_releases_are_told_by_their_labels() -> None:
    labels = {"owner": "helm", "name": "shop", "version": "3", "status": "deployed", "createdAt": str(int(NOON))}
    this = Subject(Target(REF, SECRET, "sh.helm.release.v1.shop.v3", "shop"))
    assert told(release_changes(this, Trace(Metadata(labels=labels)), NOON - 600)) == [
        ("release", "shop: revision 3 deployed", "helm")
    ]
    replaced = Trace(Metadata(labels=labels | {"status": "superseded"}))
    assert not list(release_changes(this, replaced, NOON - 600))


# What events tell


def scaled(replicas: str, before: int, after: int, seconds: float) -> EventRow:
    way = "up" if after > before else "down"
    return event("ScalingReplicaSet", f"Scaled {way} replica set {replicas} from {before} to {after}", seconds)


def test_steps_of_a_rollout_are_no_scalings() -> None:
    rolling = [scaled("b", 0, 1, -60), scaled("a", 2, 1, -60), scaled("b", 1, 2, -58), scaled("a", 1, 0, -55)]
    recreated = [scaled("b", 2, 0, -40), scaled("c", 0, 2, -30)]
    later = [scaled("c", 2, 5, -10)]
    assert [change.text for change in scalings(REF, [*rolling, *recreated, *later], NOON - 600)] == ["2 → 5 replicas"]


def test_events_of_gone_pods_still_name_their_deployment() -> None:
    row = event(
        "Preempted", "Preempted by pod u on node kube-1", -5, kind="Pod", name="web-6c9f7d4b5-x2kqp", type="Normal"
    )
    timeline = list(event_changes(REF, row, NOON - 600))
    assert [(change.what, change.owner, change.health) for change in timeline] == [
        ("eviction", "Deployment web", "warn")
    ]
    assert not list(event_changes(REF, event("Pulled", "Container image", -5, type="Normal"), NOON - 600))


# One line for each act


def change(what: ChangeType, seconds: float, text: str = "", **more: Any) -> Change:
    return WEB.change(what, NOON + seconds, text, **more)


def test_an_edit_its_rollout_and_our_journal_are_one_act() -> None:
    field = FieldDifference("spec.template.spec.containers[site].image", "web:1", "web:2")
    timeline = merge(
        [
            change("operation", -10, "set-image: done", who="ada"),
            change("edit", -10, "site image", who="gondolier"),
            change("rollout", -9, "site image web:1 → 2", fields=(field,)),
            change("scale", -9, "2 → 5 replicas", who="autoscaler"),
            change("edit", -60, "labels", who="ci"),
        ]
    )
    assert told(timeline) == [
        ("rollout", "site image web:1 → 2", "ada"),
        ("scale", "2 → 5 replicas", "autoscaler"),
        ("edit", "labels", "ci"),
    ]


def test_the_same_trouble_of_many_pods_is_one_line() -> None:
    kind = Kind("Pod", "pods", "v1")
    pods = [Subject(Target(REF, kind, f"web-{number}", "shop"), "Deployment web") for number in range(3)]
    timeline = merge(
        pod_subject.change("restart", NOON - number, "site: exit 3", details=(pod_subject.target.name,))
        for number, pod_subject in enumerate(pods)
    )
    assert [(line.count, line.time, line.details) for line in timeline] == [(3, NOON, ("web-0", "web-1", "web-2"))]


def test_names_of_managed_fields() -> None:
    fields = {"f:data": {".": {}, "f:level": {}}, "f:metadata": {"f:finalizers": {'v:"a"': {}}}}
    assert managed_names(msgspec.json.encode(fields)) == ("data.level", 'metadata.finalizers["a"]')
