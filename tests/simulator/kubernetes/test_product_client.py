"""The product's own client with the simulated API."""

from __future__ import annotations

import pytest

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict, EvictionBlocked, Forbidden
from core.kube.client.watch import Added, Deleted, Modified, Synced, watch
from core.kube.rows import DeploymentRow, PodRow
from core.support.errors import Refusal, Trouble
from tests.simulator.kubernetes.kubelets import run_pod
from tests.simulator.kubernetes.manifests import deployment
from tests.simulator.kubernetes.serving import Served


async def test_apply_creates_then_changes_then_does_nothing(cluster: Cluster, served: Served) -> None:
    created = await cluster.apply(deployment("web"))
    assert created["spec"]["strategy"]["rollingUpdate"] == {"maxSurge": "25%", "maxUnavailable": "25%"}
    changed = await cluster.apply(deployment("web", replicas=3))
    assert changed["spec"]["replicas"] == 3 and changed["metadata"]["generation"] == 2
    same = await cluster.apply(deployment("web", replicas=3))
    assert same["metadata"]["resourceVersion"] == changed["metadata"]["resourceVersion"]
    assert len(served.objects.list("deployments.apps")) == 1


async def test_a_dry_run_stores_nothing(cluster: Cluster, served: Served) -> None:
    preview = await cluster.apply(deployment("web"), dry_run=True)
    assert preview["spec"]["revisionHistoryLimit"] == 10
    assert served.objects.list("deployments.apps") == []


async def test_apply_removes_fields_that_are_no_longer_set(cluster: Cluster) -> None:
    manifest = deployment("web")
    manifest["metadata"]["annotations"] = {"a": "1", "b": "2"}
    await cluster.apply(manifest)
    manifest["metadata"]["annotations"] = {"a": "1"}
    assert (await cluster.apply(manifest))["metadata"]["annotations"] == {"a": "1"}


async def test_create_twice_is_a_conflict(cluster: Cluster) -> None:
    path = paths.collection("apps/v1", "deployments", "default")
    await cluster.create(path, deployment("web"))
    with pytest.raises(Conflict, match="already exists"):
        await cluster.create(path, deployment("web"))


async def test_scale_by_merge_patch(cluster: Cluster) -> None:
    await cluster.apply(deployment("web"))
    path = paths.item("apps/v1", "deployments", "default", "web", "scale")
    assert (await cluster.patch(path, {"spec": {"replicas": 5}}))["spec"]["replicas"] == 5
    row = await cluster.read(paths.item("apps/v1", "deployments", "default", "web"), DeploymentRow)
    assert row is not None and row.spec.replicas == 5
    with pytest.raises(Refusal, match="greater than or equal to 0"):
        await cluster.patch(path, {"spec": {"replicas": -1}})


async def test_pages_contain_every_object_once(cluster: Cluster, served: Served) -> None:
    for number in range(7):
        run_pod(served.objects, f"p{number}")
    names: list[str] = []
    token: str | None = ""
    while token is not None:
        query = [("limit", "3"), *([("continue", token)] if token else [])]
        page = await cluster.get("/api/v1/pods", query)
        assert page is not None
        names += [item["metadata"]["name"] for item in page["items"]]
        token = page["metadata"].get("continue")
    assert names == [f"p{number}" for number in range(7)]


async def test_selectors(cluster: Cluster, served: Served) -> None:
    run_pod(served.objects, "a", node="n1", labels={"tier": "front"})
    run_pod(served.objects, "b", node="n2", labels={"tier": "back"})
    by_label = await cluster.list("/api/v1/pods", PodRow, labels="tier in (front, other)")
    by_field = await cluster.list("/api/v1/pods", PodRow, fields="spec.nodeName=n2,status.phase!=Failed")
    assert [row.metadata.name for row in by_label] == ["a"] and [row.metadata.name for row in by_field] == ["b"]
    with pytest.raises(Refusal, match="field label not supported"):
        await cluster.list("/api/v1/pods", PodRow, fields="spec.image=nginx")


async def test_a_watch_reports_all_changes_in_order(cluster: Cluster, served: Served) -> None:
    run_pod(served.objects, "a")
    events: list[tuple[str, str]] = []
    async for delta in watch(cluster, "/api/v1/pods", PodRow):
        if isinstance(delta, Synced):
            run_pod(served.objects, "b")
            served.objects.remove("pods", "default", "a")
        elif isinstance(delta, Added | Modified | Deleted):
            events.append((type(delta).__name__, delta.row.metadata.name))
        if events and events[-1] == ("Deleted", "a"):
            break
    assert events == [("Added", "a"), ("Added", "b"), ("Modified", "b"), ("Deleted", "a")]


async def test_a_watch_misses_no_object_after_a_compaction(cluster: Cluster, served: Served) -> None:
    run_pod(served.objects, "a")
    events: list[str] = []
    async for delta in watch(cluster, "/api/v1/pods", PodRow):
        if isinstance(delta, Synced) and events == ["a"]:
            run_pod(served.objects, "b")
            served.objects.history.compact(served.objects.version)
        elif isinstance(delta, Added):
            events.append(delta.row.metadata.name)
        if events == ["a", "b"]:
            break
    assert events == ["a", "b"]


async def test_an_eviction_is_blocked_by_a_budget(cluster: Cluster, served: Served) -> None:
    run_pod(served.objects, "a", labels={"app": "x"})
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": "x"}}}
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "x"}, "spec": spec}
    await cluster.apply(budget)
    with pytest.raises(EvictionBlocked, match="The disruption budget x needs 1 healthy pods and has 1 currently"):
        await cluster.evict("default", "a")
    run_pod(served.objects, "b", labels={"app": "x"})
    assert await cluster.evict("default", "a")
    evicted = served.objects.get("pods", "default", "a")
    assert evicted is not None and "deletionTimestamp" in evicted["metadata"]
    assert not await cluster.evict("default", "nobody")


async def test_a_delete_with_a_uid_applies_to_one_object(cluster: Cluster, served: Served) -> None:
    created = await cluster.apply(deployment("web"))
    path = paths.item("apps/v1", "deployments", "default", "web")
    with pytest.raises(Conflict, match="the UID in the precondition"):
        await cluster.delete(path, uid="other")
    assert await cluster.delete(path, uid=created["metadata"]["uid"])
    assert not await cluster.delete(path)


async def test_missing_permissions_are_reported(served: Served) -> None:
    async with served.cluster("bob", "people") as bob:
        with pytest.raises(Forbidden, match='User "bob" cannot list resource "pods"'):
            await bob.list("/api/v1/pods", PodRow)
        review = {"spec": {"resourceAttributes": {"verb": "list", "resource": "pods", "namespace": "default"}}}
        answered = await bob.create("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review)
        assert answered["status"]["allowed"] is False


async def test_bindings_grant_permissions(served: Served, cluster: Cluster) -> None:
    subjects = [{"kind": "Group", "name": "people"}]
    role = {"kind": "ClusterRole", "name": "view", "apiGroup": "rbac.authorization.k8s.io"}
    binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "RoleBinding",
        "metadata": {"name": "people", "namespace": "default"},
        "roleRef": role,
        "subjects": subjects,
    }
    async with served.cluster("bob", "people") as bob:
        await cluster.apply(binding)
        assert await bob.list("/api/v1/namespaces/default/pods", PodRow) == []
        with pytest.raises(Forbidden):
            await bob.list("/api/v1/namespaces/kube-system/pods", PodRow)
        with pytest.raises(Forbidden):
            await bob.list("/api/v1/namespaces/default/secrets", PodRow)


async def test_a_service_account_authenticates_with_its_token(served: Served, cluster: Cluster) -> None:
    path = "/api/v1/namespaces/default/serviceaccounts/default/token"
    token = (await cluster.create(path, {"spec": {"expirationSeconds": 3600}}))["status"]["token"]
    async with Cluster(served.kubeconfig_of({"token": token}), "sim", timeout=5) as account:
        answered = await account.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", {})
        assert answered["status"]["userInfo"]["username"] == "system:serviceaccount:default:default"
    async with Cluster(served.kubeconfig_of({"token": token[:-4] + "AAAA"}), "sim", timeout=5) as forger:
        with pytest.raises(Trouble, match="Unauthorized"):
            await forger.get("/api")


async def test_requests_without_credentials_are_rejected(served: Served) -> None:
    async with Cluster(served.kubeconfig_of({}), "sim", timeout=5) as nobody:
        with pytest.raises(Trouble, match="Unauthorized"):
            await nobody.get("/version")


async def test_services_get_addresses(cluster: Cluster, served: Served) -> None:
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
    created = await cluster.apply(service)
    assert created["spec"]["clusterIP"].startswith("10.") and created["spec"]["ports"][0]["targetPort"] == 80
    again = await cluster.apply(service | {"spec": {"ports": [{"port": 81}]}})
    assert again["spec"]["clusterIP"] == created["spec"]["clusterIP"]
    assert [port["port"] for port in again["spec"]["ports"]] == [81]
    api_service = served.objects.get("services", "default", "kubernetes")
    assert api_service is not None and api_service["spec"]["clusterIP"] == "10.96.0.1"
    with pytest.raises(Refusal, match="already allocated"):
        await cluster.apply(
            service | {"metadata": {"name": "b"}, "spec": {"clusterIP": "10.96.0.1", "ports": [{"port": 1}]}}
        )


async def test_validation_errors_are_reported(cluster: Cluster) -> None:
    wrong = deployment("web")
    wrong["spec"]["template"]["metadata"]["labels"] = {"app": "other"}
    wrong["spec"]["template"]["spec"]["containers"] = []
    with pytest.raises(Refusal) as caught:
        await cluster.apply(wrong)
    assert "`selector` does not match template `labels`" in str(caught.value)
    assert "spec.template.spec.containers: Required value" in str(caught.value)
    with pytest.raises(Refusal, match="cannot be handled as a Deployment"):
        await cluster.apply(deployment("web") | {"spec": {"replicas": "many"}})
    with pytest.raises(Refusal, match="a lowercase RFC 1123 subdomain"):
        await cluster.apply(deployment("Web_1"))
