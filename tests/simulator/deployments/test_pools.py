"""A pool of workers with labels and taints is changed, grown, emptied; chosen machines leave and are replaced.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from core.kube.client import paths
from core.simulator.messages import MachineStatus
from core.store.store import Store
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document
from tests.simulator.lab import is_ready

POOL = "{name: gpu, count: 1, max: 2, labels: {tier: fast, example.org/old: 'yes'}, taints: ['gpu=true:NoSchedule']}"
DOCUMENT = document(workers=1, gateways=1, replicas=1).replace("    network:", f"    pools: [{POOL}]\n    network:")


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.until(is_ready)
        assert await lab.plan() == []
        await lab.close()


async def _node(lab: AdminLab, name: str) -> Any:
    async with await lab.api() as api:
        return await api.get(paths.node(name))


async def test_labels_and_taints_follow_the_document_and_those_of_others_stay(lab: AdminLab) -> None:
    before = await _node(lab, "gpu-1")
    assert {"tier": "fast", "example.org/old": "yes"}.items() <= before["metadata"]["labels"].items()
    assert before["spec"]["taints"] == [{"key": "gpu", "value": "true", "effect": "NoSchedule"}]
    manual_taint = {"key": "mine", "effect": "NoSchedule"}
    async with await lab.api() as api:
        patch = {"metadata": {"labels": {"mine": "1"}}, "spec": {"taints": [*before["spec"]["taints"], manual_taint]}}
        await api.patch(paths.node("gpu-1"), patch)
    changed = (
        DOCUMENT.replace(", example.org/old: 'yes'", "")
        .replace("fast", "slow")
        .replace("gpu=true:NoS", "gpu:PreferNoS")
    )
    outcome = await lab.deploy(changed)
    assert outcome.good, outcome.message
    assert not any("restarted" in text for text in lab.report.texts)
    after = await _node(lab, "gpu-1")
    labels = after["metadata"]["labels"]
    assert (labels["tier"], labels["mine"], "example.org/old" in labels) == ("slow", "1", False)
    assert after["spec"]["taints"] == [manual_taint, {"key": "gpu", "effect": "PreferNoSchedule"}]


async def test_a_pool_is_emptied_and_grown(lab: AdminLab) -> None:
    for action, machines in (("down", set[str]()), ("up", {"gpu-1"})):
        outcome = await lab.act("alpha/gpu", f"scale-workers-{action}")
        assert outcome.good, outcome.message
        assert set(await lab.machines()) == {"kube-1", "kube-2", "gateway-1"} | machines


async def test_a_chosen_worker_leaves_and_any_machine_is_replaced(lab: AdminLab) -> None:
    assert (await lab.act("alpha", "scale-workers-up")).good
    assert (await lab.act("alpha/kube-2", "remove-node")).good
    assert set(await lab.machines()) == {"kube-1", "kube-3", "gateway-1", "gpu-1"}
    for name in ("kube-3", "kube-1"):
        before = await _machines(lab)
        outcome = await lab.act(f"alpha/{name}", "replace-node")
        assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
        after = await _machines(lab)
        assert {machine for machine, identity in after.items() if before[machine] != identity} == {name}


async def _machines(lab: AdminLab) -> dict[str, str]:
    """The identities of the machines."""
    machines = await lab.client.request("machines", list[MachineStatus], environment="lab")
    return {machine.name: machine.id for machine in machines}
