"""Add-ons, autoscalers and disruption budgets follow the document, and yield to what the cluster's users have."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.kube.client.api import Cluster
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document

Part = dict[str, Any]

DOCUMENT = document(workers=2, gateways=1, replicas=2)
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
METRICS = "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.metrics.k8s.io"
SYSTEM = "/apis/apps/v1/namespaces/kube-system/deployments"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
SCALERS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"
WEB = "/apis/apps/v1/namespaces/default/deployments/web"
DEFAULT = "storageclass.kubernetes.io/is-default-class"


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.close()


@pytest.fixture
async def api(lab: AdminLab) -> AsyncIterator[Cluster]:
    async with await lab.api() as api:
        yield api


async def deploy(lab: AdminLab, *manifests: Part, addons: Part | None = None, **pod: Any) -> None:
    """Deploy the document with changes; afterwards nothing is left to do."""
    declared = yaml.safe_load(DOCUMENT)
    declared["components"][0]["addons"] = addons or {}
    declared["components"][1] |= pod
    declared["components"].append(
        {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": manifests}
    )
    outcome = await lab.deploy(json.dumps(declared))
    assert outcome.good, outcome.message
    assert await lab.plan() == []


async def named(api: Cluster, path: str) -> dict[str, Part]:
    return {manifest["metadata"]["name"]: manifest for manifest in await api.list(path, dict)}


def storage_class(name: str) -> Part:
    metadata = {"name": name, "annotations": {DEFAULT: "true"}}
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": metadata,
        "provisioner": "example.org/x",
    }


async def defaults(api: Cluster) -> dict[str, str]:
    return {
        name: manifest["metadata"]["annotations"][DEFAULT] for name, manifest in (await named(api, CLASSES)).items()
    }


async def test_another_default_class_takes_precedence_while_it_exists(lab: AdminLab, api: Cluster) -> None:
    await deploy(lab, storage_class("fast"))
    assert await defaults(api) == {"fast": "true", "local-path": "false"}
    await deploy(lab)
    assert await defaults(api) == {"local-path": "true"}


async def test_a_document_may_bring_its_own_local_path(lab: AdminLab, api: Cluster) -> None:
    await deploy(lab, storage_class("local-path"))
    assert (await named(api, CLASSES))["local-path"]["provisioner"] == "example.org/x"
    assert "gondolier-storage" not in await named(api, SYSTEM)
    await deploy(lab)
    assert (await named(api, CLASSES))["local-path"]["provisioner"] == "gondolier.io/local-path"


async def test_an_add_on_is_removed_and_the_one_of_a_user_stays(lab: AdminLab, api: Cluster) -> None:
    assert await api.get(METRICS)
    await deploy(lab, addons={"metrics": False})
    assert await api.get(METRICS) is None
    type_meta = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService"}
    user_service = await api.apply(
        type_meta | {"metadata": {"name": "v1beta1.metrics.k8s.io"}, "spec": {"version": "v1beta1"}}
    )
    await deploy(lab)
    assert await api.get(METRICS) == user_service
    assert "gondolier-metrics" not in await named(api, SYSTEM)


async def test_a_budget_only_where_it_cannot_stop_every_drain(lab: AdminLab, api: Cluster) -> None:
    assert [*await named(api, BUDGETS)] == ["web"]
    spec = {"minAvailable": 1, "selector": {"matchExpressions": [{"key": "id", "operator": "Exists"}]}}
    await deploy(
        lab, {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "all"}, "spec": spec}
    )
    assert [*await named(api, BUDGETS)] == ["all"]
    await deploy(lab, replicas=1)
    assert await named(api, BUDGETS) == {}


async def test_deployments_keep_what_the_autoscaler_chose(lab: AdminLab, api: Cluster) -> None:
    site = {"name": "site", "image": "nginx:1.29", "resources": {"requests": {"cpu": "10m"}}}
    await deploy(lab, replicas={"max": 5}, applications=[site])
    assert (await named(api, SCALERS))["web"]["spec"]["maxReplicas"] == 5
    await api.patch(WEB, {"spec": {"replicas": 4}})
    await deploy(lab, replicas={"max": 5}, applications=[site | {"env": {"COLOUR": "blue"}}])
    await lab.until(lambda web: web.replicas == web.ready_replicas == 4 and web.conditions[0].status == "True", "web")
    with pytest.raises(Refusal, match="web is autoscaled"):
        await lab.act("web", "scale-pod-up")
    await deploy(lab, name="other", replicas=1)
    assert await named(api, SCALERS) == await named(api, BUDGETS) == {}
