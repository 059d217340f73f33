"""A change that needs etcd names the way out while the cluster's certificates are expired."""

from __future__ import annotations

import asyncio
from datetime import timedelta
from pathlib import Path

import pytest

from core.cluster.spec import pki
from core.store.store import Store
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document, home_at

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
def test_it_is_refused_until_maintenance_has_renewed_them(tmp_path: Path, text: str, change: str) -> None:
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
