"""A machine is removed from a cluster of five voters while some are down. Impossible changes are refused first.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.environment.steps import clusters
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document

# The control plane and four workers vote in etcd; the gateway replaces a removed worker.
DOCUMENT = document(workers=4, gateways=1, replicas=1)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.clear()
        await lab.until(lambda alpha: all(member.healthy for member in alpha.etcd.members))
        await lab.close()


async def test_a_removal_is_refused_if_etcd_would_not_accept_a_successor(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(clusters, "_RETRY_PAUSE", 0.05)
    for name in ("kube-3", "kube-4"):
        await lab.inject("etcd-member-down", name)
    with pytest.raises(Refusal) as refused:
        await lab.act("alpha", "scale-workers-down")
    assert "kube-5 cannot leave: after this change etcd would have 6 voters and need 4 of them" in str(refused.value)
    assert "only 3 are healthy (down: kube-3, kube-4)" in str(refused.value)
    assert not lab.report.texts, "no run was begun"
    assert set(await lab.members()) == {"kube-1", "kube-2", "kube-3", "kube-4", "kube-5"}


async def test_a_successor_joins_while_one_voter_of_five_is_down(lab: AdminLab) -> None:
    await lab.inject("etcd-member-down", "kube-3", duration=10)
    outcome = await lab.act("alpha", "scale-workers-down")
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert set(await lab.members()) == {"kube-1", "kube-2", "kube-3", "kube-4", "gateway-1"}
    assert (await lab.act("alpha", "scale-workers-up")).good


async def test_a_leaver_that_is_down_leaves_before_its_successor_joins(lab: AdminLab) -> None:
    await lab.inject("etcd-member-down", "kube-5")
    outcome = await lab.act("alpha", "scale-workers-down")
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    order = [text for text in lab.report.texts if text in ("etcd: removed kube-5", "etcd: gateway-1 is now a voter")]
    assert order == ["etcd: removed kube-5", "etcd: gateway-1 is now a voter"]
    assert set(await lab.members()) == {"kube-1", "kube-2", "kube-3", "kube-4", "gateway-1"}
    assert await lab.plan() == []


async def test_two_voters_leave_while_the_one_that_is_drained_second_is_down(lab: AdminLab) -> None:
    assert (await lab.deploy(document(workers=4, gateways=0, replicas=1))).good
    await lab.inject("etcd-member-down", "kube-4")
    outcome = await lab.deploy(document(workers=2, gateways=0, replicas=1))
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert [text for text in lab.report.texts if text.startswith("etcd: removed")] == [
        "etcd: removed kube-4",
        "etcd: removed kube-5",
    ]
    assert set(await lab.members()) == {"kube-1", "kube-2", "kube-3"}
    assert await lab.plan() == []
