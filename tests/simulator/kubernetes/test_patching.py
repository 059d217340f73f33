"""All patch formats; a failed patch never leaves an object partly changed."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import ApiError
from core.simulator.kubernetes.patching.apply import apply_manifest
from core.simulator.kubernetes.patching.merge import apply_json_patch, merge_patch
from core.simulator.kubernetes.patching.patch import STRATEGIC_PATCH, apply_patch
from core.simulator.kubernetes.patching.strategic import apply_strategic_patch

Object = dict[str, Any]


def containers(*names: str, **fields: object) -> Object:
    """A pod's spec with these containers."""
    return {"spec": {"containers": [{"name": name, "image": name, **fields} for name in names]}}


def test_merge_patch_removes_with_null_and_replaces_lists() -> None:
    assert merge_patch({"a": {"b": 1, "c": 2}, "l": [1, 2]}, {"a": {"b": None, "d": 3}, "l": [3]}) == {
        "a": {"c": 2, "d": 3},
        "l": [3],
    }


def test_json_patch_is_all_or_nothing() -> None:
    target = {"a": [1]}
    with pytest.raises(ApiError) as caught:
        apply_json_patch(target, [{"op": "add", "path": "/b", "value": 1}, {"op": "test", "path": "/a/0", "value": 2}])
    assert caught.value.status == 422 and target == {"a": [1]}
    with pytest.raises(ApiError) as caught:
        apply_json_patch(target, [{"op": "fly", "path": "/a"}])
    assert caught.value.status == 400
    assert apply_json_patch(target, [{"op": "add", "path": "/a/-", "value": 2}]) == {"a": [1, 2]}


def test_strategic_merge_finds_elements_by_their_key() -> None:
    patch = {"spec": {"containers": [{"name": "b", "image": "new"}, {"name": "c", "image": "c"}]}}
    merged = apply_strategic_patch(containers("a", "b", tty=True), patch)["spec"]["containers"]
    assert [(container["name"], container["image"], container.get("tty")) for container in merged] == [
        ("a", "a", True),
        ("b", "new", True),
        ("c", "c", None),
    ]


def test_strategic_merge_removes_orders_and_replaces() -> None:
    gone = apply_strategic_patch(containers("a", "b"), {"spec": {"containers": [{"name": "a", "$patch": "delete"}]}})
    assert [container["name"] for container in gone["spec"]["containers"]] == ["b"]
    order = {"$setElementOrder/containers": [{"name": "b"}, {"name": "a"}]}
    turned = apply_strategic_patch(containers("a", "b"), {"spec": order})
    assert [container["name"] for container in turned["spec"]["containers"]] == ["b", "a"]
    patch = {"spec": {"containers": [{"$patch": "replace"}, {"name": "x"}]}}
    assert apply_strategic_patch(containers("a"), patch)["spec"]["containers"] == [{"name": "x"}]
    replaced = apply_strategic_patch({"spec": {"a": 1}}, {"spec": {"$patch": "replace", "b": 2}})
    assert replaced == {"spec": {"b": 2}}
    kept = apply_strategic_patch(
        {"s": {"type": "R", "rollingUpdate": {}}}, {"s": {"$retainKeys": ["type"], "type": "X"}}
    )
    assert kept == {"s": {"type": "X"}}


def test_strategic_merge_of_ports_and_plain_lists() -> None:
    service = {"spec": {"ports": [{"port": 80, "name": "a"}, {"port": 81, "name": "b"}]}}
    patched = apply_strategic_patch(service, {"spec": {"ports": [{"port": 81, "name": "c"}]}})
    assert patched["spec"]["ports"] == [{"port": 80, "name": "a"}, {"port": 81, "name": "c"}]
    held = {"metadata": {"finalizers": ["a/b", "c/d"]}}
    patch = {"metadata": {"$deleteFromPrimitiveList/finalizers": ["a/b"], "finalizers": ["e/f"]}}
    assert apply_strategic_patch(held, patch)["metadata"]["finalizers"] == ["c/d", "e/f"]
    node = {"spec": {"taints": [{"key": "a"}]}}
    assert apply_strategic_patch(node, {"spec": {"taints": [{"key": "b"}]}})["spec"]["taints"] == [{"key": "b"}]


def test_an_element_without_its_key_is_rejected() -> None:
    with pytest.raises(ApiError, match="does not contain declared merge key: name"):
        apply_strategic_patch(containers("a"), {"spec": {"containers": [{"image": "x"}]}})


def test_custom_resources_reject_strategic_patches() -> None:
    kind = Kind("x.io", "v1", "boats", "Boat", custom=True)
    with pytest.raises(ApiError) as caught:
        apply_patch(kind, {}, STRATEGIC_PATCH, b"{}")
    assert caught.value.status == 415


def apply(live: Object | None, manifest: Object, manager: str = "me", *, force: bool = False) -> Object:
    """A server-side apply at a fixed time."""
    type_meta = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}}
    return apply_manifest(live, type_meta | manifest, manager=manager, force=force, at="2026-01-01T00:00:00Z")


def test_apply_removes_fields_that_are_no_longer_set() -> None:
    first = apply(None, {"spec": {"a": 1, "b": {"c": 2, "d": 3}} | containers("x", "y")["spec"]})
    second = apply(first, {"spec": {"a": 1, "b": {"c": 2}} | containers("y")["spec"]})
    assert second["spec"] == {"a": 1, "b": {"c": 2}, "containers": [{"name": "y", "image": "y"}]}


def test_a_probe_that_is_no_longer_set_goes_with_its_defaults() -> None:
    live = apply(None, containers("x", startupProbe={"tcpSocket": {"port": 80}}))
    live["spec"]["containers"][0]["startupProbe"]["timeoutSeconds"] = 1
    assert apply(live, containers("x"))["spec"] == containers("x")["spec"]


def test_apply_keeps_the_fields_of_other_managers() -> None:
    live = apply(None, containers("x"))
    live["spec"]["containers"].append({"name": "sidecar", "image": "s"})
    live["spec"]["nodeName"] = "n1"
    spec = apply(live, containers("x", tty=True))["spec"]
    assert spec["nodeName"] == "n1"
    assert [container["name"] for container in spec["containers"]] == ["x", "sidecar"] and spec["containers"][0]["tty"]


def test_apply_reports_conflicts_and_can_be_forced() -> None:
    live = apply(None, {"spec": {"replicas": 1}})
    assert apply(live, {"spec": {"replicas": 1}}, "other")["spec"] == {"replicas": 1}
    with pytest.raises(ApiError, match=r'conflict with "me": \.spec\.replicas') as caught:
        apply(live, {"spec": {"replicas": 2}}, "other")
    assert caught.value.status == 409
    taken = apply(live, {"spec": {"replicas": 2}}, "other", force=True)
    assert taken["spec"] == {"replicas": 2}
    assert [entry["manager"] for entry in taken["metadata"]["managedFields"]] == ["other"]


def test_applying_the_same_manifest_again_changes_nothing() -> None:
    live = apply(None, containers("x"))
    again = apply_manifest(live, {"metadata": {"name": "p"}} | containers("x"), manager="me", force=True, at="later")
    assert again["metadata"]["managedFields"] == live["metadata"]["managedFields"] and again["spec"] == live["spec"]
