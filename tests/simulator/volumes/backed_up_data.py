"""The volume of the tests of backups, a script in both of its users, and an interruption."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

from core.store.store import Store
from core.support.errors import Trouble
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import in_container, in_pod

DATA = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}


def in_both(home: Path, script: str) -> list[str]:
    """The output of a script in the pod and in the container."""

    async def inside(lab: Lab) -> list[str]:
        return [await in_pod(lab, "id=db", script), await in_container(lab, "store", script)]

    with Store(home) as store:
        return asyncio.run(inside(Lab(home, store)))


async def interrupted(*arguments: Any) -> None:
    raise Trouble("interrupted")
