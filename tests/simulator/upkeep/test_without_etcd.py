"""A change that needs etcd names the way out while etcd is down, or its certificates are expired."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from core.cluster.spec import pki
from core.store.store import Store
from tests.consent import accepting
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import Home, document, home_at

pytestmark = pytest.mark.long

NEWEST = document(workers=1, gateways=0, replicas=1)
OLDER = NEWEST.replace('"1.36"', '"1.36.4"')
SMALLER = OLDER.replace("workers: {count: 1", "workers: {count: 0")


async def _expire(home: Path) -> None:
    with Store(home) as store, pytest.MonkeyPatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(seconds=-1))
        lab = AdminLab(home, store, OLDER)
        await lab.expire()
        # The simulated API server reads its certificate when it starts.
        await (await lab.link("kube-1")).run("systemctl restart kube-apiserver.service", check=False)
        await lab.close()


@pytest.mark.parametrize(("text", "change"), [(NEWEST, "upgrade"), (SMALLER, "kube-2")], ids=["upgrade", "removal"])
def test_it_is_refused_until_maintenance_renews_certificates(tmp_path: Path, text: str, change: str) -> None:
    with home_at(tmp_path) as home:
        home.apply(OLDER)
        home.run("deploy", "lab")
        asyncio.run(_expire(home.path))
        home.apply(text)
        for command in ("plan", "deploy"):
            refusal = home.run(command, "lab", status=4)
            assert f"{change} needs etcd" in refusal
            assert "`gondolier maintain lab`" in refusal
        home.run("maintain", "lab")
        home.run("deploy", "lab")
        assert home.json("plan", "lab") == []


async def _on_control_plane(home: Path, command: str) -> None:
    with Store(home) as store:
        lab = AdminLab(home, store, OLDER)
        await (await lab.link("kube-1")).run(command)
        await lab.close()


@pytest.fixture
def stopped(tmp_path: Path) -> Iterator[Home]:
    """A cluster whose etcd is stopped, with an upgrade in its draft."""
    with home_at(tmp_path) as home:
        home.apply(OLDER)
        home.run("deploy", "lab")
        asyncio.run(_on_control_plane(home.path, "systemctl stop etcd.service"))
        home.apply(NEWEST)
        yield home


def test_an_upgrade_continues_when_etcd_starts(stopped: Home) -> None:
    with stopped.start("deploy", "lab") as deployment:
        assert deployment.stdout is not None
        assert any("waiting for etcd: kube-1" in line for line in deployment.stdout)
        asyncio.run(_on_control_plane(stopped.path, "systemctl start etcd.service"))
        report = deployment.stdout.read()
    assert deployment.returncode == 0, report
    assert stopped.json("plan", "lab") == []


def test_an_upgrade_stops_if_etcd_stays_down_and_succeeds_after_recovery(stopped: Home) -> None:
    report = stopped.run("deploy", "lab", status=1)
    assert "upgrade needs etcd" in report
    assert "`gondolier recover lab/alpha`" in report
    accepting(stopped.run, "recover", "lab/alpha", "--yes")
    assert "kubernetes 1.36.4 →" in stopped.run("plan", "lab")
    stopped.run("deploy", "lab")
    assert stopped.json("plan", "lab") == []
