"""Lost nodes, garbage collection and the other workloads, as a user with kubectl sees them."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.controllers import driver
from core.simulator.kubernetes.controllers.rows import ObjectChange
from core.simulator.kubernetes.controllers.view import View
from core.simulator.kubernetes.objects import DEFINITIONS
from core.simulator.kubernetes.unstructured import Key, Object
from tests.simulator.kubernetes.builders import template
from tests.simulator.kubernetes.running import Running, cluster, is_ready

LABELS = {"app": "web"}


def workload(**spec: Any) -> Object:
    body = {"selector": {"matchLabels": LABELS}, "template": template(), **spec}
    return {"metadata": {"name": "web", "namespace": "default"}, "spec": body}


def taints(node: Object) -> set[str]:
    return {taint["key"] for taint in node["spec"].get("taints", ())}


def named(manifests: list[Object], name: str) -> Object:
    return next(manifest for manifest in manifests if manifest["metadata"]["name"] == name)


def ready_status(node: Object) -> str:
    """The status of a node's condition Ready."""
    conditions = {condition["type"]: condition["status"] for condition in node["status"].get("conditions", ())}
    return str(conditions.get("Ready", ""))


async def test_a_silent_node_is_evacuated_and_returns() -> None:
    async with cluster() as running:
        running.objects.create("deployments.apps", workload(replicas=3))
        before = await running.ready(3)
        lost = next(pod for pod in before if pod["spec"]["nodeName"] == "kube-2")
        await running.kubelets["kube-2"].stop()
        await running.until("nodes", lambda nodes: ready_status(named(nodes, "kube-2")) == "Unknown", "")
        await running.until("pods", lambda pods: sum(map(is_ready, pods)) == 3 and leaves(pods, lost))
        assert "NodeNotReady" in running.reasons("kube-2")
        await running.kubelets["kube-2"].start()
        await running.until("nodes", lambda nodes: ready_status(named(nodes, "kube-2")) == "True", "")
        await running.until("nodes", lambda nodes: not taints(named(nodes, "kube-2")), "")
        await running.ready(3)


def leaves(pods: list[Object], lost: Object) -> bool:
    name = lost["metadata"]["name"]
    return any(pod["metadata"]["name"] == name and "deletionTimestamp" in pod["metadata"] for pod in pods)


async def test_a_deleted_nodes_pods_and_lease_are_deleted() -> None:
    async with cluster() as running:
        running.objects.create("deployments.apps", workload(replicas=3))
        await running.ready(3)
        await running.kubelets["kube-2"].stop()
        running.objects.delete("nodes", "", "kube-2")
        await running.until(
            "pods", lambda pods: len(pods) == 3 and all(map(is_ready, pods)) and nowhere(pods, "kube-2")
        )
        await running.until("leases.coordination.k8s.io", lambda leases: len(leases) == 2, "kube-node-lease")


async def test_restarted_controllers_still_delete_a_deleted_nodes_lease() -> None:
    async with cluster() as running:
        await running.controllers.stop()
        await running.controllers.start()
        await running.kubelets["kube-2"].stop()
        running.objects.delete("nodes", "", "kube-2")
        await running.until("leases.coordination.k8s.io", lambda leases: len(leases) == 2, "kube-node-lease")


async def test_controllers_keep_working_when_a_custom_kind_is_deleted() -> None:
    names = {"plural": "boats", "kind": "Boat"}
    spec = {"group": "sea.io", "names": names, "scope": "Namespaced", "versions": [{"name": "v1", "storage": True}]}
    async with cluster() as running:
        running.objects.create(DEFINITIONS, {"metadata": {"name": "boats.sea.io"}, "spec": spec})
        running.objects.create("boats.sea.io", {"metadata": {"name": "a", "namespace": "default"}})
        running.objects.create("deployments.apps", workload(replicas=1))
        await running.ready(1)
        running.objects.delete(DEFINITIONS, "", "boats.sea.io")
        running.change("deployments.apps", "web", lambda web: web["spec"].update(replicas=2))
        await running.ready(2)


async def test_failing_controllers_log_the_error_and_check_everything_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver, "RETRY", 0.001)
    notice, stumbled = View.refresh, list[str]()

    def once(view: View, resource: str, key: Key) -> ObjectChange:
        if resource == "deployments.apps" and not stumbled:
            stumbled.append(resource)
            raise ValueError("no such luck")
        return notice(view, resource, key)

    async with cluster() as running:
        monkeypatch.setattr(View, "refresh", once)
        running.objects.create("deployments.apps", workload(replicas=1))
        await running.ready(1)
        assert "ValueError: no such luck" in running.troubles.pop()


def nowhere(pods: list[Object], node: str) -> bool:
    return all(pod["spec"]["nodeName"] != node for pod in pods)


async def test_a_cordoned_node_gets_no_pods() -> None:
    async with cluster() as running:
        running.change("nodes", "kube-1", lambda node: node["spec"].update(unschedulable=True), "")
        await running.until("nodes", lambda nodes: bool(taints(named(nodes, "kube-1"))), "")
        running.objects.create("deployments.apps", workload(replicas=4))
        assert nowhere(await running.ready(4), "kube-1")
        running.change("nodes", "kube-1", lambda node: node["spec"].pop("unschedulable"), "")
        await running.until("nodes", lambda nodes: not taints(named(nodes, "kube-1")), "")


async def test_a_deleted_deployments_dependents_are_deleted() -> None:
    async with cluster() as running:
        running.objects.create("deployments.apps", workload(replicas=2))
        await running.ready(2)
        running.objects.delete("deployments.apps", "default", "web")
        await running.until("pods", lambda pods: not pods)
        assert running.objects.list("replicasets.apps") == []


async def test_orphans_remain_and_are_adopted_again() -> None:
    async with cluster() as running:
        running.objects.create("deployments.apps", workload(replicas=2))
        uids = {pod["metadata"]["uid"] for pod in await running.ready(2)}
        running.change("deployments.apps", "web", lambda web: web["metadata"].update(finalizers=["orphan"]))
        running.objects.delete("deployments.apps", "default", "web")
        await running.until("deployments.apps", lambda deployments: not deployments)
        assert "ownerReferences" not in running.objects.list("replicasets.apps")[0]["metadata"]
        running.objects.create("deployments.apps", workload(replicas=2))
        await running.until(
            "replicasets.apps", lambda sets: all("ownerReferences" in replica_set["metadata"] for replica_set in sets)
        )
        assert {pod["metadata"]["uid"] for pod in await running.ready(2)} == uids


async def test_a_namespace_gets_its_defaults_and_is_deleted_with_its_content() -> None:
    async with cluster() as running:
        running.objects.create("namespaces", {"metadata": {"name": "shop"}})
        await running.until("configmaps", bool, "shop")
        await running.until("serviceaccounts", bool, "shop")
        manifest = workload(replicas=2)
        manifest["metadata"]["namespace"] = "shop"
        running.objects.create("deployments.apps", manifest)
        await running.until("pods", lambda pods: len(pods) == 2 and all(map(is_ready, pods)), "shop")
        running.objects.delete("namespaces", "", "shop")
        await running.until("namespaces", lambda namespaces: not namespaces, "")
        assert running.objects.list("pods", "shop") == []


async def test_late_events_do_not_keep_a_namespace() -> None:
    async with cluster() as running:
        objects, held = running.objects, {"name": "held", "namespace": "shop", "finalizers": ["example.org/hold"]}
        objects.create("namespaces", {"metadata": {"name": "shop"}})
        objects.create("secrets", {"metadata": held})
        objects.delete("namespaces", "", "shop")
        (secret,) = await running.until("secrets", lambda kept: "deletionTimestamp" in kept[0]["metadata"], "shop")
        objects.create("events", {"metadata": {"name": "late", "namespace": "shop"}})
        objects.update("secrets", secret | {"metadata": secret["metadata"] | {"finalizers": []}})
        await running.until("namespaces", lambda left: not left, "")


async def test_a_stateful_set_starts_in_order_with_its_claims() -> None:
    async with cluster() as running:
        storage = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        claim = {"metadata": {"name": "data"}, "spec": storage | {"storageClassName": "disks"}}
        running.objects.create("storageclasses.storage.k8s.io", {"metadata": {"name": "disks"}, "provisioner": "cloud"})
        manifest = workload(replicas=3, serviceName="web", volumeClaimTemplates=[claim])
        subscription = running.objects.subscribe("pods")
        running.objects.create("statefulsets.apps", manifest)
        await running.ready(3)
        added = [event.name for event in await subscription.batch() if event.type == "ADDED"]
        assert added == ["web-0", "web-1", "web-2"]
        claims = {claim["metadata"]["name"] for claim in running.objects.list("persistentvolumeclaims")}
        assert claims == {"data-web-0", "data-web-1", "data-web-2"}
        running.change("statefulsets.apps", "web", lambda web: web["spec"].update(replicas=1))
        pods = await running.ready(1)
        assert pods[0]["metadata"]["name"] == "web-0"
        subscription.close()


async def test_a_stateful_set_is_updated_from_the_last_pod_down() -> None:
    async with cluster() as running:
        running.objects.create("statefulsets.apps", workload(replicas=2, serviceName="web"))
        await running.ready(2)
        subscription = running.objects.subscribe("pods")
        running.change("statefulsets.apps", "web", lambda web: web["spec"].update(template=template("nginx:1.30")))
        await running.until(
            "pods", lambda pods: len(pods) == 2 and all(map(is_ready, pods)) and images(pods) == {"nginx:1.30"}
        )
        await running.until("statefulsets.apps", lambda sets: sets[0]["status"].get("updatedReplicas") == 2)
        replaced = [(event.type, event.name) for event in subscription.drain() if event.type != "MODIFIED"]
        assert replaced == [("DELETED", "web-1"), ("ADDED", "web-1"), ("DELETED", "web-0"), ("ADDED", "web-0")]
        subscription.close()


def images(pods: list[Object]) -> set[str]:
    return {pod["spec"]["containers"][0]["image"] for pod in pods}


async def test_a_daemon_set_follows_the_nodes() -> None:
    async with cluster() as running:
        running.objects.create("daemonsets.apps", workload())
        pods = await running.ready(3)
        assert len({pod["spec"]["nodeName"] for pod in pods}) == 3
        await running.join("kube-4")
        await running.ready(4)


async def test_a_job_completes() -> None:
    async with cluster() as running:
        spec = template("busybox:1", container={"command": ["true"]}, restartPolicy="Never")
        body = {"completions": 3, "parallelism": 2, "template": spec}
        running.objects.create("jobs.batch", {"metadata": {"name": "work", "namespace": "default"}, "spec": body})
        done = await running.until("jobs.batch", lambda jobs: jobs[0]["status"].get("succeeded") == 3)
        assert {condition["type"] for condition in done[0]["status"]["conditions"]} == {
            "SuccessCriteriaMet",
            "Complete",
        }
        assert {pod["status"]["phase"] for pod in running.objects.list("pods")} == {"Succeeded"}


async def test_a_budget_reports_its_allowed_disruptions() -> None:
    async with cluster() as running:
        running.objects.create("deployments.apps", workload(replicas=3))
        budget = {"maxUnavailable": 1, "selector": {"matchLabels": LABELS}}
        named_budget = {"metadata": {"name": "web", "namespace": "default"}, "spec": budget}
        running.objects.create("poddisruptionbudgets.policy", named_budget)
        await running.ready(3)
        await allowed(running, 1)
        running.objects.delete("pods", "default", running.objects.list("pods")[0]["metadata"]["name"])
        await allowed(running, 0)
        await allowed(running, 1)


async def allowed(running: Running, count: int) -> None:
    def done(budgets: list[Object]) -> bool:
        status = budgets[0]["status"]
        return (status.get("disruptionsAllowed"), status.get("expectedPods")) == (count, 3)

    await running.until("poddisruptionbudgets.policy", done)


async def test_a_pod_waits_for_its_volumes() -> None:
    async with cluster() as running:
        spec = template(volumes=[{"name": "c", "configMap": {"name": "site"}}])["spec"]
        running.objects.create("pods", {"metadata": {"name": "web", "namespace": "default"}, "spec": spec})
        await running.until("events", lambda events: any(event["reason"] == "FailedMount" for event in events))
        running.objects.create("configmaps", {"metadata": {"name": "site", "namespace": "default"}})
        await running.ready(1)
