"""Authorities and the encryption key are rotated under steady requests, each phase rolling over all machines."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from core.cluster.spec.key_rotation import ROTATIONS
from core.store.store import Store
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document
from tests.simulator.lab import Lines

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

# Three control planes, of which two always serve, a worker and a gateway.
DOCUMENT = document(workers=1, gateways=1, replicas=1).replace("workers:", "control_plane: {count: 3}\n    workers:")


async def test_keys_are_rotated_under_steady_requests(home: Path) -> None:
    with Store(home) as store:
        lab = AdminLab(home, store, DOCUMENT)
        await _exchange(lab)
        assert await lab.plan() == []
        await lab.close()


async def _exchange(lab: AdminLab) -> None:
    failures: list[str] = []
    async with await lab.pod_client() as pod:
        asking = asyncio.create_task(lab.ask_steadily(failures))
        for what in ROTATIONS:
            report = Lines()
            outcome = await lab.backend.maintenance.rotate("lab", "alpha", what, report)
            assert outcome.good, "\n".join([*report.texts, outcome.message])
        asking.cancel()
        assert await pod.get("/version"), "a pod need not read the authority anew"
    assert failures == []
