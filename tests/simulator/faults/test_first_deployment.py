"""A cluster that has never run is not described as a broken one."""

from __future__ import annotations

import asyncio
from pathlib import Path

from core.store.store import Store
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.home import Home, document


async def test_no_command_advises_a_restore(tmp_path: Path) -> None:
    async def output(*arguments: str) -> str:
        text = await asyncio.to_thread(Home(tmp_path).run, *arguments)
        assert not any(word in text for word in ("lost its quorum", "gondolier restore", "Errno")), text
        return text

    with Store(tmp_path) as store:
        lab = CrashLab(tmp_path, store)
        try:
            await lab.backend.documents.apply(document(workers=1, gateways=1, replicas=1), "lab.yaml")
            assert "wait EtcdHealthy" in await output("plan", "lab")
            await lab.killed("deploy", Point("alpha/kube-1/system", "intended"))
            assert "wait EtcdHealthy" in await output("plan", "lab")
            assert "etcd has not started yet" in await output("status", "lab")
        finally:
            await lab.backend.close()
            await lab.client.stop()
