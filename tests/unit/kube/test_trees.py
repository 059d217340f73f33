"""Trees: which line stands below which, and what it says about its object."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from core.api.live.trees import TreeRow
from core.api.objects import ClusterRef, Kind
from core.api.tables import LiveRow
from core.kube.client.decoding import TypedRows
from core.kube.rows import AnyRow
from core.kube.tables.kinds import CONFIG_MAP, INGRESS, SERVICE, known_kind, typed_kind
from core.kube.tables.server import server_shape
from core.kube.trees.building import TreeBuilder
from core.kube.trees.index import Index, IndexedObject
from core.kube.trees.linked import LinkedRows
from core.kube.trees.listing import WORKLOADS

ALPHA = ClusterRef("lab", "alpha")
LABELS = {"app": "shop"}
RUNNING = {"running": {"startedAt": "2026-01-01T00:00:00Z"}}


def _object(kind: str, name: str, owner: str = "", labels: Mapping[str, str] | None = None, **rest: Any) -> Any:
    owners = [{"kind": "Any", "name": owner, "uid": owner, "controller": True}] if owner else []
    metadata = {"name": name, "namespace": "default", "uid": f"{kind} {name}", "ownerReferences": owners}
    return {"kind": kind, "metadata": metadata | {"labels": dict(labels or {})}, **rest}


def _pod(name: str, owner: str = "", **spec: Any) -> Any:
    containers = [{"name": "app", "image": "shop:1"}]
    statuses = [{"name": "app", "ready": True, "state": RUNNING}]
    status = {"phase": "Running", "containerStatuses": statuses}
    return _object("Pod", name, owner, LABELS, spec={"containers": containers, **spec}, status=status)


def _deployment(**template: Any) -> list[Any]:
    inside = {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "app"}], **template}}
    spec, status = {"replicas": 1, "template": inside}, {"replicas": 1, "readyReplicas": 1}
    return [
        _object("Deployment", "shop", spec=spec, status=status),
        _object("ReplicaSet", "shop-1", "Deployment shop", spec={**spec, "replicas": 0}),
        _object("ReplicaSet", "shop-2", "Deployment shop", spec=spec, status=status),
        _pod("shop-2-x", "ReplicaSet shop-2", **template),
    ]


def _grown(objects: Iterable[Any], *roots: Kind, unlisted: str = "") -> list[TreeRow]:
    index = Index()
    for manifest in objects:
        kind = known_kind(manifest["kind"].lower())
        assert kind is not None
        typed, body = typed_kind(kind), msgspec.Raw(msgspec.json.encode(manifest))
        linked = LinkedRows(typed.row).event(body) if typed else None
        row = linked.row if linked else TypedRows(AnyRow).event(body)
        live = LiveRow(manifest["metadata"]["uid"], ALPHA, kind, row)
        index.put(IndexedObject(live, linked.references, linked.labels) if linked else IndexedObject(live))

    def shape(kind: Kind) -> Any:
        typed = typed_kind(kind)
        return typed.shape if typed else server_shape(kind, ())

    grower = TreeBuilder(index, shape, lambda near, kind: kind.kind != unlisted)
    return sorted(grower.lines(roots or WORKLOADS, lambda row: True), key=lambda row: row.place)


def _text(rows: Iterable[TreeRow]) -> list[str]:
    return [f"{'  ' * row.depth}{row.what} {row.name}: {row.status}" for row in rows]


def test_a_workload_leads_to_its_containers_and_to_what_these_use() -> None:
    volumes = [{"name": "settings", "configMap": {"name": "settings"}}]
    rules = [{"host": "a", "http": {"paths": [{"backend": {"service": {"name": "front"}}}]}}]
    beside = [
        _object("ConfigMap", "settings"),
        _object("Service", "front", spec={"type": "ClusterIP", "selector": LABELS}),
        _object("Service", "other", spec={"selector": {"app": "shop", "tier": "x"}}),
        _object("Ingress", "outside", spec={"rules": rules, "tls": [{"secretName": "certificate"}]}),
    ]
    assert _text(_grown([*_deployment(volumes=volumes), *beside])) == [
        "Deployment shop: 1/1 ready",
        "  Service front: ClusterIP",
        "    Ingress outside: no address",
        "      Secret certificate: missing",
        "  ConfigMap settings: exists",
        "  ReplicaSet shop-2: 1/1 ready",
        "    Pod shop-2-x: Running",
        "      container app: running",
    ]


def test_only_what_is_known_to_be_missing_and_needed_is_a_fault() -> None:
    def source(name: str, optional: bool) -> Any:
        return {"secretRef": {"name": name, "optional": optional}}

    containers = [{"name": "app", "envFrom": [source("needed", False), source("spare", True)]}]
    objects = [_pod("alone", containers=containers, serviceAccountName="default")]
    said = {row.name: (row.status, row.health, row.note) for row in _grown(objects)}
    assert said["needed"] == ("missing", "bad", "variables of app")
    assert said["spare"] == ("missing", "done", "variables of app, optional")
    assert "default" not in said, "every pod gets it"
    hidden = {row.name: row.status for row in _grown(objects, unlisted="Secret")}
    assert hidden["needed"] == "unchecked"


def test_every_kind_of_container_has_its_state() -> None:
    waiting = {"waiting": {"reason": "CrashLoopBackOff"}}
    pod = _pod("p", initContainers=[{"name": "first"}, {"name": "mesh", "restartPolicy": "Always"}],
               ephemeralContainers=[{"name": "look"}])  # fmt: skip
    pod["status"] |= {
        "initContainerStatuses": [
            {"name": "first", "state": {"terminated": {"exitCode": 0, "reason": "Completed"}}},
            {"name": "mesh", "restartCount": 3, "image": "m", "state": waiting},
        ],
        "ephemeralContainerStatuses": [{"name": "look", "state": RUNNING}],
    }
    container_rows = _grown([pod])[1:]
    assert _text(container_rows) == [
        "  init container first: Completed",
        "  sidecar mesh: CrashLoopBackOff",
        "  container app: running",
        "  debug container look: running",
    ]
    assert [row.health for row in container_rows] == ["done", "bad", "good", "good"]
    assert container_rows[1].target.container == "mesh"
    assert container_rows[1].target.name == "p"


def test_a_tree_can_begin_at_services_and_ingresses() -> None:
    paths = [{"backend": {"service": {"name": name}}} for name in ("front", "gone")]
    objects = [
        *_deployment(),
        _object("Service", "front", spec={"type": "ClusterIP", "selector": LABELS}),
        _object("Ingress", "outside", spec={"rules": [{"http": {"paths": paths}}]}),
    ]
    lines = _text(_grown(objects, INGRESS))
    assert lines[:3] == ["Ingress outside: no address", "  Service front: ClusterIP", "    Pod shop-2-x: Running"]
    assert lines[-1] == "  Service gone: missing"
    assert _text(_grown(objects, SERVICE))[1] == "  Ingress outside: no address"


def test_a_removed_object_is_found_nowhere() -> None:
    index = Index()
    row = msgspec.convert(_object("ConfigMap", "a", "owner"), AnyRow)
    live = LiveRow("key", ALPHA, CONFIG_MAP, row)
    index.put(IndexedObject(live))
    assert index.named(live, CONFIG_MAP, "a") is not None
    index.remove("key")
    assert not index.of_kind(CONFIG_MAP)
    assert index.named(live, CONFIG_MAP, "a") is None
    assert not index._by_key
