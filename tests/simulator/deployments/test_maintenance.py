"""Regular maintenance of a cluster, and a key rotation that was killed."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import yaml

from core.api.home.maintenance import Retention
from core.backend.guards import READ_ONLY
from core.cluster.spec import pki
from core.cluster.spec.key_rotation import ROTATIONS, activate, begin
from core.engine.lock import hold_lock
from core.machines.artifacts import version_table
from core.store.keys import keys_directory
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.admin_lab import AdminLab
from tests.simulator.deployments.due_certificates import make_due
from tests.simulator.home import document
from tests.simulator.lab import Lines

# One control plane, one worker and one gateway, which all vote.
DOCUMENT = document(workers=1, gateways=1, replicas=1)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.close()


async def test_maintenance_renews_saves_and_checks(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    await make_due(lab, monkeypatch)
    assert "expires on" in (await lab.condition("CertificatesValid"))[1]
    for renewing in (True, False):
        report = Lines()
        outcome = await lab.backend.maintenance.maintain("lab", report, Retention(count=1))
        assert outcome.good, "\n".join([*report.texts, outcome.message])
        assert ("renew-certificates finished" in report.texts) is renewing
        assert [text.partition(":")[0] for text in (report.texts[0], *report.texts[-3:])] == [
            "snapshot of etcd",
            "certificates",
            "etcd's databases",
            "conditions",
        ]
    assert len(list((lab.home / "snapshots" / "lab").iterdir())) == 1
    assert await lab.plan() == []


def saved(report: Lines) -> bool:
    return any(text.startswith("snapshot of etcd: ") for text in report.texts)


@pytest.mark.parametrize("due", [False, True])
async def test_a_read_only_environment_gets_its_snapshot_and_no_change(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch, due: bool
) -> None:
    store = lab.backend.store
    if due:
        await make_due(lab, monkeypatch)
    before = store.deployments.latest("lab")
    store.values.set("lab", "", READ_ONLY, True)
    outcome = await lab.backend.maintenance.maintain("lab", report := Lines(), Retention())
    store.values.delete("lab", "", READ_ONLY)
    assert (saved(report), outcome.good, "is read-only" in outcome.message) == (True, not due, due)
    assert store.deployments.latest("lab") == before


async def test_a_full_disk_stops_neither_the_snapshot_nor_the_parts_after_the_renewal(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    await make_due(lab, monkeypatch)
    await lab.inject("disk-full", "kube-1")
    outcome = await lab.backend.maintenance.maintain("lab", report := Lines(), Retention())
    await lab.clear()
    assert report.texts[0].startswith("etcd: no snapshot from kube-1")
    assert (saved(report), outcome.good, "renew-certificates failed" in report.texts) == (True, False, True)
    assert any(text.startswith("etcd's databases") for text in report.texts)


async def test_a_renewal_brings_no_newer_version(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    await make_due(lab, monkeypatch)
    row = dict(version_table().versions("1.36"))
    newer = row | {"kubernetes": "1.36.99", "coredns": "1.14.99", "metrics-server": "0.8.99"}
    (table := lab.home / "versions.yaml").write_text(yaml.safe_dump({"kubernetes": {"1.36": newer}}))
    outcome = await lab.backend.maintenance.maintain("lab", report := Lines(), Retention())
    assert outcome.good, report.texts
    assert "renew-certificates finished" in report.texts
    assert "1.36.99" in str(await lab.plan())
    table.unlink()
    assert (await lab.plan(), (await lab.component("alpha")).version) == ([], row["kubernetes"])


async def test_maintenance_creates_no_machine(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    await make_due(lab, monkeypatch)
    await lab.inject("machine-vanished", "kube-2")
    with pytest.raises(Refusal, match="machines that do not exist: kube-2"):
        await lab.backend.maintenance.rotate("lab", "", "authorities", Lines())
    outcome = await lab.backend.maintenance.maintain("lab", report := Lines(), Retention())
    assert (saved(report), "machines that do not exist: kube-2" in outcome.message) == (True, True)
    assert any(text.startswith("kube-1: restarted kube-apiserver") for text in report.texts), report.texts
    await lab.clear()
    assert (await lab.deploy()).good
    assert "creating machine kube-2" in lab.report.texts


async def test_maintenance_is_refused_during_a_run(lab: AdminLab) -> None:
    async with hold_lock(lab.backend.store, "lab"):
        with pytest.raises(Refusal, match="has been active"):
            await lab.backend.maintenance.maintain("lab", Lines(), Retention())
    assert (await lab.backend.maintenance.maintain("lab", Lines(), Retention())).good


async def test_a_rotation_that_was_killed_between_two_phases_is_finished(lab: AdminLab) -> None:
    keys = ROTATIONS["encryption-key"](_pki(lab))
    begin(keys)
    assert (await lab.deploy()).good
    # Killed as soon as the new key is in use here, before any machine knows.
    activate(keys)
    assert "run `gondolier rotate lab encryption-key`" in (await lab.condition("CertificatesValid"))[1]
    report = Lines()
    outcome = await lab.backend.maintenance.rotate("lab", "", "encryption-key", report)
    assert outcome.good, "\n".join([*report.texts, outcome.message])
    assert any(text.startswith("encrypted ") for text in report.texts)
    assert {key.phase for key in keys} == {"settled"}
    assert await lab.plan() == []


def _pki(lab: AdminLab) -> pki.Pki:
    return pki.Pki(keys_directory(lab.home, "lab") / "clusters" / "alpha")
