"""Live objects of the lab, as typed rows like those that the backend creates from the API's JSON."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import msgspec

from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef
from core.api.tables import LiveRow, SourceState, TableQuery
from core.kube.helm.table import SHAPE, ReleaseRow
from core.kube.rows import Metadata
from core.kube.tables.kinds import CUSTOM, SECRET, TYPED, TypedKind
from core.kube.trees.building import container_lines
from core.kube.trees.containers import DetailedPodRow
from core.kube.trees.listing import containers_shape
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.fakes.live import FakeListing

KINDS = {typed.kind.kind: typed for typed in (*TYPED, *CUSTOM)}


def live_row(kind: str, document: Mapping[str, Any], cluster: ClusterRef = ALPHA) -> LiveRow:
    """Create a row of this kind."""
    typed = KINDS[kind]
    row = msgspec.convert(document, typed.row)
    metadata = row.metadata
    return LiveRow(f"{cluster} {metadata.namespace}/{metadata.name}", cluster, typed.kind, row)


def stamp(age: float) -> str:
    """The time this many seconds before noon, in the API's format."""
    return datetime.fromtimestamp(NOON - age, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def pod(
    name: str,
    *,
    namespace: str = "default",
    node: str = "kube-2",
    phase: str = "Running",
    restarts: int = 0,
    restarted: float | None = None,
    resources: Mapping[str, Any] | None = None,
    owner: str = "ReplicaSet",
    labels: Mapping[str, str] | None = None,
    cluster: ClusterRef = ALPHA,
    version: int = 1,
    address: str = "10.1.2.3",
) -> LiveRow:
    """A pod with one container; its last restart was `restarted` seconds before noon."""
    ready = phase == "Running"
    owners = [{"kind": owner, "name": "web-6c9f7d4b5", "uid": "r-1", "controller": True}] if owner else []
    state = {"running": {}} if ready else {"waiting": {"reason": phase}}
    last = {} if restarted is None else {"terminated": {"exitCode": 1, "finishedAt": stamp(restarted)}}
    container = {"name": "site", "ready": ready, "restartCount": restarts, "state": state, "lastState": last}
    return live_row(
        "Pod",
        {
            "metadata": {
                "name": name,
                "namespace": namespace,
                "uid": f"uid-{name}",
                "resourceVersion": str(version),
                "creationTimestamp": stamp(260),
                "labels": dict(labels or {"id": "web"}),
                "ownerReferences": owners,
            },
            "spec": {
                "nodeName": node,
                "containers": [{"name": "site", "image": "nginx:1.29", "resources": resources or {}}],
            },
            "status": {
                "phase": "Running" if phase not in ("Pending", "Succeeded") else phase,
                "podIP": address,
                "containerStatuses": [container | {"image": "nginx:1.29"}],
            },
        },
        cluster,
    )


def deployment(name: str, replicas: int = 2, *, paused: bool = False, owner: str = "") -> LiveRow:
    """A Deployment that selects pods by a label with its name; `owner` is a controller of another kind."""
    owners = [{"kind": owner, "name": name, "uid": "o-1", "controller": True}] if owner else []
    return live_row(
        "Deployment",
        {
            "metadata": {
                "name": name,
                "namespace": "default",
                "uid": f"d-{name}",
                "creationTimestamp": stamp(4000),
                "ownerReferences": owners,
            },
            "spec": {
                "replicas": replicas,
                "paused": paused,
                "selector": {"matchLabels": {"id": name}},
                "template": {"spec": {"containers": [{"name": "site", "image": "nginx:1.29"}]}},
            },
            "status": {"replicas": replicas, "readyReplicas": replicas, "availableReplicas": replicas},
        },
    )


def node(name: str, *, unschedulable: bool = False) -> LiveRow:
    """A ready node."""
    return live_row(
        "Node",
        {
            "metadata": {"name": name, "uid": f"n-{name}", "creationTimestamp": stamp(90000)},
            "spec": {"unschedulable": unschedulable},
            "status": {
                "conditions": [{"type": "Ready", "status": "True"}],
                "nodeInfo": {"kubeletVersion": "v1.36.4"},
                "allocatable": {"cpu": "4", "memory": "8Gi"},
            },
        },
    )


def warning(name: str, reason: str, message: str) -> LiveRow:
    """An event about a pod."""
    return live_row(
        "Event",
        {
            "metadata": {"name": f"{name}.1", "namespace": "default", "uid": f"e-{name}"},
            "involvedObject": {"kind": "Pod", "name": name, "namespace": "default"},
            "type": "Warning",
            "reason": reason,
            "message": message,
            "lastTimestamp": stamp(30),
            "count": 3,
        },
    )


def listing(kind: str, rows: Iterable[LiveRow], **query: Any) -> FakeListing:
    """A completely loaded table with these rows."""
    typed: TypedKind = KINDS[kind]
    table_query = TableQuery((ALPHA,), typed.kind.resource, **query)
    by_key = {row.key: row for row in rows}
    return FakeListing(table_query, typed.shape, by_key, [SourceState(ALPHA, "", synced=True)])


def pods() -> list[LiveRow]:
    """The lab's pods."""
    return [
        pod("web-6c9f7d4b5-x2kqp"),
        pod("web-6c9f7d4b5-k8wzn", node="kube-3"),
        pod("queue-7d9c5b-m4rtl", phase="CrashLoopBackOff", restarts=6, labels={"id": "queue"}),
        pod("coredns-5d78c9869d-abcde", namespace="kube-system", labels={"k8s-app": "kube-dns"}),
    ]


def containers(pod: LiveRow) -> FakeListing:
    """The table of a pod's containers."""
    detailed = replace(pod, row=msgspec.convert(msgspec.to_builtins(pod.row), DetailedPodRow))
    return replace(listing("Pod", container_lines(detailed)), shape=containers_shape(one_pod=True))


def listings() -> dict[str, FakeListing]:
    """Tables by the names that the console uses in queries."""
    return {
        "pods": listing("Pod", pods()),
        "containers": containers(pods()[-1]),
        "nodes": listing("Node", [node("kube-2"), node("kube-3", unschedulable=True)]),
        "deployments": listing("Deployment", [deployment("web"), deployment("queue", 1)]),
        "events": listing("Event", [warning("queue-7d9c5b-m4rtl", "BackOff", "restarting failed container")]),
    }


def release(name: str, revision: int = 4, status: str = "deployed") -> LiveRow:
    """A Helm release."""
    metadata = Metadata(name=name, namespace="default", uid=f"h-{name}")
    updated = datetime.fromtimestamp(NOON - 7200, UTC)
    row = ReleaseRow(metadata, revision, status, updated, SECRET, f"{name}-1.2.0", "1.29")
    return LiveRow(f"{ALPHA} default/{name}", ALPHA, RELEASE, row)


def releases() -> FakeListing:
    """The lab's Helm releases: one in its fourth revision, one in its first, and one that failed."""
    by_key = {row.key: row for row in (release("web"), release("once", 1), release("queue", 2, "failed"))}
    return FakeListing(TableQuery((ALPHA,), RELEASE.resource), SHAPE, by_key, [SourceState(ALPHA, "", synced=True)])
