"""Helpers that the status probes of several kinds share."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace

from core.api.health import own_conditions
from core.api.status import ComponentStatus, ConditionStatus
from core.cluster.health.conditions import CHECK_TIMEOUT, api_unavailable, ready_condition
from core.cluster.health.reboots import observe_reboots
from core.environment.context import EnvironmentContext
from core.kube.client.api import Cluster
from core.providers.machine_context import MachineContext, Node
from core.support.errors import Trouble, Unknown

PROBE_TIMEOUT = 15.0


async def probe_in_cluster(
    context: EnvironmentContext,
    cluster: str,
    observe: Callable[[Cluster], Awaitable[ComponentStatus]],
    unobserved: Callable[[ConditionStatus], ComponentStatus],
) -> ComponentStatus:
    """The status that `observe` finds through a cluster's API, or else `unobserved` with the reason for the failure."""
    if unavailable := _cluster_unavailable(context, cluster):
        return replace(unobserved(unavailable), seen=None if unavailable.status == "False" else 0.0)
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            return await observe(await context.api(cluster)())
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        message = str(trouble) or "the API does not answer"
        return replace(unobserved(ConditionStatus("Ready", "Unknown", "CannotLook", message)), seen=0.0)


def _cluster_unavailable(context: EnvironmentContext, cluster: str) -> ConditionStatus | None:
    """A condition if the API of a component's cluster cannot answer, judging by its machines."""
    if context.existing is not None:
        return None
    return api_unavailable(context.clusters[cluster], f"cluster {cluster} does not exist")


async def with_reboots(
    context: EnvironmentContext, owner: MachineContext, nodes: Sequence[Node], probe: Awaitable[ComponentStatus]
) -> ComponentStatus:
    """The probed status, with the machines that need a reboot; those that have answered are asked meanwhile."""
    answering = [node for node in nodes if node.name in context.facts]
    status, notices = await asyncio.gather(probe, observe_reboots(owner, answering))
    return replace(status, conditions=(*status.conditions, *notices))


def with_causes(status: ComponentStatus, causes: Sequence[ConditionStatus]) -> ComponentStatus:
    """The status with these conditions before its others, which they may explain; `Ready` stays the first."""
    if not causes:
        return status
    ready, *others = status.conditions
    is_summary = ready not in own_conditions(status)
    first = ready_condition([*causes, *others]) if is_summary else ready
    return replace(status, conditions=(first, *causes, *others))
