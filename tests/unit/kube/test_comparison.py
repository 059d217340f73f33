"""Comparisons of objects: which fields count, what is said of them, and what a Secret gives away."""

from __future__ import annotations

import json
from typing import Any

import pytest
import yaml

from core.api.live.comparison import FieldDifference
from core.api.objects import ClusterRef, Target
from core.kube.changes.fields import differences
from core.kube.comparison.comparing import Sides
from core.kube.comparison.fields import find_differences, most_important
from core.kube.comparison.last_applied import last_applied
from core.kube.helm.manifests import live_part
from core.kube.objects.editing import LAST_APPLIED
from core.kube.tables.kinds import DEPLOYMENT
from core.support.errors import Refusal

WEB = Target(ClusterRef("lab", "alpha"), DEPLOYMENT, "web", "shop")


def deployment(image: str = "nginx:1.29", replicas: int = 2, **metadata: Any) -> dict[str, Any]:
    """A Deployment as a server sends it."""
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "site", "image": image}]}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "shop", **metadata},
        "spec": {"replicas": replicas, "template": template},
        "status": {"replicas": replicas},
    }


def test_the_servers_fields_do_not_count() -> None:
    left = deployment(
        uid="1", resourceVersion="7", generation=3, annotations={"deployment.kubernetes.io/revision": "4"}
    )
    right = deployment(uid="2", resourceVersion="9", creationTimestamp="2026-01-01T00:00:00Z", managedFields=[{}])
    left["spec"]["template"]["metadata"]["creationTimestamp"] = None
    right["status"]["replicas"] = 1
    assert Sides.of(left, right).differences == []
    assert [field.path for field in Sides.of(left, right, status=True).differences] == ["status.replicas"]


def test_a_services_address_counts_only_if_it_was_declared() -> None:
    def service(address: str, port: int) -> dict[str, Any]:
        ports = [{"port": 80, "nodePort": port}]
        return {"kind": "Service", "metadata": {"name": "web"}, "spec": {"clusterIP": address, "ports": ports}}

    assert Sides.of(service("10.0.0.1", 30001), service("10.9.0.1", 30002)).differences == []
    (headless,) = Sides.of(service("None", 30001), service("10.9.0.1", 30002)).differences
    assert headless == FieldDifference("spec.clusterIP", "None", None)


def test_items_are_compared_by_name_and_images_come_first() -> None:
    left, right = deployment(replicas=2), deployment("nginx:1.30", 3)
    right["spec"]["template"]["spec"]["containers"].insert(0, {"name": "proxy", "image": "envoy:1"})
    right["metadata"]["labels"] = {"example.org/team": "a\nb"}
    differing_fields = find_differences(left, right)
    assert [field.path for field in most_important(differing_fields, 9)] == [
        "spec.template.spec.containers[site].image",
        "spec.replicas",
        "status.replicas",
        "metadata.labels",
        "spec.template.spec.containers[proxy]",
    ]
    assert FieldDifference("metadata.labels", None, '{"example.org/team": "a\\nb"}') in differing_fields


def test_the_values_of_secrets_are_equal_or_different_and_never_shown() -> None:
    left = {"kind": "Secret", "metadata": {"name": "s"}, "data": {"same": "YQ==", "changed": "YQ==", "gone": "cXE="}}
    right = {"kind": "Secret", "metadata": {"name": "s"}, "data": {"same": "YQ=="}, "stringData": {"changed": "zz"}}
    right["metadata"] = {"name": "s", "annotations": {LAST_APPLIED: json.dumps({"data": {"gone": "cXE="}})}}
    shown = Sides.of(left, right).described("a", "b")
    assert [field.path for field in shown.fields] == ["data.changed", "data.gone"]
    assert yaml.safe_load(shown.left)["data"]["same"] == yaml.safe_load(shown.right)["data"]["same"]
    assert not [value for value in ("YQ==", "cXE=", "eno=", "zz") if value in f"{shown}"]


def test_an_object_is_compared_with_what_kubectl_applied() -> None:
    manifest = deployment("nginx:1.29")
    del manifest["status"]
    manifest["metadata"]["annotations"] = {}
    now = deployment("nginx:1.30", annotations={LAST_APPLIED: json.dumps(manifest)}, labels={"added": "by the server"})
    now["spec"] |= {"progressDeadlineSeconds": 600, "strategy": {"type": "RollingUpdate"}}
    now["spec"]["template"]["metadata"]["labels"]["team"] = "a"
    before, after, manager = last_applied(now, WEB)
    assert manager == "kubectl apply"
    assert {field.path: (field.left, field.right) for field in Sides.of(before, after).differences} == {
        "spec.template.metadata.labels.team": (None, "a"),
        "spec.template.spec.containers[site].image": ("nginx:1.29", "nginx:1.30"),
    }


def test_without_the_annotation_the_owners_of_fields_say_what_was_added_since() -> None:
    container: dict[str, Any] = {'k:{"name":"site"}': {".": {}, "f:name": {}, "f:image": {}}}
    mine = {"f:spec": {"f:template": {"f:spec": {"f:containers": container}}}}
    fields = [
        {"manager": "argocd", "operation": "Apply", "fieldsV1": mine},
        {"manager": "kubectl-scale", "operation": "Update", "fieldsV1": {"f:spec": {"f:replicas": {}}}},
        {"manager": "controllers", "operation": "Update", "subresource": "status", "fieldsV1": {"f:status": {}}},
    ]
    before, after, manager = last_applied(deployment(managedFields=fields), WEB)
    assert manager == "argocd"
    assert before["spec"]["template"]["spec"]["containers"] == [{"name": "site", "image": "nginx:1.29"}]
    assert Sides.of(before, after).differences == [FieldDifference("spec.replicas", None, "2")]
    with pytest.raises(Refusal, match="never applied"):
        last_applied(deployment(managedFields=fields[1:]), WEB)


def with_pod(**spec: Any) -> dict[str, Any]:
    manifest = deployment()
    manifest["spec"]["template"]["spec"] |= spec
    return manifest


def named(*names: str) -> list[dict[str, Any]]:
    return [{"name": name} for name in names]


def test_the_order_of_init_containers_counts_everywhere() -> None:
    left, right = (with_pod(initContainers=named(*names)) for names in (("backup", "migrate"), ("migrate", "backup")))
    reordered = FieldDifference("spec.template.spec.initContainers (order)", "backup, migrate", "migrate, backup")
    assert Sides.of(left, right).differences == [reordered]
    assert differences(left["spec"], right["spec"], "spec") == (reordered,)
    assert live_part(left, right) == right


@pytest.mark.parametrize(
    ("name", "value", "counts"),
    [
        ("URL", "http://$(HOST)", True),
        ("PASSWORD", "x$(HOST)", True),
        ("URL", "http://$$(HOST)", False),
        ("URL", "http://$(OTHER)", False),
    ],
)
def test_the_order_of_variables_counts_where_one_refers_to_another(name: str, value: str, counts: bool) -> None:
    env = [{"name": "HOST", "value": "db"}, {"name": name, "value": value}]
    left, right = (with_pod(containers=[{"name": "c", "image": "a", "env": order}]) for order in (env, env[::-1]))
    paths = ["spec.template.spec.containers[c].env (order)"] if counts else []
    assert [field.path for field in Sides.of(left, right).differences] == paths
    assert [field.path for field in differences(left["spec"], right["spec"], "spec")] == paths
    assert (live_part(left, right) != left) == counts


@pytest.mark.parametrize(
    ("field", "items", "counts"),
    [
        ("envFrom", [{"secretRef": {"name": "a"}}, {"secretRef": {"name": "b"}}], True),
        ("args", ["a", "b"], True),
        ("env", [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}], True),
        ("webhooks", named("a", "b"), True),
        ("volumes", named("a", "b"), False),
        ("ports", named("a", "b"), False),
    ],
)
def test_the_order_counts_unless_a_list_is_a_set(field: str, items: list[Any], counts: bool) -> None:
    left, right = with_pod(**{field: items}), with_pod(**{field: items[::-1]})
    assert bool(Sides.of(left, right).differences) == counts
    assert bool(differences(left["spec"], right["spec"], "spec")) == counts
    assert (live_part(left, right) != left) == counts
