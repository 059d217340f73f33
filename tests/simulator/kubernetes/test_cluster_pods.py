"""Controllers, scheduler and kubelets together, as a user with kubectl sees them."""

from __future__ import annotations

from core.simulator.kubernetes.kubelet.kubelet import NodeFaults
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import template
from tests.simulator.kubernetes.running import Running, cluster, is_ready

SLICES = "endpointslices.discovery.k8s.io"
DEPLOYMENTS = "deployments.apps"


def deployment(replicas: int = 3, **spec: object) -> Object:
    body = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template(), **spec}
    return {"metadata": {"name": "web", "namespace": "default"}, "spec": body}


def bare(name: str) -> Object:
    manifest = template(labels={"app": name})
    return {"metadata": {"name": name, "namespace": "default", "labels": {"app": name}}, "spec": manifest["spec"]}


def image(of: Object, name: str) -> None:
    of["spec"]["template"]["spec"]["containers"][0]["image"] = name


async def rolled_out(running: Running, replicas: int, generation: int) -> Object:
    """Wait until kubectl would report the Deployment as rolled out, and return it."""

    def done(deployments: list[Object]) -> bool:
        status = deployments[0]["status"]
        counts = {status.get(name) for name in ("replicas", "updatedReplicas", "availableReplicas")}
        return counts == {replicas} and status.get("observedGeneration") == generation

    return (await running.until(DEPLOYMENTS, done))[0]


async def test_a_deployment_comes_up_spread_over_the_nodes_and_behind_its_service() -> None:
    async with cluster() as running:
        running.objects.create(DEPLOYMENTS, deployment())
        service = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
        running.objects.create("services", {"metadata": {"name": "web", "namespace": "default"}, "spec": service})
        pods = await running.ready(3)
        assert {pod["spec"]["nodeName"] for pod in pods} == {"kube-1", "kube-2", "kube-3"}
        endpoint_slices = await running.until(SLICES, lambda slices: len(ready_addresses(slices)) == 3)
        assert ready_addresses(endpoint_slices) == {pod["status"]["podIP"] for pod in pods}
        assert {"Scheduled", "Pulling", "Pulled", "Created", "Started"} <= set(
            running.reasons(pods[0]["metadata"]["name"])
        )
        assert "ScalingReplicaSet" in running.reasons("web")


def ready_addresses(slices: list[Object]) -> set[str]:
    return {
        address
        for endpoint_slice in slices
        for endpoint in endpoint_slice["endpoints"]
        if endpoint["conditions"]["ready"]
        for address in endpoint["addresses"]
    }


async def test_a_new_image_is_rolled_out_and_can_be_rolled_back() -> None:
    async with cluster() as running:
        running.objects.create(DEPLOYMENTS, deployment())
        await rolled_out(running, 3, 1)
        running.change(DEPLOYMENTS, "web", lambda deployments: image(deployments, "nginx:1.30"))
        await rolled_out(running, 3, 2)
        pods = await running.ready(3)
        assert {pod["spec"]["containers"][0]["image"] for pod in pods} == {"nginx:1.30"}
        running.change(DEPLOYMENTS, "web", lambda deployments: image(deployments, "nginx:1.29"))
        deployments = await rolled_out(running, 3, 3)
        assert deployments["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "3"
        sets = running.objects.list("replicasets.apps")
        assert sorted(replica_set["spec"]["replicas"] for replica_set in sets) == [0, 3]


async def test_a_bad_image_keeps_the_old_pods_running() -> None:
    async with cluster() as running:
        running.objects.create(DEPLOYMENTS, deployment())
        await rolled_out(running, 3, 1)
        running.change(DEPLOYMENTS, "web", lambda web: image(web, "nginx:does-not-exist"))
        pods = await running.until("pods", lambda pods: any(waits(pod, "ImagePullBackOff") for pod in pods))
        assert sum(map(is_ready, pods)) == 3


def waits(pod: Object, reason: str) -> bool:
    statuses = pod["status"].get("containerStatuses", ())
    return any(status["state"].get("waiting", {}).get("reason") == reason for status in statuses)


async def test_recreating_never_mixes_old_and_new() -> None:
    async with cluster() as running:
        running.objects.create(DEPLOYMENTS, deployment(strategy={"type": "Recreate"}))
        await rolled_out(running, 3, 1)
        subscription = running.objects.subscribe("pods")
        running.change(DEPLOYMENTS, "web", lambda web: image(web, "nginx:1.30"))
        await rolled_out(running, 3, 2)
        order = [event.type for event in subscription.drain() if event.type != "MODIFIED"]
        assert order == ["DELETED"] * 3 + ["ADDED"] * 3
        subscription.close()


async def test_scaling_down_and_up_again() -> None:
    async with cluster() as running:
        running.objects.create(DEPLOYMENTS, deployment())
        await running.ready(3)
        running.change(DEPLOYMENTS, "web", lambda web: web["spec"].update(replicas=1))
        await running.ready(1)
        running.change(DEPLOYMENTS, "web", lambda web: web["spec"].update(replicas=5))
        await running.ready(5)


async def test_a_replication_controller_replaces_deleted_pods() -> None:
    async with cluster() as running:
        body = {"replicas": 2, "selector": {"app": "web"}, "template": template()}
        manifest = {"metadata": {"name": "web", "namespace": "default"}, "spec": body}
        running.objects.create("replicationcontrollers", manifest)
        first = await running.ready(2)
        name = first[0]["metadata"]["name"]
        running.objects.delete("pods", "default", name)
        await running.until("pods", lambda pods: name not in {pod["metadata"]["name"] for pod in pods})
        await running.ready(2)


async def test_a_matching_pod_without_a_controller_is_adopted() -> None:
    async with cluster() as running:
        running.objects.create("pods", bare("web"))
        await running.ready(1)
        running.objects.create(DEPLOYMENTS, deployment(2))
        pods = await running.ready(3)
        assert sum("ownerReferences" in pod["metadata"] for pod in pods) == 2
        body = {"replicas": 1, "selector": {"app": "web"}, "template": template()}
        running.objects.create(
            "replicationcontrollers", {"metadata": {"name": "a", "namespace": "default"}, "spec": body}
        )
        await running.until("pods", lambda pods: all("ownerReferences" in pod["metadata"] for pod in pods))


async def test_an_unschedulable_pod_waits_for_a_new_node() -> None:
    async with cluster(nodes=()) as running:
        running.objects.create("pods", bare("web"))
        await running.until("events", lambda events: any(status["reason"] == "FailedScheduling" for status in events))
        await running.join("kube-1")
        await running.ready(1)


async def test_a_deleted_pod_is_removed_after_its_containers_have_ended() -> None:
    async with cluster() as running:
        running.objects.create("pods", bare("web"))
        await running.ready(1)
        running.objects.delete("pods", "default", "web")
        assert running.objects.get("pods", "default", "web") is not None
        await running.until("pods", lambda pods: not pods)
        assert "Killing" in running.reasons("web")


async def test_a_restarted_kubelet_takes_over_its_pods() -> None:
    async with cluster(nodes=("kube-1",)) as running:
        running.objects.create("pods", bare("web"))
        before = (await running.ready(1))[0]
        await running.kubelets["kube-1"].stop()
        running.objects.create("pods", bare("late"))
        running.objects.delete("pods", "default", "web")
        await running.kubelets["kube-1"].start()
        after = await running.until("pods", lambda pods: len(pods) == 1 and is_ready(pods[0]))
        assert after[0]["metadata"]["name"] == "late"
        assert after[0]["status"]["podIP"] != before["status"]["podIP"]


async def test_a_container_stopped_in_the_runtime_is_restarted() -> None:
    async with cluster(nodes=("kube-1",)) as running:
        running.objects.create("pods", bare("web"))
        await running.ready(1)
        kubelet = running.kubelets["kube-1"]
        containers = kubelet.containers()
        assert [(container.name, container.pod) for container in containers] == [("main", ("default", "web"))]
        assert kubelet.restart_container(containers[0].id)
        assert not kubelet.restart_container("0000")
        await running.until("pods", lambda pods: restarts(pods[0]) == 1 and is_ready(pods[0]))


def restarts(pod: Object) -> int:
    count: int = pod["status"]["containerStatuses"][0]["restartCount"]
    return count


async def test_a_fault_ends_containers_until_it_is_cleared() -> None:
    status: list[int] = []
    faults = NodeFaults(crash=lambda pod: status[0] if status and pod.startswith("web") else None)
    async with cluster(nodes=()) as running:
        kubelet = await running.join("kube-1", faults)
        running.objects.create("pods", bare("web"))
        await running.ready(1)
        status.append(137)
        kubelet.apply_faults()
        await running.until("pods", lambda pods: waits(pods[0], "CrashLoopBackOff"))
        status.clear()
        recovered = await running.until("pods", lambda pods: is_ready(pods[0]))
        assert recovered[0]["status"]["containerStatuses"][0]["lastState"]["terminated"]["reason"] == "OOMKilled"


async def test_a_node_is_ready_only_without_obstacles() -> None:
    trouble = ["container runtime network not ready: NetworkReady=false"]
    async with cluster(nodes=()) as running:
        await running.join("kube-1", NodeFaults(not_ready_reason=lambda: "".join(trouble)))
        registered = await running.until(
            "nodes", lambda nodes: bool(nodes and nodes[0]["status"].get("conditions")), ""
        )
        ready = next(condition for condition in registered[0]["status"]["conditions"] if condition["type"] == "Ready")
        assert (ready["status"], ready["message"]) == ("False", trouble[0])
        trouble.clear()
        await running.until("nodes", lambda nodes: is_ready(nodes[0]), "")
