"""What manages an object: Flux, Argo CD, Helm, autoscalers and owners, with their sources; suspended and triggered."""

from __future__ import annotations

from collections.abc import AsyncIterator
from typing import Any

import pytest

from core.actions.managers import APPLICATION, KUSTOMIZATION
from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef, Kind, Target
from core.kube.authorization.reviews import AccessReviews
from core.kube.gitops.controllers import request_reconciliation, set_suspension, sync_application
from core.kube.objects.discovery import Kinds
from core.kube.tables.kinds import APPLICATION_SET, DEPLOYMENT
from core.operations.connections import ClusterClient
from core.operations.releases.managers import find_managers
from core.support.errors import Refusal
from tests.unit.kube.conftest import serving
from tests.unit.kube.fake_api import FakeApi
from tests.unit.kube.fake_parts import KINDS

ALPHA = ClusterRef("lab", "alpha")
CUSTOM = {
    "apis/kustomize.toolkit.fluxcd.io/v1beta2": {"Kustomization": "kustomizations"},
    "apis/helm.toolkit.fluxcd.io/v2": {"HelmRelease": "helmreleases"},
    "apis/source.toolkit.fluxcd.io/v1": {"GitRepository": "gitrepositories"},
    "apis/argoproj.io/v1alpha1": {"Application": "applications", "ApplicationSet": "applicationsets"},
    "apis/autoscaling/v2": {"HorizontalPodAutoscaler": "horizontalpodautoscalers"},
}
FLUX = "/apis/kustomize.toolkit.fluxcd.io/v1beta2/namespaces/flux-system/kustomizations/apps"
ARGO = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications/shop"
WEB = Target(ALPHA, DEPLOYMENT, "web", "shop")
APPS = Target(
    ALPHA, Kind("Kustomization", "kustomizations", "kustomize.toolkit.fluxcd.io/v1beta2"), "apps", "flux-system"
)
SHOP = Target(ALPHA, APPLICATION, "shop", "argocd")


@pytest.fixture
async def api() -> FakeApi:
    api = FakeApi()
    api.put(FLUX, {"spec": {"path": "./apps", "sourceRef": {"kind": "GitRepository", "name": "fleet"}}})
    source = "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/fleet"
    api.put(source, {"spec": {"url": "https://git.example/fleet"}})
    spec = {
        "source": {"repoURL": "https://git.example/shop", "path": "deploy"},
        "syncPolicy": {"automated": {"selfHeal": True}},
    }
    api.put(ARGO, {"spec": spec})
    return api


@pytest.fixture
async def client(api: FakeApi, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[ClusterClient]:
    for group, kinds in CUSTOM.items():
        monkeypatch.setitem(KINDS, group, kinds)
    async with serving(api) as cluster:
        yield ClusterClient(cluster, Kinds(cluster), AccessReviews(cluster))


def deploy(api: FakeApi, **metadata: Any) -> None:
    api.put("/apis/apps/v1/namespaces/shop/deployments/web", {"metadata": metadata, "spec": {"replicas": 2}})


async def warnings(client: ClusterClient, action: str, target: Target = WEB) -> list[str]:
    return [
        f"{manager.name} {manager.effect} ({manager.source})" for manager in await find_managers(client, target, action)
    ]


async def test_flux_is_named_with_its_source_until_it_is_suspended(api: FakeApi, client: ClusterClient) -> None:
    deploy(api, labels={f"{KUSTOMIZATION.group}/name": "apps", f"{KUSTOMIZATION.group}/namespace": "flux-system"})
    flux, source = "Flux Kustomization flux-system/apps", "(./apps of https://git.example/fleet)"
    assert await warnings(client, "edit") == [f"{flux} will revert this {source}"]
    assert await warnings(client, "delete") == [f"{flux} will create it again {source}"]
    assert await warnings(client, "restart") == [f"{flux} manages this, and keeps a restart {source}"]
    assert await warnings(client, "describe") == []
    (manager,) = await find_managers(client, WEB, "edit")
    assert manager.can_suspend
    assert manager.target is not None
    assert manager.target.kind.version == "kustomize.toolkit.fluxcd.io/v1beta2", "the one that the cluster serves"
    assert await set_suspension(client.cluster, APPS)
    assert await warnings(client, "edit") == [f"{flux} is suspended, and will revert this when it is resumed {source}"]


async def test_a_manager_that_cannot_be_read_is_still_named(api: FakeApi, client: ClusterClient) -> None:
    deploy(api, labels={f"{KUSTOMIZATION.group}/name": "gone", f"{KUSTOMIZATION.group}/namespace": "elsewhere"})
    assert await warnings(client, "edit") == ["Flux Kustomization elsewhere/gone will revert this ()"]


async def test_argo_is_found_by_its_tracking_id(api: FakeApi, client: ClusterClient) -> None:
    tracking = "argocd.argoproj.io/tracking-id"
    deploy(api, annotations={tracking: "shop:apps/Deployment:shop/web"})
    source = "(https://git.example/shop deploy)"
    assert await warnings(client, "edit") == [f"Argo CD Application shop will revert this {source}"]
    assert await set_suspension(client.cluster, SHOP)
    assert api.objects[ARGO]["spec"]["syncPolicy"]["automated"] == {"selfHeal": True, "enabled": False}
    assert await warnings(client, "edit") == [f"Argo CD Application shop will revert this with its next sync {source}"]
    # A copy of the object has the id of the original.
    deploy(api, annotations={tracking: "shop:apps/Deployment:shop/other"})
    assert await warnings(client, "edit") == []


async def test_helm_reverts_or_refuses_by_the_way_it_applies(api: FakeApi, client: ClusterClient) -> None:
    marks = {"meta.helm.sh/release-name": "site", "meta.helm.sh/release-namespace": "shop"}
    deploy(api, annotations=marks)
    assert await warnings(client, "edit") == ["Helm release shop/site will revert this with its next upgrade ()"]
    deploy(api, annotations=marks, managedFields=[{"manager": "helm", "operation": "Apply"}])
    assert "will fail to upgrade if its chart sets the same field" in (await warnings(client, "edit"))[0]
    release = Target(ALPHA, RELEASE, "site", "shop")
    assert await warnings(client, "uninstall", release) == []
    path = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/shop/helmreleases/site"
    api.put(path, {"spec": {}, "status": {"history": [{"name": "site", "namespace": "shop"}]}})
    assert await warnings(client, "uninstall", release) == ["Flux HelmRelease shop/site will create it again ()"]


async def test_gondolier_is_named_for_what_it_deployed(api: FakeApi, client: ClusterClient) -> None:
    deploy(api, labels={"app.kubernetes.io/managed-by": "gondolier"})
    source = "(the document of lab)"
    assert await warnings(client, "edit") == [f"Gondolier will revert this with its next deployment {source}"]
    assert await warnings(client, "restart") == [f"Gondolier manages this, and keeps a restart {source}"]
    deploy(api, labels={"app.kubernetes.io/managed-by": "gondolier", "gondolier.io/manifest": "raw"})
    assert "once its declaration changes" in (await warnings(client, "edit"))[0]
    assert await warnings(client, "delete") == [f"Gondolier will create it again with its next deployment {source}"]


async def test_an_autoscaler_and_an_owner_are_managers(api: FakeApi, client: ClusterClient) -> None:
    deploy(api, ownerReferences=[{"kind": "Site", "name": "web", "uid": "1", "controller": True}])
    spec = {"minReplicas": 2, "maxReplicas": 8, "scaleTargetRef": {"kind": "Deployment", "name": "web"}}
    api.put("/apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers/web", {"spec": spec})
    scaler = "HorizontalPodAutoscaler web sets the replicas itself, from 2 to 8 ()"
    assert await warnings(client, "scale") == [scaler, "Site web will revert this ()"]
    assert await warnings(client, "edit") == ["Site web will revert this ()"]


async def test_requests_are_those_of_the_controllers_own_tools(api: FakeApi, client: ClusterClient) -> None:
    await request_reconciliation(client.cluster, APPS)
    assert "reconcile.fluxcd.io/requestedAt" in api.objects[FLUX]["metadata"]["annotations"]
    await set_suspension(client.cluster, APPS, True)
    await set_suspension(client.cluster, APPS, True)
    with pytest.raises(Refusal, match="is suspended: resume it first"):
        await request_reconciliation(client.cluster, APPS)
    teams = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applicationsets/teams"
    api.put(teams, {"spec": {}})
    await request_reconciliation(client.cluster, Target(ALPHA, APPLICATION_SET, "teams", "argocd"))
    assert api.objects[teams]["metadata"]["annotations"] == {"argocd.argoproj.io/application-set-refresh": "true"}
    await sync_application(client.cluster, SHOP, prune=True)
    assert api.objects[ARGO]["operation"]["sync"]["prune"] is True
    with pytest.raises(Refusal, match="another sync"):
        await sync_application(client.cluster, SHOP, prune=False)


async def test_a_sync_inherits_nothing_from_the_former_one(api: FakeApi, client: ClusterClient) -> None:
    former = {"phase": "Succeeded", "operation": {"sync": {"prune": True, "revision": "old"}}}
    status = {"operationState": former, "health": {"status": "Healthy"}}
    api.put(ARGO, {"spec": {"syncPolicy": {"retry": {"limit": 5}}}, "status": status})
    await sync_application(client.cluster, SHOP, prune=False)
    application = api.objects[ARGO]
    assert application["status"] == {"health": {"status": "Healthy"}}
    assert (application["operation"]["retry"], application["operation"]["sync"]["prune"]) == ({"limit": 5}, False)
