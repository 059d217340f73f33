"""What a plan opens when the gateways begin to serve the load balancers that a cluster already has."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.agent.gateway.objects import gateways_of
from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import addresses_object
from core.cluster.objects import get_live
from core.cluster.openings import opened_by_balancing
from core.engine.step import Change, Step
from core.model.audience import Audience
from core.model.phases import Phase
from core.model.ports.opening import Opening


def with_balancer_openings(context: ClusterContext, audience: Audience, step: Step) -> Step:
    """The step, which names those ports if it is the one that tells the gateways."""

    async def probe() -> Sequence[Change]:
        return [
            replace(change, opens=await _openings(context, audience)) if change.action == "update" else change
            for change in await step.probe()
        ]

    return replace(step, probe=probe) if step.phase is Phase.GATEWAY_ADDRESSES and audience.is_balancing else step


async def _openings(context: ClusterContext, audience: Audience) -> tuple[Opening, ...]:
    cluster = await context.api()
    if gateways_of(await get_live(cluster, addresses_object({})) or {}).default:
        return ()
    services = await cluster.list("/api/v1/services", dict)
    return tuple(opening for service in services for opening in opened_by_balancing(audience, service))
