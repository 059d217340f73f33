"""Deployments beside Flux and Argo CD, whose part the tests play; `tests/apiserver/test_flux.py` has the real Flux."""

from __future__ import annotations

import pytest

from core.kube.client.api import Object
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, document

pytestmark = pytest.mark.timeout(600)

DOCUMENT = document(CLUSTER)

FLUX = "kustomize.toolkit.fluxcd.io"
APPLIERS = {
    "kustomize-controller": "Flux Kustomization flux-system/apps",
    "argocd-controller": "Argo CD Application apps",
}


def settings(name: str, text: str = "") -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"text": text}}


def declare(*objects: Object) -> str:
    return document(CLUSTER, {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [*objects]})


def marked(body: Object, manager: str) -> Object:
    name, group = body["metadata"]["name"], body["apiVersion"].rpartition("/")[0]
    marks = {
        "kustomize-controller": {"labels": {f"{FLUX}/name": "apps", f"{FLUX}/namespace": "flux-system"}},
        "argocd-controller": {
            "annotations": {"argocd.argoproj.io/tracking-id": f"apps:{group}/{body['kind']}:default/{name}"}
        },
    }
    return body | {"metadata": {"name": name, "namespace": "default", **marks[manager]}}


async def apply_as(lab: Applications, manager: str, body: Object) -> None:
    async with lab.cluster() as cluster:
        await cluster.apply(marked(body, manager), manager=manager)


async def planned(lab: Applications, text: str) -> tuple[list[str], str]:
    """The changes and the advice of a document's plan."""
    await lab.backend.documents.apply(text, "lab.yaml")
    steps = await lab.plan()
    changes = [f"{change['action']} {change['subject']}" for step in steps for change in step["changes"]]
    return changes, "\n".join(line for step in steps for line in step["advice"])


@pytest.mark.parametrize("manager", APPLIERS)
async def test_an_object_that_was_taken_over_is_warned_of_and_then_left(lab: Applications, manager: str) -> None:
    await lab.deployed_as(declare(settings(manager)))
    await apply_as(lab, manager, settings(manager, "from Git"))
    assert f"{APPLIERS[manager]} also applies" in (await planned(lab, declare(settings(manager, "changed"))))[1]
    assert f"update ConfigMap {manager}, which now belongs to {APPLIERS[manager]}" in (await planned(lab, DOCUMENT))[0]
    await lab.deployed_as(DOCUMENT)
    live = await lab.object("v1", "configmaps", manager)
    assert live and live["data"] == {"text": "from Git"} and "id" not in (live["metadata"].get("labels") or {})


@pytest.mark.parametrize(
    ("manager", "mark"), [("kustomize-controller", f"{FLUX}/reconcile=disabled"), ("argocd-controller", "Prune=false")]
)
async def test_the_command_that_hands_one_over_stops_its_pruning(lab: Applications, manager: str, mark: str) -> None:
    await apply_as(lab, manager, settings(f"of-{manager}"))
    message = (await lab.deploy(declare(settings(f"of-{manager}")))).message
    assert f"but by {APPLIERS[manager]}" in message and mark in message


async def test_marks_that_came_with_the_document_do_not_keep_an_object(lab: Applications) -> None:
    await lab.deployed_as(declare(marked(settings("exported"), "kustomize-controller")))
    await lab.deployed_as(DOCUMENT)
    assert await lab.object("v1", "configmaps", "exported") is None


async def test_the_workload_of_a_pod_that_was_taken_over_stays(lab: Applications) -> None:
    def with_pod(replicas: int) -> str:
        applications = [{"name": "site", "image": "nginx:1.29", "ports": [{"port": 80}]}]
        pod = {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": applications}
        return document(CLUSTER, pod | {"replicas": replicas})

    await lab.deployed_as(with_pod(1))
    await apply_as(
        lab, "kustomize-controller", {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}}
    )
    assert "flux-system/apps also applies Deployment web" in (await planned(lab, with_pod(2)))[1]
    replicas = await lab.uids("web")
    await lab.deployed_as(DOCUMENT)
    assert await lab.uids("web") == replicas != set()
    assert await lab.object("v1", "services", "web-site") is None


async def test_a_custom_resource_goes_before_its_operator_and_its_service_is_no_loss(lab: Applications) -> None:
    names = {"kind": "Widget", "plural": "widgets"}
    schema = {"openAPIV3Schema": {"type": "object"}}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    spec = {"group": "example.org", "scope": "Namespaced", "names": names, "versions": versions}
    definition = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "spec": spec}
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "operator"}}
    widget = {"apiVersion": "example.org/v1", "kind": "Widget", "metadata": {"name": "one"}}
    await lab.deployed_as(declare(definition | {"metadata": {"name": "widgets.example.org"}}, widget, account))
    live = await lab.object("example.org/v1", "widgets", "one") or {}
    owner = {"apiVersion": "example.org/v1", "kind": "Widget", "name": "one", "uid": live["metadata"]["uid"]}
    async with lab.cluster() as cluster:
        metadata = {"name": "operated", "namespace": "default", "ownerReferences": [owner]}
        await cluster.apply(
            {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"clusterIP": "None"}}
        )
    await lab.backend.documents.apply(DOCUMENT, "lab.yaml")
    assert [loss for step in await lab.plan() for loss in step["losses"]] == []
    await lab.deployed_as(DOCUMENT)
    removed = [text.split(" removed")[0].split()[-1] for text in lab.report.texts if " removed, because" in text]
    assert removed == ["one", "operator", "widgets.example.org"]
