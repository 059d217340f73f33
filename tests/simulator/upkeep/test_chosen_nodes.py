"""An upgrade takes chosen nodes first, and nothing but a deployment takes the rest. The tests build on each other."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from core.api.home.maintenance import Retention
from core.kube.client import paths
from core.support.errors import Refusal
from tests.consent import accepting_async
from tests.simulator.home import Home, document
from tests.simulator.lab import Lines, is_ready
from tests.simulator.upkeep.site import Site, events

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

_BETA = """\
  - {kind: KubernetesCluster, name: beta, version: "1.36", node_pattern: "b-#", gateway_pattern: "bg-#",
     workers: {count: 1}}
"""
NEW = document(workers=3, gateways=1) + _BETA
TEXT = NEW.replace("1.36", "1.35")
PROGRAMS = ("upgrade", "etcd", "control-plane", "turn", "runtime", "kubelet", "network")


async def upgraded(site: Site) -> set[str]:
    """The nodes with a new kubelet."""
    nodes = await site.nodes()
    return {name for name, node in nodes.items() if node["status"]["nodeInfo"]["kubeletVersion"].startswith("v1.36")}


async def api_version(site: Site) -> str:
    async with await site.api() as api:
        return str((await api.get("/version") or {})["gitVersion"])[:5]


async def command(home: Path, *words: str, status: int = 0) -> str:
    return await asyncio.to_thread(Home(home).run, *words, status=status)


async def test_a_choice_needs_known_nodes_an_upgrade_and_every_api_server(site: Site, home: Path) -> None:
    assert "gets no new versions" in await command(home, "deploy", "lab", "--only", "kube-2", status=4)
    assert "nodes follow --only" in await command(home, "deploy", "lab", "kube-2", status=2)
    await site.backend.documents.apply(NEW, "lab.yaml")
    with pytest.raises(Refusal, match="there is no node kube-9 – its nodes: kube-1, kube-2, kube-3, kube-4, gateway-1"):
        await site.backend.plans.deployment("lab", only=["kube-2", "kube-9"])
    await site.inject("connection-refused", "kube-1")
    with pytest.raises(Refusal, match="no kubelet may be newer than an API server, and kube-1 cannot be upgraded"):
        await site.backend.foreground.deploy("lab", Lines(), only=["kube-2"])
    assert (await site.backend.environments.status("lab")).draft


async def test_an_option_that_the_other_nodes_do_not_know_is_refused(site: Site) -> None:
    gate = "daemons: {feature_gates: {AtomicFIFO: true}}, "
    await site.backend.documents.apply(NEW.replace("name: beta, ", f"name: beta, {gate}"), "lab.yaml")
    with pytest.raises(Refusal, match=r"b-1 stays on 1\.35, and would not start with daemons\.feature_gates\.Atomic"):
        await site.backend.plans.deployment("lab", only=["kube-2"])
    await site.backend.documents.apply(NEW, "lab.yaml")


async def test_the_control_plane_and_the_chosen_nodes_go_first(site: Site, home: Path) -> None:
    steps = (await site.backend.plans.deployment("lab", only=["kube-3", "gateway-1"])).steps
    assert {step.target for step in steps if step.phase in ("turn", "kubelet")} == {"kube-3", "gateway-1"}
    assert [step.id for step in steps if step.component == "beta" and step.phase in PROGRAMS] == []
    report = await command(home, "deploy", "lab", "--only", "kube-3", "gateway-1")
    assert report.index("restarted kube-apiserver") < report.index("draining kube-3")
    assert (await api_version(site), await upgraded(site)) == ("v1.36", {"kube-3", "gateway-1"})
    assert (await site.component("beta")).version.startswith("1.35")
    status, message = await site.condition("VersionsMatch")
    assert (status, "kube-2 has kubernetes 1.35" in message, "kube-3" in message) == ("False", True, False)
    again = (await site.backend.plans.deployment("lab", only=["kube-3"])).steps
    assert [step.id for step in again if step.phase in PROGRAMS] == []


async def test_other_commands_leave_the_rest_as_it_is(site: Site, home: Path) -> None:
    maintained = await site.backend.maintenance.maintain("lab", Lines(), Retention())
    assert "VersionsMatch" in maintained.message
    assert (await site.backend.maintenance.rotate("lab", "alpha", "encryption-key", Lines())).good
    await site.acted("alpha/kube-2", "reboot")
    await site.acted("web", "scale-pod-up")
    assert await upgraded(site) == {"kube-3", "gateway-1"}
    await site.acted("alpha", "scale-workers-up")
    await site.acted("alpha/kube-4", "replace-node")
    assert await upgraded(site) == {"kube-3", "gateway-1", "kube-4", "kube-5"}
    assert (await site.component("beta")).version.startswith("1.35")


async def test_the_next_minor_version_and_a_blocked_drain_are_refused(site: Site) -> None:
    async with await site.api() as api:
        spec = {"nodeName": "kube-2", "containers": [{"name": "web", "image": "nginx:1.29"}]}
        await api.create(paths.pods("default"), {"metadata": {"name": "bare"}, "spec": spec})
        with pytest.raises(Refusal, match="no controller would recreate these pods of node kube-2"):
            await site.deploy()
        await api.delete(paths.pod("default", "bare"), grace=0)
    with pytest.raises(Refusal, match=r"the upgrade to 1\.36 is not finished on kube-1, kube-2"):
        await site.deploy(NEW.replace('"1.36"\n', '"1.37"\n'))


async def test_a_roll_back_takes_the_chosen_nodes_back(site: Site, home: Path) -> None:
    before_upgrade = min((home / "snapshots" / "lab").glob("alpha*.db.gz"))
    await accepting_async(command, home, "restore", str(before_upgrade), "--roll-back", "--yes")
    assert (await api_version(site), await upgraded(site)) == ("v1.35", set())


async def test_a_later_deployment_takes_the_rest(site: Site) -> None:
    await site.backend.documents.apply(NEW, "lab.yaml")
    assert (await site.backend.foreground.deploy("lab", Lines(), only=["kube-2"])).good
    assert await upgraded(site) == {"kube-2"}
    assert (await site.deploy()).good
    drained = {event.split()[0] for event in events(site.report.texts) if "draining" in event}
    assert drained >= {"kube-1", "kube-3", "kube-4", "gateway-1"} and "kube-2" not in drained
    assert await upgraded(site) == (await site.nodes()).keys()
    assert is_ready(await site.until(is_ready, "beta"))
    assert await site.plan() == []
