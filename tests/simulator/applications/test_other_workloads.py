"""What is broken is never green, whoever has made it: in the status, in tables, and for `why`."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from datetime import UTC, datetime

import pytest

from core.api.objects import ClusterRef, Target
from core.api.status import ComponentStatus
from core.api.tables import TableQuery
from core.kube.client import paths
from core.kube.tables.kinds import DEPLOYMENT, SERVICE
from tests.outliving import manifest, raw
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.applications.undeclared import BROKEN, SOUND, Object, deployment, key
from tests.simulator.console import console_of
from tests.simulator.home import Home
from tests.tui.snapshots import screen_text

ALPHA = ClusterRef("lab", "alpha")
SHOP = manifest("shop", deployment("shop", env=[key("MODE")]), raw("ConfigMap", "settings", data={"MODE": "a"}))
DOCUMENT = document(CLUSTER, pod("web", application("site", port(8081))), SHOP | {"cluster": "alpha"})


@pytest.fixture(autouse=True)
async def closing(lab: Applications) -> AsyncIterator[None]:
    yield
    await lab.backend.close()


async def apply(lab: Applications, *objects: Object) -> None:
    async with lab.cluster() as cluster:
        await cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}})
        for each in objects:
            await cluster.apply(each | {"metadata": each["metadata"] | {"namespace": "team"}})


def faults(cluster: ComponentStatus) -> dict[str, str]:
    assert cluster.others is not None and not cluster.others.trouble
    return {f"{fault.kind} {fault.name}": fault.health for fault in cluster.others.faults}


async def healths(lab: Applications, resource: str, hold: Callable[[dict[str, str]], bool]) -> dict[str, str]:
    """The health of each row of a table, once that is as expected."""
    async with asyncio.timeout(90), lab.backend.tables.listing(TableQuery((ALPHA,), resource, ("team",))) as listing:
        async for _ in listing.changes():
            if hold(rows := {row.name: str(listing.shape.health(row)) for row in listing.rows.values()}):
                return rows
    raise AssertionError("the table has ended")


async def test_what_the_document_declares_and_the_system_are_no_other_workloads(lab: Applications) -> None:
    others = (await lab.component("alpha")).others
    assert others is not None
    assert (others.workloads, others.faults, others.trouble) == (0, (), "")


async def test_sound_workloads_are_only_counted(lab: Applications) -> None:
    await apply(lab, *SOUND)
    await healths(lab, "pods", lambda rows: list(rows.values()) == ["good", "good"])
    await lab.until(
        lambda cluster: cluster.others is not None and cluster.others.workloads == 2 and not faults(cluster)
    )


async def test_a_workload_that_is_scaled_to_zero_is_no_fault(lab: Applications) -> None:
    idle = deployment("idle")
    await apply(lab, idle | {"spec": idle["spec"] | {"replicas": 0}})
    cluster = await lab.until(lambda cluster: cluster.others is not None and cluster.others.workloads == 3)
    assert not faults(cluster)


async def test_the_status_names_each_fault_and_its_health_stays(lab: Applications) -> None:
    await apply(lab, *BROKEN)
    cluster = await lab.until(lambda cluster: len(faults(cluster)) == len(BROKEN))
    down = dict.fromkeys(("Pod huge", "Service typo", "Service by-hand", "Ingress front"), "down")
    assert faults(cluster) == down | {"Service wrong-port": "degraded"}
    assert (await lab.backend.environments.status("lab")).health == "well"


@pytest.mark.parametrize("resource", ["services", "tree services"])
async def test_tables_mark_services(lab: Applications, resource: str) -> None:
    rows = await healths(lab, resource, lambda rows: rows.get("typo") == "bad")
    assert [rows[name] for name in ("cart", "wrong-port", "by-hand")] == ["good", "warn", "bad"]


async def test_tables_mark_ingresses_and_pods(lab: Applications) -> None:
    assert await healths(lab, "ingresses", lambda rows: "bad" in rows.values()) == {"front": "bad"}
    assert (await healths(lab, "pods", bool))["huge"] == "bad"


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("wrong-port", "port 80 of wrong-port leads to port 8080, but its pods declare only 80"),
        ("by-hand", "by-hand has no backend: it has neither a selector nor an endpoint"),
        ("cart", "cart is healthy: it routes to 1 ready pod"),
    ],
)
async def test_why_agrees(lab: Applications, name: str, reason: str) -> None:
    assert (await lab.backend.diagnosis.explain(Target(ALPHA, SERVICE, name, "team"))).reason == reason


async def test_the_console_leads_from_the_cluster_to_the_fault(lab: Applications) -> None:
    async with console_of(Home(lab.home)) as guide:
        await guide.see("the line", "✖ other workloads", "5 faults", "✖ 1 failed")
        await guide.select("lab", "alpha")
        await guide.act("why", "W")
        await guide.see("the first fault", "by-hand has no backend")
        await guide.press("escape")
        await guide.select("lab", "alpha", "other workloads")
        await guide.see("all faults", "no node fits huge", "leads to port 8080")
        await guide.press("right")
        await guide.select("lab", "alpha", "other workloads", "Pod team/huge")
        await guide.press("d")
        await guide.see("its description", "Name:", "500Gi")
        await guide.press("escape", *":services team", "enter", "!")
        await guide.until(lambda: "wrong-port" in screen_text(guide.app), "the Services with a fault")
        assert [row.name for row in guide.app.main.pane.content.target.table] == ["by-hand", "typo", "wrong-port"]


async def change_settings(lab: Applications, namespace: str) -> None:
    """Times are whole seconds, so the change waits for the next one."""
    await asyncio.sleep(1.05 - datetime.now(UTC).microsecond / 1e6)
    async with lab.cluster() as cluster:
        await cluster.patch(paths.item("v1", "configmaps", namespace, "settings"), {"data": {"MODE": "b"}})


async def test_a_pod_is_older_than_the_keys_that_it_reads_until_it_is_replaced(lab: Applications) -> None:
    await change_settings(lab, "team")
    rows = await healths(lab, "pods", lambda rows: "warn" in rows.values())
    (name,) = [name for name, health in rows.items() if health == "warn"]
    assert name.startswith("cart-") and faults(await lab.component("alpha"))[f"Pod {name}"] == "degraded"
    diagnosis = await lab.backend.diagnosis.explain(Target(ALPHA, DEPLOYMENT, "cart", "team"))
    assert diagnosis.reason.startswith(f"{name} is older than its ConfigMap settings")
    assert [remedy.action for remedy in diagnosis.findings[0].remedies] == ["restart"]
    async with lab.cluster() as cluster:
        await cluster.delete(paths.pod("team", name), grace=0)
    await lab.until(lambda cluster: len(faults(cluster)) == len(BROKEN))


async def test_a_declared_workload_has_such_a_fault_itself(lab: Applications) -> None:
    await change_settings(lab, "default")
    (fault,) = (await lab.component("shop")).faults
    assert "is older than its ConfigMap settings" in fault.cause
    assert len(faults(await lab.component("alpha"))) == len(BROKEN)
