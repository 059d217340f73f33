"""Problems of etcd members and their repair. After each test, the right members vote again."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.api.status import ComponentStatus
from core.store.store import Store
from core.support.errors import Transient
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document
from tests.simulator.lab import is_ready

VOTERS = ("kube-1", "kube-2", "kube-3")
# A control plane and two workers that vote in etcd, and a gateway that does not.
DOCUMENT = document(workers=2, gateways=1, replicas=1)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    """The environment. After each test, the right members must vote."""
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.clear()
        await lab.until(_whole)
        await lab.close()


def _whole(alpha: ComponentStatus) -> bool:
    voting = sorted(member.name for member in alpha.etcd.members if not member.learner)
    return is_ready(alpha) and voting == sorted(VOTERS)


async def test_the_data_of_a_removed_member_is_set_aside(lab: AdminLab) -> None:
    await lab.until(_whole)
    await lab.ctl(f"member remove {(await lab.members())['kube-3'].id}")
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert any("belongs to no member; setting it aside" in text for text in lab.report.texts)
    aside = await (await lab.link("kube-3")).run("ls /var/lib/etcd")
    assert "data.removed-" in aside.stdout
    assert await lab.plan() == []


async def test_a_learner_whose_join_was_interrupted_is_started_and_promoted(lab: AdminLab) -> None:
    await lab.ctl(f"member remove {(await lab.members())['kube-3'].id}")
    link = await lab.link("kube-3")
    await link.run("systemctl stop etcd.service; rm -rf /var/lib/etcd/data")
    await lab.add_learner("kube-3")
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert "etcd: kube-3 is now a voter" in lab.report.texts


async def test_an_unwanted_learner_is_removed(lab: AdminLab) -> None:
    await lab.add_learner("gateway-1")
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert any("etcd: removed learner" in text for text in lab.report.texts)


@pytest.mark.parametrize("interrupted", ["kube-2", "kube-3"])
async def test_an_interrupted_join_does_not_block_one_that_comes_before_it(lab: AdminLab, interrupted: str) -> None:
    for name in ("kube-3", "kube-2"):
        await lab.ctl(f"member remove {(await lab.members())[name].id}")
        await (await lab.link(name)).run("systemctl stop etcd.service; rm -rf /var/lib/etcd/data")
    await lab.add_learner(interrupted)
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert {name for name, member in (await lab.members()).items() if not member.learner} == {
        "kube-1",
        "kube-2",
        "kube-3",
    }


async def test_the_plan_names_the_member_that_is_down(lab: AdminLab) -> None:
    await lab.inject("etcd-member-down", "kube-2")
    waiting = [change["subject"] for step in await lab.plan() for change in step["changes"]]
    assert "etcd member kube-2" in waiting
    assert not any("kube-3" in subject for subject in waiting)


async def test_without_a_quorum_nothing_is_changed(lab: AdminLab) -> None:
    before = await lab.members()
    for name in ("kube-2", "kube-3"):
        await lab.inject("etcd-member-down", name)
    status, message = await lab.condition("EtcdHealthy")
    assert status == "Unknown"
    assert "context deadline exceeded" in message
    with pytest.raises(Transient, match="context deadline exceeded"):
        await lab.ctl(f"member remove {before['kube-3'].id}")
    await lab.clear()
    assert (await lab.members()).keys() == before.keys()


async def test_a_leader_transfers_its_role_before_it_is_removed(lab: AdminLab) -> None:
    members = await lab.members()
    leader = next(member.name for member in members.values() if member.leader)
    if leader != "kube-3":
        await lab.ctl(f"move-leader {members['kube-3'].id}", leader)
    assert (await lab.act("alpha", "scale-workers-down")).good
    assert any("moving leadership from kube-3 to" in text for text in lab.report.texts)
    assert (await lab.act("alpha", "scale-workers-up")).good
