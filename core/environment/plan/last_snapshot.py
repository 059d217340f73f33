"""The last snapshot of a cluster whose machines are about to be released."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.cluster.context import ETCD_STARTED
from core.cluster.etcd.snapshots import SNAPSHOT_TIMEOUT, take_snapshot
from core.engine.step import Change, Report, Step, component_step
from core.environment.context import EnvironmentContext
from core.environment.plan.removal_losses import last_declaration
from core.model.phases import Phase
from core.support.deadlines import SLOW_ANSWER, Deadline
from core.support.errors import Trouble

_OBSERVE_TIMEOUT = 2 * SLOW_ANSWER
"""Seconds to find the machines that answer; each of them gets less."""


def last_snapshot_steps(context: EnvironmentContext, cluster: str) -> list[Step]:
    """The step, if the cluster has run and still has machines. A failed snapshot does not stop the removal."""
    store, tried = context.store, False
    if not (store.values.get(context.name, cluster, ETCD_STARTED) and store.machines.list(context.name, cluster)):
        return []

    async def probe() -> Sequence[Change]:
        return [] if tried else [Change("create", f"last snapshot of {cluster}, for the trash")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal tried
        try:
            async with Deadline(SNAPSHOT_TIMEOUT):
                await _take(context, cluster, report)
        except (Trouble, OSError) as trouble:
            report(f"cannot take a last snapshot of {cluster}: {str(trouble) or 'no answer'}", "warning")
        tried = True

    title = f"take a last snapshot of {cluster}"
    return [component_step(cluster, Phase.LAST_SNAPSHOT, title, probe, apply, deadline=SNAPSHOT_TIMEOUT + 60)]


async def _take(context: EnvironmentContext, name: str, report: Report) -> None:
    former = EnvironmentContext(context.store, last_declaration(context, name), removing=True)
    try:
        async with asyncio.timeout(_OBSERVE_TIMEOUT):
            await former.observe(_OBSERVE_TIMEOUT / 2)
        # Unreachable machines are not waited for again, and one that was taken over has another cluster's etcd.
        for machine in list(former.machines):
            if machine not in former.facts or former.ownership.owner(name, machine, former.facts[machine]):
                del former.machines[machine]
        await take_snapshot(former.clusters[name], report)
    finally:
        await former.close()
