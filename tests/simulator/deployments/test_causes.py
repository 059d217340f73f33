"""A stopped daemon, a full disk, a failed Job, missing DNS and lost machines show in the health, with their place."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from core.api.status import EnvironmentStatus
from core.kube.client import paths
from tests.releases import Operator, isolate_helm, manifest, needs_helm, release
from tests.simulator.applications.conftest import Applications, home, lab
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port
from tests.simulator.lab import PATIENCE

__all__ = ["home", "lab"]

UNITS = {"packages": ["open-iscsi"], "units": ["iscsid"]}
PARTS = (
    CLUSTER | {"workers": {"count": 1, "max": 2, **UNITS}},
    pod("web", application("site", port(80))),
    host(application("blog", port(8080))) | UNITS,
)
DOCUMENT = document(*PARTS)


async def on(lab: Applications, machine: str, command: str) -> str:
    declared, _, _ = lab.backend.records.document_to_deploy(lab.environment)
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        return (await (await context.connections.get(machine)).run(command, check=False)).stdout


async def until(lab: Applications, health: str) -> EnvironmentStatus:
    async with asyncio.timeout(PATIENCE):
        while (status := await lab.backend.environments.status("lab")).health != health:
            await asyncio.sleep(0.05)
    return status


async def machine_of(lab: Applications, component: str) -> str:
    return (await lab.component(component)).nodes[0].name


@pytest.mark.parametrize(
    ("machine", "unit"),
    [
        ("kube-1", "kube-controller-manager"),
        ("kube-1", "kube-scheduler"),
        ("kube-1", "kube-apiserver"),
        ("kube-1", "etcd"),
        ("kube-2", "kube-proxy"),
        ("kube-2", "calico-node"),
        ("kube-2", "iscsid"),
        ("gateway-1", "gondolier-gateway"),
    ],
)
async def test_a_stopped_daemon_is_named_until_it_runs_again(lab: Applications, machine: str, unit: str) -> None:
    await on(lab, machine, f"systemctl stop {unit}")
    status = await lab.backend.environments.status("lab")
    await on(lab, machine, f"systemctl start {unit}")
    cause = f"alpha: {machine}: {unit} is stopped; run `systemctl start {unit}` there"
    assert (status.health, status.cause) == ("degraded", cause)
    assert status.components[0].conditions[0].status == "False"
    await until(lab, "well")


async def test_the_report_of_a_stopped_gateway_agent_is_not_believed(lab: Applications) -> None:
    await on(lab, "gateway-1", "systemctl stop gondolier-gateway")
    text = "gateway-1: its agent is stopped, so HAProxy learns of no change"
    assert await lab.condition("GatewaysServing") == ("False", text)
    await lab.deployed_as(DOCUMENT)
    await until(lab, "well")


async def test_a_stopped_engine_is_named_and_stays_stopped(lab: Applications) -> None:
    machine = await machine_of(lab, "box")
    await on(lab, machine, "systemctl stop docker")
    status = await lab.backend.environments.status("lab")
    assert (status.health, status.cause.partition(";")[0]) == ("degraded", "box: docker is stopped")
    assert await on(lab, machine, "systemctl is-active docker") == "inactive\n"
    await lab.deployed_as(DOCUMENT)
    await until(lab, "well")


@pytest.mark.parametrize("component", ["alpha", "box"])
async def test_a_full_disk_degrades_and_no_plan_waits_for_it(lab: Applications, component: str) -> None:
    machine = await machine_of(lab, component)
    await lab.inject("disk-full", machine)
    status, plan = await lab.backend.environments.status("lab"), await lab.plan()
    await lab.clear()
    assert status.health == "degraded"
    assert f"{machine}: the disk of / has 0 of 40Gi left" in status.cause
    assert not [change for step in plan for change in step["changes"] if change["subject"] == "DisksHaveRoom"]


async def test_dns_without_a_replica_is_an_outage(lab: Applications) -> None:
    async with lab.cluster() as api:
        await api.patch(paths.item("apps/v1", "deployments", "kube-system", "coredns"), {"spec": {"replicas": 0}})
    assert (await until(lab, "down")).cause.startswith("alpha: the cluster's DNS has no ready replica: it has no pod")
    await lab.deployed_as(DOCUMENT)
    await until(lab, "well")


@pytest.mark.parametrize("kind", ["manifest", pytest.param("chart", marks=needs_helm)])
async def test_a_failed_job_degrades_and_is_named(
    lab: Applications, kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    containers = [{"name": "main", "image": "busybox:1.37", "command": ["sh", "-c", "exit 3"]}]
    spec = {"backoffLimit": 0, "template": {"spec": {"restartPolicy": "Never", "containers": containers}}}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate"}, "spec": spec}
    isolate_helm(monkeypatch, tmp_path)
    part = manifest("shop", job) if kind == "manifest" else release(values={"objects": [job]})
    await Operator(lab, tmp_path, lambda part: document(*PARTS, part | {"cluster": "alpha"})).deploy(part)
    assert (await until(lab, "degraded")).cause.startswith("shop: Job default/migrate has failed (")
    await lab.deployed_as(DOCUMENT)
    await until(lab, "well")


async def test_one_machine_without_ssh_degrades_and_a_host_that_answers_nobody_is_down(lab: Applications) -> None:
    machine = await machine_of(lab, "box")
    await lab.inject("connection-refused", "kube-2")
    worker = await lab.backend.environments.status("lab")
    async with lab.engine() as engine:
        await engine.stop("blog", "blog")
    await lab.inject("connection-refused", machine)
    both = await lab.backend.environments.status("lab")
    await lab.clear()
    await lab.deployed_as(DOCUMENT)
    assert worker.health == "degraded" and worker.cause.startswith("alpha: no answer from kube-2")
    assert both.health == "down" and both.cause.startswith(f"box: its only machine does not answer ({machine})")
    assert "this computer" in both.cause


async def test_a_cluster_without_ssh_is_down_only_if_it_serves_nobody_either(lab: Applications) -> None:
    machines = await lab.machines()

    async def without_ssh(health: str, *faults: str) -> EnvironmentStatus:
        for machine in machines:
            await lab.inject("connection-refused", machine)
        for fault in faults:
            await lab.inject(fault)
        status = await until(lab, health)
        await lab.clear()
        return status

    with_api, serving = await without_ssh("degraded"), await without_ssh("unknown", "api-away")
    # The agent would start HAProxy again.
    await on(lab, "gateway-1", "systemctl stop gondolier-gateway haproxy")
    gone = await without_ssh("down", "api-away")
    assert with_api.cause.startswith("alpha: no answer from kube-1, kube-2, gateway-1")
    assert serving.cause.startswith("alpha: visitors are served, but SSH gets no answer")
    assert gone.cause.startswith("alpha: no machine answers (kube-1, kube-2, gateway-1)")
