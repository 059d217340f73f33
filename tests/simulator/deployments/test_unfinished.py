"""Blocked and unfinished upgrades and removals, and upkeep beside them. The tests build on each other."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from core.api.home.maintenance import Retention
from core.cluster.spec import pki
from core.machines.artifacts import version_table
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.admin_lab import AdminLab
from tests.simulator.lab import Lines, deployed

PODS = "/api/v1/namespaces/default/pods"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
OLD, NEW = (version_table().versions(minor)["kubernetes"] for minor in ("1.35", "1.36"))


def document(version: str = "1.35", *, workers: int = 2, drain: str = "{timeout: 1}") -> str:
    return f"""\
environment: lab
provider: {{kind: simulated}}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "{version}"
    workers: {{count: {workers}, max: 3}}
    gateways: {{count: 1}}
    addons: {{metrics: false, storage: false}}
    updates: {{drain: {drain}}}
"""


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    home = tmp_path_factory.mktemp("unfinished")
    with deployed(home, document()):
        yield home


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, store.environments.require("lab").document or "")
        yield lab
        await lab.close()


def pod_spec() -> dict[str, Any]:
    return {"nodeName": "kube-3", "containers": [{"name": "main", "image": "nginx:1.29"}]}


async def kubelets(lab: AdminLab) -> dict[str, str]:
    async with await lab.api() as api:
        nodes = await api.list("/api/v1/nodes", dict)
    return {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"][1:] for node in nodes}


async def refused_untouched(lab: AdminLab, reason: str) -> None:
    """An upgrade, a scale-down and a replacement are refused, and none is recorded."""
    store = lab.backend.store
    before = store.deployments.latest("lab"), store.values.all("lab", "alpha")
    with pytest.raises(Refusal, match=f"{reason}.*updates.drain.force"):
        await lab.deploy(document("1.36"))
    for place, action in (("alpha/kube-3", "remove-node"), ("alpha/kube-3", "replace-node")):
        with pytest.raises(Refusal, match=reason):
            await lab.act(place, action)
    assert (store.deployments.latest("lab"), store.values.all("lab", "alpha")) == before


async def test_a_pod_without_controller_blocks_before_the_first_change(lab: AdminLab) -> None:
    async with await lab.api() as api:
        await api.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}, "spec": pod_spec()})
        await refused_untouched(lab, "no controller would recreate these pods of node kube-3: default/bare")
        await api.delete(f"{PODS}/bare", grace=0)


def budget(least: int) -> dict[str, Any]:
    spec = {"selector": {"matchLabels": {"app": "held"}}, "minAvailable": least}
    metadata = {"name": "strict", "namespace": "default"}
    return {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata, "spec": spec}


async def test_a_budget_that_needs_all_its_pods_blocks_before_the_first_change(lab: AdminLab) -> None:
    template = {"metadata": {"labels": {"app": "held"}}, "spec": pod_spec()}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "held"}}, "template": template}
    async with await lab.api() as api:
        metadata = {"name": "held", "namespace": "default"}
        await api.apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})
        await api.apply(budget(1))
        while not ((await api.get(f"{BUDGETS}/strict")) or {}).get("status", {}).get("currentHealthy"):
            await lab.component("alpha")
        await refused_untouched(lab, r"keep these on node kube-3: default/held-\S+ \(budget strict\)")
        await api.delete(f"{BUDGETS}/strict")
        await api.delete("/apis/apps/v1/namespaces/default/deployments/held")


async def test_a_stalled_upgrade_sets_a_condition_and_blocks_the_next_minor(lab: AdminLab) -> None:
    # Nothing shows beforehand that this pod will not go.
    owner = {"apiVersion": "v1", "kind": "Node", "name": "kube-3", "controller": True}
    async with await lab.api() as api:
        owner["uid"] = ((await api.get("/api/v1/nodes/kube-3")) or {})["metadata"]["uid"]
        metadata = {"name": "stuck", "finalizers": ["example.org/stay"], "ownerReferences": [owner]}
        await api.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod_spec()})
    await lab.deploy(document("1.36", drain="{timeout: 8}"))
    assert "is not empty after 8 s" in (report := "\n".join(lab.report.texts)), report
    assert "updates.drain.force" in report
    status, message = await lab.condition("VersionsMatch")
    assert (status, f"kube-3 has kubernetes {OLD} instead of {NEW}" in message) == ("False", True)
    with pytest.raises(Refusal, match=r"the upgrade to 1\.36 is not finished on gateway-1, kube-3"):
        await lab.deploy(document("1.37"))
    with pytest.raises(Refusal, match=r"cannot be downgraded.*--roll-back"):
        await lab.deploy(document("1.35"))


async def test_a_renewal_keeps_mixed_versions_and_the_draft(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    store, before = lab.backend.store, await kubelets(lab)
    assert set(before.values()) == {OLD, NEW}
    with monkeypatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(days=80))
        await lab.expire()
    outcome = await lab.backend.maintenance.maintain("lab", report := Lines(), Retention())
    assert "renew-certificates finished" in report.texts, report.texts
    assert not outcome.good
    assert "VersionsMatch" in outcome.message
    assert await kubelets(lab) == before
    assert not [text for text in report.texts if text.startswith("draining")]
    record = store.environments.require("lab")
    assert (record.status, [draft.base for draft in store.drafts.list("lab")]) == ("deploy failure", [record.version])


async def test_a_rotation_keeps_the_machine_that_could_not_be_removed(lab: AdminLab) -> None:
    assert not (await lab.deploy(document("1.36", workers=1))).good
    async with await lab.api() as api:
        await api.patch(f"{PODS}/stuck", {"metadata": {"finalizers": None}})
    before = await kubelets(lab)
    outcome = await lab.backend.maintenance.rotate("lab", "", "encryption-key", report := Lines())
    assert outcome.good, report.texts
    assert "kube-3" in before
    assert await kubelets(lab) == before
    assert any(text.startswith("etcd: the snapshot from") for text in report.texts[-4:])


async def test_a_forced_drain_names_the_pods_that_it_deletes(lab: AdminLab) -> None:
    async with await lab.api() as api:
        await api.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}, "spec": pod_spec()})
    await lab.backend.documents.apply(document("1.36", workers=1, drain="{force: true}"), "lab.yaml")
    assert "alpha/default/pod/bare" in str(await lab.plan())
    assert (await lab.deploy(None, "alpha/default/pod/bare")).good, lab.report.texts
    assert await kubelets(lab) == dict.fromkeys(("kube-1", "kube-2", "gateway-1"), NEW)
    assert (await lab.condition("VersionsMatch"))[0] == "True"
