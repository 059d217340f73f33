"""The ingress controller counts for a cluster's health: no host name answers without it."""

from __future__ import annotations

from core.api.status import ApplicationStatus
from core.kube.client import paths
from core.kube.rows import PodRow
from tests.simulator.applications.conftest import Applications, home, lab
from tests.simulator.applications.documents import CLUSTER, document

__all__ = ["home", "lab"]

NAME = "gondolier-ingress"
DOCUMENT = document(CLUSTER | {"addons": {"ingress": True}})


async def test_it_would_go_with_the_only_worker(lab: Applications) -> None:
    cluster = await lab.component("alpha")
    assert cluster.applications == (ApplicationStatus(NAME, True, "Deployment", "kube-system"),)
    (impact,) = (node.impact for node in cluster.nodes if node.role == "worker")
    assert impact and impact.stopping == (f"kube-system/{NAME}",)


async def test_the_environment_is_down_when_it_has_no_pod_at_all(lab: Applications) -> None:
    async with lab.cluster() as api:
        await api.patch(paths.item("apps/v1", "deployments", "kube-system", NAME), {"spec": {"replicas": 0}})
    await lab.until(lambda cluster: [each.reachable for each in cluster.applications] == [False])
    status = await lab.backend.environments.status("lab")
    assert (status.health, status.cause) == ("down", f"{NAME} is scaled to 0")
    await lab.deployed_as(DOCUMENT)
    await lab.until(lambda cluster: [each.reachable for each in cluster.applications] == [True])


async def test_the_environment_is_down_without_it_until_it_is_removed(lab: Applications) -> None:
    async with lab.cluster() as api:
        await api.patch(paths.node("kube-2"), {"spec": {"unschedulable": True}})
        for pod in await api.list(paths.pods("kube-system"), PodRow, labels=f"k8s-app={NAME}"):
            await api.delete(paths.pod("kube-system", pod.metadata.name))
        await lab.until(lambda cluster: [each.reachable for each in cluster.applications] == [False])
        status = await lab.backend.environments.status("lab")
        assert status.health == "down" and status.cause.startswith(f"{NAME} has no pod ready")
        await api.patch(paths.node("kube-2"), {"spec": {"unschedulable": None}})
    await lab.deployed_as(document(CLUSTER))
    assert (await lab.backend.environments.status("lab")).health == "well"
