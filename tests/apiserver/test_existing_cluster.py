"""Applications on a cluster that somebody else created, by a user with the role `edit` in one namespace."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.rows import AnyRow
from core.store.store import Store
from core.workloads.pods.rendering import workload_manifest
from tests.apiserver.kubelet import run_pods
from tests.apiserver.servers import guest
from tests.simulator.lab import Lab
from tests.writers import one_writer

Object = dict[str, Any]

SPACE = "payments"
KINDS = ("configmaps", "secrets", "services", "persistentvolumeclaims", "pods")


def document(replicas: int = 1, *, colour: str = "blue", host: bool = False, **provider: Any) -> str:
    """Environment shop: pod web with a public port, and a raw object."""
    named = {"port": 8080, "scope": "public", "host": "shop.example.org"}
    ports = [{"port": 80, "scope": "public"}, {"port": 9090}, *([named] if host else [])]
    site = {"name": "site", "image": "nginx:1.29", "ports": ports, "files": {"/etc/motd": "hello"}}
    colours = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "colours"}, "data": {"sky": colour}}
    return yaml.safe_dump(
        {
            "environment": "shop",
            "provider": {"kind": "kubeconfig", "context": "prod"} | provider,
            "components": [
                {"kind": "KubernetesPod", "name": "web", "replicas": replicas, "applications": [site]},
                {"kind": "KubernetesManifest", "name": "base", "manifests": [colours]},
            ],
        }
    )


@pytest.fixture
async def shop(
    cluster: Cluster, config: Object, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Lab]:
    """A home whose user may edit one namespace, in which the test plays the part of the kubelets."""
    context = {"name": "prod", "context": {"cluster": "real", "user": "me", "namespace": SPACE}}
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(yaml.safe_dump(guest(place, config) | {"contexts": [context]}))
    monkeypatch.setenv("KUBECONFIG", str(kubeconfig))
    await cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE}})
    await cluster.apply(
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "RoleBinding",
            "metadata": {"name": "editors", "namespace": SPACE},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"},
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "guest"}],
        }
    )
    async with Cluster(kubeconfig, "prod", context="prod") as editor:
        await _may_edit(editor)
    kubelet = asyncio.create_task(run_pods(cluster, SPACE))
    with Store(tmp_path / "home") as store:
        lab = Lab(tmp_path / "home", store, "shop")
        yield lab
        await lab.backend.live.close()
    kubelet.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await kubelet


async def _may_edit(cluster: Cluster) -> None:
    """Return when a controller has put the role `edit` together from its parts."""
    async with asyncio.timeout(60):
        while True:
            with contextlib.suppress(Forbidden):
                await cluster.list(paths.collection("v1", "configmaps", SPACE), AnyRow)
                return
            await asyncio.sleep(0.2)


async def _names(cluster: Cluster) -> set[str]:
    lists = [await cluster.list(paths.collection("v1", kind, SPACE), AnyRow) for kind in KINDS]
    return {row.metadata.name for rows in lists for row in rows}


async def test_the_whole_lifecycle_needs_only_the_edit_role(shop: Lab, cluster: Cluster) -> None:
    foreign = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "theirs", "namespace": SPACE}}
    await cluster.apply(foreign)
    before = await _names(cluster)
    assert (await shop.deploy(document(publish="NodePort"))).good, shop.report.texts
    assert await shop.plan() == []
    endpoints = [
        endpoint for endpoint in await shop.backend.environments.endpoints("shop") if endpoint.scope == "public"
    ]
    assert [endpoint.address for endpoint in endpoints] == ["192.0.2.7"]
    assert endpoints[0].port >= 30000

    changed = document(2, colour="grey", publish="NodePort")
    await shop.backend.documents.apply(changed, "shop.yaml")
    assert [step["id"] for step in await shop.plan()] == ["base/manifests", "web/workload"]
    assert (await shop.deploy()).good
    first = (await shop.backend.runs.record("shop", 1)).document
    assert (await shop.deploy(first)).good
    assert (await shop.component("web")).replicas == 1
    assert await shop.plan() == []

    assert (await shop.backend.foreground.destroy("shop", shop.report)).good
    assert await _names(cluster) == before


async def test_a_load_balancer_is_waited_for_while_the_cluster_works_on_it(shop: Lab, cluster: Cluster) -> None:
    deploying = asyncio.create_task(shop.deploy(document(host=True)))
    service = paths.item("v1", "services", SPACE, "web-site-public")
    ingress = paths.item("networking.k8s.io/v1", "ingresses", SPACE, "web-site")
    address = {"loadBalancer": {"ingress": [{"ip": "203.0.113.9"}]}}
    for path in (service, ingress):
        while await cluster.get(path) is None and not deploying.done():
            await asyncio.sleep(0.1)
        await cluster.patch(f"{path}/status", {"status": address})
    assert (await deploying).good, shop.report.texts
    endpoints = await shop.backend.environments.endpoints("shop")
    public = {(endpoint.address, endpoint.port) for endpoint in endpoints if endpoint.scope == "public"}
    assert public == {("203.0.113.9", 80), ("shop.example.org", 80)}
    await shop.backend.foreground.destroy("shop", shop.report)


async def test_a_foreign_object_of_the_same_name_is_reported_and_kept(shop: Lab, cluster: Cluster) -> None:
    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
    spec = {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": pod}
    foreign = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": SPACE}}
    created = await cluster.apply(foreign | {"spec": spec})
    outcome = await shop.deploy(document(publish="NodePort"))
    assert f"not created by Gondolier: Deployment web in namespace {SPACE}" in outcome.message
    await shop.backend.foreground.destroy("shop", shop.report)
    path = paths.item("apps/v1", "deployments", SPACE, "web")
    assert (await cluster.get(path) or {})["metadata"]["uid"] == created["metadata"]["uid"]
    await cluster.delete(path)


async def test_a_forbidden_namespace_is_refused_with_the_reason(shop: Lab) -> None:
    outcome = await shop.deploy(document(namespace="default"))
    assert 'cannot get resource "secrets" in API group "" in the namespace "default"' in outcome.message


def _database(colour: str, volume: Object) -> str:
    volumes = {"/var/lib/postgresql": volume}
    server = {"name": "server", "image": "postgres:17", "env": {"COLOUR": colour}, "volumes": volumes}
    pod = {"kind": "KubernetesPod", "name": "db", "applications": [server]}
    return yaml.safe_dump(yaml.safe_load(document()) | {"components": [pod]})


async def test_a_deployment_that_rolled_gets_recreate_before_its_next_pod(
    shop: Lab, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    ledger = {"kind": "claim", "claim": "ledger", "size": "1Gi"}
    path = paths.item("apps/v1", "deployments", SPACE, "db")

    def without_strategy(*arguments: Any) -> Object:
        manifest = workload_manifest(*arguments) or {}
        del manifest["spec"]["strategy"]
        return manifest

    with monkeypatch.context() as former_release:
        former_release.setattr("core.workloads.pods.workload.workload_manifest", without_strategy)
        assert (await shop.deploy(_database("blue", ledger))).good, shop.report.texts
    before = await cluster.get(path) or {}
    assert "rollingUpdate" in before["spec"]["strategy"]

    async with one_writer(cluster, SPACE, "ledger"):
        assert (await shop.deploy(_database("red", ledger))).good, shop.report.texts
    after = await cluster.get(path) or {}
    assert (after["metadata"]["uid"], after["spec"]["strategy"]) == (before["metadata"]["uid"], {"type": "Recreate"})
    assert await shop.plan() == []

    assert (await shop.deploy(_database("red", {"kind": "temporary"}))).good, shop.report.texts
    assert (await cluster.get(path) or {})["spec"]["strategy"]["type"] == "RollingUpdate"
    assert (await shop.backend.foreground.destroy("shop", shop.report)).good
