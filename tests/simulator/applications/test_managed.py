"""Recreation and restarts of all kinds of pods, and direct operations on the cluster; the tests build on each other."""

from __future__ import annotations

from typing import Any

import pytest

from core.kube.operations.scale import scale
from core.support.errors import Refusal
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port

DOCUMENT = document(
    CLUSTER,
    pod("deployed", application("site", port(80)), application("cache", port(6379)), replicas=2),
    pod("controlled", application("site", port(80, "internal")), replicas=2, workload="ReplicationController"),
    pod("controlled-2", application("site", port(80, "internal"))),
    pod("bare", application("site", port(80, "internal")), replicas=0),
)
PODS = ("deployed", "controlled", "bare")


async def runs(lab: Applications, name: str) -> dict[str, set[str]]:
    """The ids of the containers of each replica of a pod, by the replica's uid."""
    async with lab.cluster() as cluster:
        listed = await cluster.get("/api/v1/namespaces/default/pods", [("labelSelector", f"id={name}")])
    pods: list[Any] = (listed or {})["items"]
    return {
        pod["metadata"]["uid"]: {status["containerID"] for status in pod["status"]["containerStatuses"]}
        for pod in pods
        if not pod["metadata"].get("deletionTimestamp")
    }


async def test_the_status_shows_the_workload_kind_of_each_pod(lab: Applications) -> None:
    assert [(await lab.component(name)).workload for name in PODS] == ["Deployment", "ReplicationController", "Pod"]


@pytest.mark.parametrize("name", PODS)
async def test_a_restart_replaces_the_containers_of_only_this_pod(lab: Applications, name: str) -> None:
    before = {pod_name: await runs(lab, pod_name) for pod_name in (*PODS, "controlled-2")}
    outcome = await lab.act(name, "restart-containers")
    assert outcome.good, outcome.message
    after = {pod_name: await runs(lab, pod_name) for pod_name in before}
    assert after[name].keys() == before[name].keys()
    assert all(not after[name][uid] & before[name][uid] for uid in before[name])
    assert {pod_name: after[pod_name] for pod_name in before if pod_name != name} == {
        pod_name: before[pod_name] for pod_name in before if pod_name != name
    }


@pytest.mark.parametrize("name", PODS)
async def test_recreation_replaces_every_replica_and_leaves_no_changes(lab: Applications, name: str) -> None:
    before = await lab.uids(name)
    outcome = await lab.act(name, "recreate-pod")
    assert outcome.good, outcome.message
    after = await lab.uids(name)
    assert (len(after), after & before) == (len(before), set())
    assert await lab.plan() == []


async def test_recreation_keeps_a_manually_changed_number_of_replicas(lab: Applications) -> None:
    async with lab.cluster() as cluster:
        await scale(cluster, "Deployment", "default", "deployed", 3)
    assert (await lab.act("deployed", "recreate-pod")).good
    assert len(await lab.uids("deployed")) == 3
    assert (await lab.deploy()).good


def controller(replicas: int) -> dict[str, Any]:
    containers = [{"name": "site", "image": "nginx:1.29"}]
    template = {"metadata": {"labels": {"app": "old"}}, "spec": {"containers": containers}}
    return {
        "apiVersion": "v1",
        "kind": "ReplicationController",
        "metadata": {"name": "old"},
        "spec": {"replicas": replicas, "selector": {"app": "old"}, "template": template},
    }


async def test_the_managed_cluster_works_on_live_objects(lab: Applications) -> None:
    async with lab.backend.clusters.managed("lab", "alpha") as alpha:
        assert alpha.is_available()
        assert await alpha.create_replication_controller(controller(1)) == "ReplicationController old created"
        assert await alpha.scale_rc("old", 3) == "ReplicationController old: scaled from 1 to 3 replicas, all ready"
        assert (await alpha.delete_pods("app=old")).startswith("3 pods deleted: old-")
        with pytest.raises(Refusal, match="was not created with this interface"):
            await alpha.scale_rc("controlled", 5)

        before = await alpha.endpoints("deployed")
        assert {endpoint.application for endpoint in before} == {"site", "cache"}
        await alpha.delete_services("deployed", "site")
        assert {
            endpoint.application for endpoint in await alpha.endpoints("deployed") if endpoint.scope.name != "HOST"
        } == {"cache"}
        await alpha.create_service("deployed", "site")
        ports = {
            (endpoint.application, endpoint.scope, endpoint.port) for endpoint in await alpha.endpoints("deployed")
        }
        assert ports == {(endpoint.application, endpoint.scope, endpoint.port) for endpoint in before}

    assert (await lab.deploy()).good
    async with lab.backend.clusters.managed("lab", "alpha") as alpha:
        assert await alpha.delete_replication_controller("old") == "ReplicationController old and its pods were deleted"
    assert await lab.plan() == []
