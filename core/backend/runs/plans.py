"""The plans that commands print."""

from __future__ import annotations

from collections.abc import Collection

from core.actions.declared import UPKEEP
from core.api.home.plans import Plan
from core.backend.records import Records
from core.backend.runs.actions import action_context
from core.backend.runs.consent import observed_live_graph
from core.backend.runs.counts import scaling_to
from core.backend.runs.plan_steps import plan_steps
from core.engine.plan import plan
from core.environment.plan.graph import planned_steps
from core.environment.plan.staged_upgrade import choose_nodes
from core.environment.runs import LIVE
from core.environment.upkeep import Upkeep


class Plans:
    """Implements `PlansApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records

    async def deployment(self, environment: str, take_over: Collection[str] = (), only: Collection[str] = ()) -> Plan:
        desired, _, _ = self._records.document_to_deploy(environment)
        async with self._records.context(desired, take_over=take_over) as context:
            await choose_nodes(context, only)
            return Plan(plan_steps(await planned_steps(context), {}), context.cloud.simulated)

    async def action(self, environment: str, place: str, name: str, *, times: int = 1) -> Plan:
        self._records.check_action(environment, place, name)
        async with action_context(self._records, environment, place, name, times) as context:
            if name in LIVE:
                planned = await plan(await observed_live_graph(self._records, context, place, name))
            elif name in UPKEEP:
                planned = await plan(await (await Upkeep.open(context, place, name)).checked_graph())
            else:
                planned = await planned_steps(context)
            return Plan(plan_steps(planned, {}), context.cloud.simulated)

    async def count(self, environment: str, place: str, name: str, count: int) -> Plan:
        """The plan of one of `COUNT_ACTIONS`."""
        deployed = self._records.deployed(environment)
        action, times = scaling_to(deployed, name, place, count)
        if not times:
            return Plan((), deployed.provider.SIMULATED)
        return await self.action(environment, place, action, times=times)
