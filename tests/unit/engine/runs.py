"""Executes a run request to its end."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.bus import Bus
from core.engine.graph_run import Result
from core.engine.policy import Policy
from core.engine.run import Run, RunRequest, Stage
from core.store import Store


async def run(
    store: Store, request: RunRequest, stages: Sequence[Stage], bus: Bus | None = None, policy: Policy | None = None
) -> Result:
    """See `Run.execute`."""
    return await Run(store, request, stages, bus, policy).execute()
