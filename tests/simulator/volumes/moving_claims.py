"""A document with two claims on one worker, and a lab whose runs can be killed while they move."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.cluster.volumes.local import local_volumes
from core.store.store import Store
from tests.simulator.applications.documents import CLUSTER, application, document, pod
from tests.simulator.crash.lab import CrashLab
from tests.simulator.volumes.container_shell import observed

CLAIMS = {f"/{name}": {"kind": "claim", "claim": name, "size": "1Gi"} for name in ("ledger", "log")}
DOCUMENT = document(CLUSTER | {"workers": {"count": 2, "max": 2}}, pod("db", application("main", volumes=CLAIMS)))


@pytest.fixture
async def crashing(home: Path) -> AsyncIterator[CrashLab]:
    with Store(home) as store:
        yield CrashLab(home, store)


async def node_of_claims(lab: CrashLab) -> str:
    """The node of both claims."""
    async with observed(lab) as context:
        (node,) = {volume.node for volume in await local_volumes(await context.api("alpha")())}
    return node


async def deploy_without_loss(lab: CrashLab, text: str | None) -> None:
    outcome = await lab.deploy(text)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert not [line for line in lab.report.texts if "lost for good" in line or "starts empty" in line]
    assert await lab.plan() == []
