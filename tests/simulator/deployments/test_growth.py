"""One machine does everything, grows to seven, and shrinks again, with its data and its published port.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from core.cluster.daemons.gateway import CONFIGURATION
from core.kube.client import paths
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.lab import is_ready, opened
from tests.simulator.volumes.container_shell import in_pod, observed

pytestmark = pytest.mark.timeout(400)

WEB = pod("web", application("site", port(8080)), replicas=2)
DATABASE = pod("db", application("main", volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}))


def text(control_planes: int, workers: int, gateways: int, **fields: Any) -> str:
    counts = {"control_plane": control_planes, "workers": workers, "gateways": gateways}
    return document(
        CLUSTER | {"version": "1.35"} | {group: {"count": count} for group, count in counts.items()} | fields,
        WEB,
        DATABASE,
    )


DOCUMENT = text(1, 0, 0)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[CrashLab]:
    with Store(home) as store:
        yield CrashLab(home, store)


async def advice_for(lab: CrashLab, declared: str) -> str:
    """Save a draft, which must lose nothing; returns the warnings of its plan."""
    await lab.backend.documents.apply(declared, "lab.yaml")
    steps = await lab.plan()
    assert [(step["id"], step["trouble"]) for step in steps if step["losses"] or step["trouble"]] == []
    return "\n".join(advice for step in steps for advice in step["advice"])


async def deploy(lab: CrashLab, declared: str | None = None) -> None:
    outcome = await lab.deploy(declared)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    await check(lab)


async def check(lab: CrashLab) -> None:
    """Each machine does the work of its roles and no other, and the data is there."""
    nodes = (await lab.until(is_ready)).nodes
    for name in ("web", "db"):
        used = {instance.node for instance in (await lab.until(is_ready, name)).instances}
        assert used <= {node.name for node in nodes if node.runs_pods}
    async with observed(lab) as context:
        for node in nodes:
            live: Any = await (await context.api("alpha")()).get(paths.node(node.name))
            labels = (label.partition("node-role.kubernetes.io/")[2] for label in live["metadata"]["labels"])
            assert (frozenset(labels) - {""}, not live["spec"].get("taints")) == (node.roles, node.runs_pods)
            assert bool(await (await context.connections.get(node.name)).read(CONFIGURATION)) == node.is_gateway
            assert (context.cluster_keys("alpha") / f"gateway-{node.name}.key").exists() == node.is_gateway
    public = [endpoint for endpoint in await lab.backend.environments.endpoints("lab") if endpoint.scope == "public"]
    assert {endpoint.address: opened(endpoint)[0] for endpoint in public} == {
        node.address: 200 for node in nodes if node.is_gateway
    }
    assert await in_pod(lab, "id=db", "cat /data/row") == "4711\n"
    assert await lab.plan() == []


def assert_order(lab: CrashLab, *parts: str) -> None:
    positions = ["\n".join(lab.report.texts).index(part) for part in parts]
    assert positions == sorted(positions)


async def test_one_machine_does_everything_and_reboots(lab: CrashLab) -> None:
    [node] = (await lab.component("alpha")).nodes
    assert (node.role, node.extra_roles) == ("control-plane", ("worker", "gateway"))
    await in_pod(lab, "id=db", "echo 4711 > /data/row")

    assert (await lab.act("alpha", "reboot")).good
    assert "the pods on kube-1 stop while it reboots" in lab.report.texts
    assert "the Kubernetes API is unavailable while kube-1 reboots" in lab.report.texts
    await check(lab)


async def test_a_pod_that_nothing_recreates_stops_the_growth_before_it_begins(lab: CrashLab) -> None:
    async with observed(lab) as context:
        api, spec = (
            await context.api("alpha")(),
            {"nodeName": "kube-1", "containers": [{"name": "a", "image": "nginx"}]},
        )
        await api.create(paths.pods("default"), {"metadata": {"name": "bare"}, "spec": spec})
        with pytest.raises(Refusal, match="no controller would recreate these pods of node kube-1: default/bare"):
            await lab.act("alpha", "scale-workers-up")
        await api.delete(paths.pod("default", "bare"), grace=0)


async def test_a_guardrail_holds_for_the_pods_that_the_first_worker_takes(
    lab: CrashLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    (settings := lab.home / "guarded.toml").write_text('[[guardrails]]\nnamespaces = ["default"]\ndeny = true\n')
    monkeypatch.setenv("GONDOLIER_CONFIG", str(settings))
    with pytest.raises(Refusal, match="because it would remove Pod default/"):
        await lab.act("alpha", "scale-workers-up")


async def test_the_settings_of_a_role_stay_until_it_is_handed_over(lab: CrashLab) -> None:
    for count in (0, 1):
        groups = {
            group: {"count": count, "files": [{"path": f"/etc/{group}", "content": "x"}]}
            for group in ("workers", "gateways")
        }
        await deploy(lab, document(CLUSTER | {"version": "1.35"} | groups, WEB, DATABASE))
    for role in ("worker", "gateway"):
        assert_order(lab, f"kube-1 is no longer a {role}", f"kube-1: removed file /etc/{role}s")
    await deploy(lab, DOCUMENT)


async def test_three_machines_spread_the_dns_and_replace_one_of_them(lab: CrashLab) -> None:
    advice = await advice_for(lab, text(3, 0, 0))
    assert "replicas that share one machine are spread" in advice
    assert "the Kubernetes API is unavailable while it restarts on kube-1" in advice
    await deploy(lab)
    async with observed(lab) as context:
        pods = await context.clusters["alpha"].listed(paths.pods("kube-system"))
    assert len({pod["spec"]["nodeName"] for pod in pods if pod["metadata"]["name"].startswith("coredns")}) == 2
    assert len({instance.node for instance in (await lab.component("web")).instances}) == 2

    assert (await lab.act("alpha/kube-1", "replace-node")).good
    await check(lab)


async def test_workers_and_gateways_serve_before_control_planes_stop(lab: CrashLab) -> None:
    advice = await advice_for(lab, text(3, 2, 2))
    assert "the pods of claim default/ledger stop for the last part" in advice
    assert f"the published ports move from {', '.join(sorted((await lab.machines()).values()))} to " in advice

    await deploy(lab)
    assert_order(lab, "node kube-3 is ready", "draining kube-1", "kube-1 is no longer a worker")
    assert_order(lab, "node gateway-2 is ready", "kube-1 is no longer a gateway")
    assert_order(lab, "kube-1: stopped gondolier-gateway.service", "kube-1: stopped haproxy.service")


async def test_control_planes_serve_before_workers_and_gateways_leave(lab: CrashLab) -> None:
    await deploy(lab, text(3, 0, 0))
    assert_order(lab, "node control-3 is ready", "draining kube-3", "node gateway-2 deleted")


async def test_it_shrinks_to_one_machine(lab: CrashLab) -> None:
    assert "kube-1 is the only machine" in await advice_for(lab, DOCUMENT)
    await deploy(lab)


@pytest.mark.parametrize("group", ["workers", "gateways"])
async def test_a_killed_handover_is_finished_and_only_a_document_undoes_it(lab: CrashLab, group: str) -> None:
    waits = (await lab.counted(f"scale-{group}-up"))[f"alpha/former-{group}"]
    with pytest.raises(Refusal, match="must stay"):
        await lab.act("alpha", f"scale-{group}-down")
    await deploy(lab, DOCUMENT)

    await lab.killed(f"scale-{group}-up", Point(f"alpha/former-{group}", "inside", waits * 2 // 3))
    await deploy(lab)
    await deploy(lab, DOCUMENT)


async def test_a_pool_takes_no_role_from_the_control_plane(lab: CrashLab) -> None:
    await deploy(lab, text(1, 0, 0, pools=[{"name": "gpu"}]))
    assert [node.name for node in (await lab.component("alpha")).nodes if node.runs_pods] == ["kube-1", "gpu-1"]
    await deploy(lab, DOCUMENT)


async def test_the_only_machine_is_exchanged_as_the_refusal_says(lab: CrashLab) -> None:
    with pytest.raises(Refusal, match=r"control_plane.without: \[kube-1\]"):
        await lab.act("alpha/kube-1", "replace-node")
    await deploy(lab, text(1, 0, 0, control_plane={"without": ["kube-1"]}))
    assert list(await lab.machines()) == ["control-2"]
    await deploy(lab, DOCUMENT)


async def test_the_plan_of_an_upgrade_names_what_it_interrupts(lab: CrashLab) -> None:
    advice = await advice_for(lab, text(1, 0, 0, version="1.36"))
    assert "the Kubernetes API is unavailable while it restarts on kube-1" in advice
    assert "no other node takes the pods of kube-1" in advice
    await deploy(lab)
