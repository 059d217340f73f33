"""The health follows what a client gets from pods, manifests and containers; the tests build on each other."""

from __future__ import annotations

import asyncio
from contextlib import closing

import pytest

from core.kube.client import paths
from tests.outliving import manifest, raw
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port

LABELS = {"app": "shop"}
CONTAINER = {
    "name": "shop",
    "image": "nginx:1.29",
    "readinessProbe": {"httpGet": {"port": 80}, "periodSeconds": 1},
}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": {"containers": [CONTAINER]}}
SHOP = manifest(
    "shop",
    raw("Deployment", "shop", version="apps/v1", spec={"selector": {"matchLabels": LABELS}, "template": TEMPLATE}),
    raw("Service", "shop", spec={"selector": LABELS, "ports": [{"port": 8082, "targetPort": 80}]}),
) | {"cluster": "alpha"}

DOCUMENT = document(
    CLUSTER | {"gateways": CLUSTER["gateways"] | {"open_ports": [{"port": 8082}]}},
    pod("web", application("site", port(8081), image="boat:1", probe={"kind": "http", "port": 8081, "period": 1})),
    pod("db", application("sql", port(5432, "internal"), image="boat:1")),
    pod("quiet", application("site", port(8083) | {"check": False}, image="boat:1")),
    SHOP,
    host(application("blog", port(80)), application("wiki", port(8084), image="boat:1")),
)

PORTS = {"web": 8081, "shop": 8082}
SELECTORS = {"web": {"id": "other"}, "shop": {"app": "other"}}
SERVICES = {"web": "web-site", "shop": "shop"}


async def is_served(lab: Applications, component: str) -> bool:
    try:
        reader, writer = await asyncio.open_connection((await lab.machines())["gateway-1"], PORTS[component])
        with closing(writer):
            writer.write(b"GET / HTTP/1.0\r\n\r\n")
            return (await reader.read()).startswith(b"HTTP/1.1 200")
    except OSError:
        return False


async def cause_once(lab: Applications, health: str) -> str:
    async with asyncio.timeout(60):
        while (status := await lab.backend.environments.status("lab")).health != health:
            await asyncio.sleep(0.05)
    return status.cause


async def mend(lab: Applications) -> None:
    await lab.deployed_as(DOCUMENT)
    await cause_once(lab, "well")
    assert all([await is_served(lab, component) for component in PORTS])


async def test_a_sound_environment_shows_its_evidence(lab: Applications) -> None:
    await cause_once(lab, "well")
    assert await lab.condition("Served", "web") == ("True", "port 8081 answers at gateway-1, and from here")
    assert await lab.condition("Served", "shop") == ("True", "port 8082 answers at gateway-1, and from here")
    assert (await lab.condition("Served", "box"))[0] == (await lab.condition("PodsConnected"))[0] == "True"
    assert [condition.type for condition in (await lab.component("quiet")).conditions] == ["Ready"]


@pytest.mark.parametrize("component", SERVICES)
async def test_a_service_that_selects_other_pods_is_down_and_a_deployment_mends_it(
    lab: Applications, component: str
) -> None:
    async with lab.cluster() as cluster:
        await cluster.patch(
            paths.item("v1", "services", "default", SERVICES[component]), {"spec": {"selector": SELECTORS[component]}}
        )
    cause = f"port {PORTS[component]}: Service {SERVICES[component]} selects no ready pod; run `gondolier deploy lab`"
    assert await cause_once(lab, "down") == f"{component}: {cause}"
    assert [each.reachable for each in (await lab.component(component)).applications] == [False]
    await mend(lab)


@pytest.mark.parametrize(("component", "service"), [*SERVICES.items(), ("db", "db-sql")])
async def test_a_deleted_service_is_down(lab: Applications, component: str, service: str) -> None:
    async with lab.cluster() as cluster:
        await cluster.delete(paths.item("v1", "services", "default", service))
    cause = await cause_once(lab, "down")
    assert cause.startswith(f"{component}: port ")
    assert "is missing" in cause
    await mend(lab)


async def test_a_workload_that_is_scaled_to_zero_by_hand_is_down(lab: Applications) -> None:
    path = paths.item("apps/v1", "deployments", "default", "shop")
    async with lab.cluster() as cluster:
        await cluster.patch(path, {"spec": {"replicas": 0}})
        assert (await cause_once(lab, "down")).startswith("shop: port 8082: ")
        await cluster.patch(path, {"spec": {"replicas": 1}})
    await mend(lab)


async def test_a_stopped_haproxy_is_named(lab: Applications) -> None:
    declared, _, _ = lab.backend.records.document_to_deploy("lab")
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        # The agent would start it again.
        await context.run_on("gateway-1", "systemctl stop gondolier-gateway haproxy")
    assert not await is_served(lab, "web")
    assert (await cause_once(lab, "down")).startswith("web: port 8081: HAProxy on gateway-1 does not answer")
    await mend(lab)


async def test_a_host_that_serves_visitors_without_ssh_is_not_down(lab: Applications) -> None:
    await lab.inject("connection-refused", "box")
    assert (await cause_once(lab, "unknown")).startswith("box: visitors are served, but SSH gets no answer")
    await lab.clear()
    await cause_once(lab, "well")
