"""Live operations on a deployed environment of simulated machines, with and without SSH."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.api.live.clusters import LiveApi
from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Target
from core.api.operations import Finished
from core.api.tables import TableQuery
from core.kube.client.api import Cluster
from core.kube.tables.kinds import DEPLOYMENT, NODE
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.home import document
from tests.simulator.lab import Lab, is_ready, opened

ALPHA = ClusterRef("lab", "alpha")
WEB = Target(ALPHA, DEPLOYMENT, "web", "default")


DOCUMENT = document(workers=1, gateways=1, replicas=1)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[Lab]:
    with Store(home) as store:
        lab = Lab(home, store)
        yield lab
        await lab.backend.live.close()


_PODS = """
import asyncio, sys
from core.api.objects import ClusterRef
from core.api.tables import TableQuery
from core.backend import Backend

async def main():
    async with Backend.open() as backend:
        async with backend.live.listing(TableQuery((ClusterRef("lab", "alpha"),), "pods")) as listing:
            async for _ in listing.changes():
                if listing.rows:
                    break

asyncio.run(main())
print(*sorted({".".join(name.split(".")[:2]) for name in sys.modules if name.startswith("core.")}))
"""


def test_listing_pods_imports_no_provisioning_packages(home: Path) -> None:
    environment = os.environ | {"GONDOLIER_HOME": str(home)}
    done = subprocess.run([sys.executable, "-c", _PODS], env=environment, capture_output=True, text=True, check=True)
    packages = {*done.stdout.split()}
    assert "core.kube" in packages
    assert packages.isdisjoint(
        {"core.catalogue", "core.cluster", "core.environment", "core.providers", "core.workloads"}
    )


async def test_the_status_of_etcd_members_is_available(lab: Lab) -> None:
    etcd = await lab.backend.machines.etcd(ALPHA)
    assert {member.name for member in etcd.members} == {"kube-1", "kube-2", "gateway-1"}
    assert sum(member.leader for member in etcd.members) == 1
    assert all(member.latency is not None and member.db_size > 0 for member in etcd.members)
    assert (etcd.quorum, etcd.tolerates, etcd.alarms) == (2, 1, ())


async def test_a_gateway_reports_its_traffic(lab: Lab) -> None:
    public = [entry for entry in await lab.backend.environments.endpoints("lab") if entry.scope == "public"]
    await asyncio.to_thread(opened, public[0])
    gateway = await lab.backend.machines.gateway(ALPHA, "gateway-1")
    assert gateway.trouble == ""
    assert gateway.api_connected
    assert [(entry.service, entry.state) for entry in gateway.publications] == [("default/web-site", "served")]
    (proxy,) = gateway.proxies
    assert (proxy.service, proxy.bind) == ("default/web-site", f":{public[0].port}")
    assert proxy.sessions_total >= 1
    assert [server.status for server in proxy.servers] == ["UP"]


@pytest.mark.parametrize(
    ("machine", "unit"), [("kube-2", "kubelet"), ("kube-2", "containerd"), ("kube-1", "etcd"), ("gateway-1", "haproxy")]
)
async def test_journals_of_units_can_be_read(lab: Lab, machine: str, unit: str) -> None:
    log = lab.backend.machines.service_logs(ALPHA, machine, unit, tail=5, follow=False)
    records = [record async for batch in log for record in batch]
    assert records
    assert all(record.time > 0 and record.text for record in records)
    assert {record.source.pod for record in records} == {machine}


async def test_the_ssh_command_logs_in_to_the_machine(lab: Lab) -> None:
    command = list(await lab.backend.machines.ssh(ALPHA, "kube-2"))
    done = await asyncio.to_thread(
        subprocess.run, [*command, "hostname"], capture_output=True, text=True, timeout=20, check=False
    )
    assert done.stdout == "kube-2\n", done.stderr


async def _pod(live: LiveApi) -> Target:
    async with live.listing(TableQuery((ALPHA,), "pods", ("default",))) as listing:
        async with asyncio.timeout(10), aclosing(listing.changes()) as changes:
            async for _ in changes:
                if listing.sources[0].synced and listing.rows:
                    break
        return next(iter(listing.rows.values())).target


async def _done(live: LiveApi, action: str, target: Target) -> Finished:
    updates = [update async for update in live.perform(action, [target], {})]
    assert isinstance(updates[-1], Finished)
    return updates[-1]


async def test_containers_are_restarted_on_their_node(lab: Lab) -> None:
    pod = await _pod(lab.backend.live)
    finished = await _done(lab.backend.live, "restart-instance", pod)
    assert finished.text == f"1 container of {pod.name} restarted"
    assert (await _pod(lab.backend.live)).uid == pod.uid
    await lab.until(is_ready, "web")


async def test_a_stopped_kubelet_is_diagnosed_with_its_remedy(lab: Lab) -> None:
    node = Target(ALPHA, NODE, "kube-2")
    machine = await lab.backend._access.machine(ALPHA, "kube-2")
    await machine.run("systemctl stop kubelet")
    diagnosis = await lab.backend.diagnosis.explain(node)
    assert diagnosis.reason.endswith("its kubelet is stopped")
    (finding,) = diagnosis.findings
    assert any("Stopped kubelet.service" in evidence.text for evidence in finding.evidence)
    assert [(remedy.action, remedy.target.name) for remedy in finding.remedies] == [("deploy", "lab")]
    assert (await lab.deploy()).good
    assert (await lab.backend.diagnosis.explain(node)).reason == "node kube-2 is healthy: it accepts and runs pods"


async def test_a_machines_node_is_never_deleted_alone(lab: Lab) -> None:
    node = Target(ALPHA, NODE, "kube-2")
    with pytest.raises(Refusal, match="scale the cluster down"):
        await _done(lab.backend.live, "delete", node)


async def test_logs_of_a_container_can_be_read(lab: Lab) -> None:
    records: list[LogRecord] = []
    query = LogQuery((WEB,), tail=5)
    async with asyncio.timeout(20), aclosing(lab.backend.live.logs(query)) as batches:
        async for batch in batches:
            records += batch
            break
    assert records
    assert all(record.source.pod.startswith("web-") for record in records)


async def test_a_port_conflict_affects_only_the_second_service(lab: Lab) -> None:
    port = next(entry.port for entry in await lab.backend.environments.endpoints("lab") if entry.scope == "public")
    late: dict[str, Any] = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "late", "namespace": "default"}}
    late["metadata"]["annotations"] = {"gondolier.io/publish": str(port)}
    async with Cluster(yaml.safe_load(await lab.backend.kubeconfigs.text("lab", "alpha")), "alpha") as cluster:
        await cluster.apply(late | {"spec": {"selector": {"app": "late"}, "ports": [{"port": port}]}})
        message = f"service default/late is not published: {port}/TCP is already published for default/web-site"
        alpha = await lab.until(lambda alpha: any(message in condition.message for condition in alpha.conditions))
        assert is_ready(alpha)
        assert await lab.plan() == []
        assert (await lab.deploy()).good
        await cluster.delete(await cluster.path_of(late))


async def test_status_is_reported_while_the_control_plane_is_off(lab: Lab) -> None:
    command = list(await lab.backend.machines.ssh(ALPHA, "kube-1"))
    await asyncio.to_thread(
        subprocess.run, [*command, "systemctl poweroff"], capture_output=True, timeout=20, check=False
    )
    off = "the control plane's machine kube-1 is stopped; deploy the environment to start it"
    alpha = await lab.until(lambda alpha: any(off in condition.message for condition in alpha.conditions))
    conditions = {condition.type: (condition.status, condition.message) for condition in alpha.conditions}
    assert conditions["NodesReady"] == ("Unknown", off)
    assert conditions["EtcdHealthy"] == ("False", "not healthy: kube-1; 2 of 3 voters healthy, 2 needed")
    assert conditions["GatewaysServing"][0] == "True"
    assert (await lab.condition("Ready", "web")) == ("Unknown", off)
    public = next(entry for entry in await lab.backend.environments.endpoints("lab") if entry.scope == "public")
    assert (await asyncio.to_thread(opened, public))[0] == 200
    members = (await lab.backend.machines.etcd(ALPHA)).members
    assert {member.name: bool(member.trouble) for member in members} == {
        "kube-1": True,
        "kube-2": False,
        "gateway-1": False,
    }
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    await lab.until(is_ready)
