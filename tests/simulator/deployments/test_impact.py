"""The status says that an application restarts elsewhere only if another machine takes its pod."""

from __future__ import annotations

from core.api.status import Impact
from core.kube.client import paths
from tests.simulator.applications.conftest import Applications, home, lab
from tests.simulator.applications.documents import CLUSTER, Part, application, document, pod, port
from tests.simulator.volumes.container_shell import observed

__all__ = ["home", "lab"]


def deployment(name: str, memory: str = "1Mi", **spec: object) -> Part:
    """One replica, which may run on the pool."""
    container = {"name": "main", "image": "nginx:1.29", "resources": {"requests": {"memory": memory}}}
    spec |= {"containers": [container], "tolerations": [{"key": "gpu", "operator": "Exists"}]}
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    workload = {"replicas": 1, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": workload}


def declared(workers: int, *deployments: Part) -> str:
    pool = {"name": "gpu", "count": 1, "labels": {"gpu": "yes"}, "taints": ["gpu=true:NoSchedule"]}
    manifest = {"kind": "KubernetesManifest", "name": "extras", "cluster": "alpha", "manifests": deployments}
    web = pod("web", application("site", port(80)), replicas=2)
    return document(CLUSTER | {"workers": {"count": workers, "max": 2}, "pools": [pool]}, web, manifest)


MODEL = deployment("model", nodeSelector={"gpu": "yes"})
DOCUMENT = declared(1, MODEL)


async def impacts(lab: Applications) -> dict[str, Impact]:
    return {node.name: node.impact for node in (await lab.component("alpha")).nodes if node.impact}


async def test_a_taint_and_a_selector_keep_applications_down(lab: Applications) -> None:
    by_node = await impacts(lab)
    assert (by_node["kube-2"], by_node["gpu-1"]) == (Impact(stopping=("web",)), Impact(stopping=("model",)))


async def test_an_application_restarts_only_where_it_has_room(lab: Applications) -> None:
    async with observed(lab) as context:
        live = await (await context.api("alpha")()).get(paths.node("gpu-1"))
    assert live is not None
    most = f"{int(live['status']['allocatable']['memory'].removesuffix('Ki')) * 6 // 10}Ki"
    await lab.deployed_as(declared(1, MODEL, deployment("first", most)))
    await lab.until(lambda alpha: any(node.impact and "first" in node.impact.restarting for node in alpha.nodes))
    await lab.deployed_as(declared(1, MODEL, deployment("first", most), deployment("second", most)))
    await lab.until(lambda extras: extras.ready_replicas == 3, "extras")
    assert {name for impact in (await impacts(lab)).values() for name in impact.stopping} >= {"first", "second"}


async def test_a_plan_does_not_count_on_the_tainted_pool(lab: Applications) -> None:
    await lab.deployed_as(declared(2, MODEL))
    assert (await lab.act("web", "recreate-pod")).good
    await lab.backend.documents.apply(DOCUMENT, "lab.yaml")
    (warning,) = (text for step in await lab.plan() for text in step["advice"] if "death" in text)
    assert warning.endswith("stays down: web")
