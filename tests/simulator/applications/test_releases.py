"""Helm releases in a cluster of ours, with the real program `helm`; the tests build on each other."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from tests.consent import accepting
from tests.releases import Operator, Part, isolate_helm, manifest, needs_helm, release
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.home import Home

DOCUMENT = document()

pytestmark = [needs_helm, pytest.mark.timeout(600)]

SITE = release(namespace="shop", values={"image": "nginx:1.29", "hook": "busybox:1.36", "claim": True})


def _pod(name: str) -> Part:
    return {"kind": "KubernetesPod", "name": name, "applications": [{"name": "site", "image": "nginx:1.29"}]}


def _in_cluster(*components: Part) -> str:
    return document(CLUSTER, *(component | {"cluster": "alpha"} for component in components))


@pytest.fixture
def operator(lab: Applications, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Operator:
    isolate_helm(monkeypatch, tmp_path)
    return Operator(lab, tmp_path, _in_cluster)


async def test_a_new_cluster_gets_its_components_in_the_order_of_the_document(operator: Operator) -> None:
    settings = manifest("raw", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "late"}})
    components = _pod("db"), SITE, settings, _pod("web")
    plan = await operator.plan(*components)
    for change in ("create Namespace shop", "create Deployment shop/shop", "run hook Job shop/shop-migrate"):
        assert change in plan
    assert "could not be checked" not in plan

    await operator.deploy(*components)
    finished = [text.split(": ")[1] for text in operator.lab.report.texts if ": finished in " in text]
    # A pod that is ready at the first look leaves its step nothing to finish.
    waited = ["db is ready"] if "db is ready" in finished else []
    expected = ["Deployment db", *waited, "Helm release shop", "raw objects of raw", "Deployment web"]
    assert [title for title in finished if title in expected] == expected
    status = await operator.lab.component("shop")
    assert (status.namespace, status.version, status.ready_replicas, status.replicas) == ("shop", "1.0.0", 1, 1)
    assert await operator.lab.condition("Ready", "shop") == ("True", "revision 1 of shop-1.0.0 is deployed")


async def test_a_restore_upgrades_no_release(operator: Operator, tmp_path: Path) -> None:
    home = Home(operator.lab.home)
    home.environ["GONDOLIER_PASSPHRASE"] = "a long passphrase"
    await operator.deploy(SITE)
    await asyncio.to_thread(home.run, "backup", "lab", str(tmp_path / "lab.backup"))
    await operator.deploy(SITE | {"values": SITE["values"] | {"greeting": "Ahoy"}})
    report = await asyncio.to_thread(accepting, home.run, "restore", str(tmp_path / "lab.backup"), "--yes")
    assert "left to `gondolier deploy lab`: Helm release shop" in report
    assert await operator.lab.condition("Ready", "shop") == ("True", "revision 1 of shop-1.0.0 is deployed")


async def test_a_release_that_does_not_get_ready_says_why_and_stops_no_pod(
    operator: Operator, lab: Applications
) -> None:
    broken = release(namespace="shop", values={"image": "example.org/no-such-image:1", "claim": True})
    await operator.deploy(broken | {"wait": False})
    async with lab.cluster() as cluster:
        while b"ImagePull" not in (await cluster.fetch("/api/v1/namespaces/shop/pods") or b""):
            await asyncio.sleep(0.1)
    message = await operator.failure(broken | {"timeout": 1}, _pod("other"))
    assert "not ready after 1 s without progress\nDeployment shop/shop: " in message
    assert "ImagePull" in message
    assert (await operator.lab.component("other")).ready_replicas == 2


async def test_a_release_leaves_with_its_claim_and_its_namespace(operator: Operator, lab: Applications) -> None:
    assert await operator.losses() == ["shop/shop-data"]
    await operator.deploy()
    async with lab.cluster() as cluster:
        assert await cluster.get("/api/v1/namespaces/shop/configmaps/shop") is None


async def test_a_charts_service_takes_an_applications_name_and_gives_it_back(
    operator: Operator, lab: Applications
) -> None:
    async def service_type() -> str:
        service = await lab.object("v1", "services", "redis")
        assert service
        return str(service["spec"]["type"])

    cache = pod("cache", application("redis", port(6379, "internal")))
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "redis"}, "spec": {"ports": [{"port": 1}]}}
    chart = release(values={"objects": [service]})
    await operator.deploy(cache, chart)
    assert await service_type() == "ClusterIP"

    # A new chart beside the pod, a chart in its place, and the upgrade of a chart.
    for before, after in (([cache], [chart, cache]), ([cache], [chart]), ([release(), cache], [cache, chart])):
        await operator.deploy(*before)
        assert await service_type() == "ExternalName"
        plan = await operator.plan(*after)
        assert "other pods no longer reach cache/redis as `redis`" in plan
        assert "fails" not in plan
        await operator.deploy(*after)
        assert await service_type() == "ClusterIP"
