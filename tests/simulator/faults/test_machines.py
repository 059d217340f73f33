"""Faults of machines and their connections during a run."""

from __future__ import annotations

import asyncio
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from core.backend.runs.consent import obtain_consent
from core.cluster.nodes import registration
from core.cluster.spec import pki
from core.cluster.spec.certificates import ADMINISTRATORS
from core.cluster.spec.pki import Leaf, Pki
from core.engine.consent import Consent
from core.kube.client import paths
from core.simulator.client import Client
from core.simulator.messages import MachineStatus
from core.store.keys import host_key_file, keys_directory
from tests.simulator.admin_lab import AdminLab


async def test_connections_that_drop_all_the_time_only_cost_time(lab: AdminLab) -> None:
    await lab.inject("ssh-drop", "kube-4", count=5)
    outcome = await lab.act("alpha", "scale-workers-up")
    assert outcome.good, outcome.message
    assert await lab.client.request("faults", list) == [], "a drop did not strike"
    await lab.inject("ssh-drop", count=4)
    outcome = await lab.act("alpha", "scale-workers-down")
    assert outcome.good, outcome.message
    assert await lab.client.request("faults", list) == [], "a drop did not strike"


async def test_a_lost_response_to_a_creation_creates_no_duplicate(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    send = Client._send
    created = []

    async def losing(client: Client, request: str, answer: type[Any], fields: dict[str, Any]) -> Any:
        response = await send(client, request, answer, fields)
        if request == "create":
            created.append(response.id)
            if len(created) == 1:
                raise ConnectionResetError("the answer is lost")
        return response

    monkeypatch.setattr(Client, "_send", losing)
    assert (await lab.act("alpha", "scale-workers-up")).good
    assert len(created) == 2
    assert len(set(created)) == 1
    assert (await lab.act("alpha", "scale-workers-down")).good


async def test_a_machine_that_reboots_in_the_middle_is_waited_for(lab: AdminLab) -> None:
    link = await lab.link("kube-2")
    await link.run("systemctl stop kubelet.service kube-proxy.service")
    deploying = asyncio.ensure_future(lab.deploy())
    await link.run("systemctl reboot", check=False)
    outcome = await deploying
    assert outcome.good, outcome.message


async def test_a_node_that_someone_deleted_is_registered_again(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(registration, "REGISTRATION_TIMEOUT", 0.3)
    async with await lab.api() as api:
        assert await api.delete(paths.node("kube-2"))
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    restarted = "kube-2: restarted kubelet.service, calico-node.service, because the node was missing in Kubernetes"
    assert len([text for text in lab.report.texts if text.startswith(restarted)]) == 1


@pytest.mark.parametrize("state", ["not-ready", "unreachable"])
async def test_a_ready_node_is_waited_for_until_its_taint_is_gone(lab: AdminLab, state: str) -> None:
    await (await lab.link("kube-1")).run("systemctl stop kube-controller-manager.service")
    async with await lab.api() as api:
        taint = {"key": f"node.kubernetes.io/{state}", "effect": "NoSchedule"}
        await api.patch(paths.node("kube-2"), {"spec": {"taints": [taint]}})
        plan, outcome = await lab.plan(), await lab.deploy()
        node = await api.get(paths.node("kube-2"))
    assert "has not yet opened it for pods" in str(plan)
    assert outcome.good, outcome.message
    assert node and not node["spec"].get("taints")


async def test_a_node_without_a_tunnel_is_named(lab: AdminLab) -> None:
    link = await lab.link("kube-2")
    await link.run("ip link delete vxlan.calico")
    _, message = await lab.condition("NetworkReady")
    assert message == "kube-2: it has no route to the pods on kube-1, kube-3, gateway-1 yet"
    await link.run("systemctl restart calico-node.service")


async def test_a_slow_machine_keeps_its_place_in_the_update_order(lab: AdminLab) -> None:
    for name in ("kube-2", "kube-3"):
        await (await lab.link(name)).run("systemctl stop kube-proxy.service")
    await lab.inject("slow-machine", "kube-2", parameters={"latency_ms": 200})
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    done = [text for text in lab.report.texts if ("finished in" in text and "kube-2" in text) or "kube-3" in text]
    assert "kube-2" in done[0]
    assert "kube-3" in done[-1]


async def test_an_api_that_is_away_for_a_while_is_waited_for_before_a_node_leaves(lab: AdminLab) -> None:
    async def and_lose_the_api(*arguments: Any) -> Consent:
        consent = await obtain_consent(*arguments)
        await lab.inject("api-away", "kube-1", duration=1.5)
        return consent

    with patch("core.backend.runs.foreground.obtain_consent", and_lose_the_api):
        outcome = await lab.act("alpha", "scale-workers-down")
    assert outcome.good, outcome.message
    leaving = [text for text in lab.report.texts if text.startswith(("draining kube-3", "machine kube-3 released"))]
    assert [text.split()[0] for text in leaving] == ["draining", "machine"]
    assert (await lab.act("alpha", "scale-workers-up")).good


async def test_the_next_machine_of_a_name_has_another_host_key(lab: AdminLab) -> None:
    path = host_key_file(lab.home, "lab", "kube-3")
    before = path.read_bytes()
    assert (await lab.act("alpha", "scale-workers-down")).good
    assert not path.exists()
    assert (await lab.act("alpha", "scale-workers-up")).good
    assert path.read_bytes() != before


async def test_certificates_that_expired_between_runs_are_reissued(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    authorities = _authorities(lab.home)
    with monkeypatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(seconds=-1))
        Pki(_pki(lab.home)).issue(Leaf("kubelet-kube-2", "ca", "system:node:kube-2", "system:nodes"))
        Pki(_pki(lab.home)).issue(Leaf("admin", "ca", "gondolier-admin", ADMINISTRATORS))
    subjects = [change["subject"] for step in await lab.plan() for change in step["changes"]]
    assert {"certificate kubelet-kube-2", "certificate admin"} <= set(subjects)
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert _authorities(lab.home) == authorities


async def test_a_cluster_whose_certificates_have_all_expired_is_repaired(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(seconds=-1))
        await lab.expire()
    # The simulated API server reads its certificate when it starts.
    await (await lab.link("kube-1")).run("systemctl restart kube-apiserver.service", check=False)
    condition = await lab.condition("CertificatesValid")
    assert condition[0] == "False"
    assert "expired on" in condition[1]
    assert "run `gondolier deploy lab`" in condition[1]
    assert (await lab.condition("EtcdHealthy"))[0] == "Unknown"
    outcome = await lab.deploy()
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert (await lab.condition("CertificatesValid"))[0] == "True"


def _pki(home: Path) -> Path:
    return keys_directory(home, "lab") / "clusters" / "alpha"


def _authorities(home: Path) -> list[bytes]:
    return [Pki(_pki(home)).authority(name) for name in ("ca", "etcd-ca", "front-proxy-ca")]


async def test_an_exhausted_quota_is_refused_before_anything_is_created(lab: AdminLab) -> None:
    await lab.inject("quota-exceeded", parameters={"machines": 4})
    before = await lab.client.request("machines", list[MachineStatus], environment="lab")
    with pytest.raises(Exception, match="the quota allows 4 machines: 4 exist, 1 more needed"):
        await lab.act("alpha", "scale-workers-up")
    assert await lab.client.request("machines", list[MachineStatus], environment="lab") == before
