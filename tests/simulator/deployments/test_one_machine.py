"""Upkeep and restores of a cluster of one machine, which also has settings and an application with a secret."""

from __future__ import annotations

from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path

import pytest

from core.api.home.maintenance import Retention
from core.store.store import Store
from core.support.errors import Refusal
from tests.consent import consenting
from tests.simulator.admin_lab import AdminLab
from tests.simulator.applications.documents import CLUSTER, application, document, pod
from tests.simulator.deployments.due_certificates import make_due
from tests.simulator.lab import Lines

ALONE = CLUSTER | {"workers": {"count": 0, "files": [{"path": "/etc/site", "content": "x"}]}, "gateways": {"count": 0}}
DOCUMENT = document(ALONE)


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[AdminLab]:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        yield lab
        await lab.close()


async def no_passphrase() -> str:
    raise AssertionError("a snapshot of the home needs none")


async def test_a_restore_gives_a_new_machine_its_settings(lab: AdminLab) -> None:
    assert (await lab.backend.maintenance.maintain("lab", Lines(), Retention())).good
    [snapshot] = (lab.home / "snapshots" / "lab").iterdir()
    await lab.inject("machine-vanished", "kube-1")

    point = await lab.backend.restores.restore_point(snapshot, no_passphrase)
    assert (await consenting(partial(lab.backend.restores.restore, point, lab.report))).good, lab.report.texts
    assert await (await lab.link("kube-1")).read("/etc/site") == b"x"
    assert await lab.plan() == []


async def test_certificates_and_keys_need_no_secret_of_an_application_or_a_file(
    lab: AdminLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    web = pod("web", application("site", env={"WORD": {"kind": "secret", "env": "SHOP_WORD"}}))
    cluster = ALONE | {"control_plane": {"files": [{"path": "/etc/word", "secret": {"env": "SHOP_WORD"}}]}}
    with monkeypatch.context() as patched:
        patched.setenv("SHOP_WORD", "hunter2")
        assert (await lab.deploy(document(cluster, web))).good, lab.report.texts
    with pytest.raises(Refusal, match="SHOP_WORD"):
        await lab.deploy()

    assert (await lab.backend.maintenance.rotate("lab", "", "encryption-key", lab.report)).good, lab.report.texts
    await make_due(lab, monkeypatch)
    assert (await lab.backend.maintenance.maintain("lab", lab.report, Retention())).good, lab.report.texts
    assert "renew-certificates finished" in lab.report.texts
