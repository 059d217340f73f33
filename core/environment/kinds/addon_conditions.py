"""The condition that names a cluster's failing add-ons; it is no part of `Ready`."""

from __future__ import annotations

import asyncio

from core.api.status import ConditionStatus
from core.cluster.context import ClusterContext
from core.cluster.health.addons import failing_addons
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.cluster.plan.cloud_access import has_lost_login
from core.support.errors import Trouble, Unknown

TYPE = "AddonsReady"


async def addon_conditions(context: ClusterContext) -> tuple[ConditionStatus, ...]:
    """The condition `AddonsReady` while an add-on fails or cannot be checked; otherwise none."""
    if not context.api_exists:
        return ()
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            problems = await failing_addons(await context.api())
            lost = await has_lost_login(context)
    except (Trouble, OSError, TimeoutError, Unknown) as error:
        return (ConditionStatus(TYPE, "Unknown", "CannotLook", str(error) or "no answer"),)
    if lost:
        problems.insert(
            0, f"the add-ons have no login to the cloud; `gondolier deploy {context.environment}` makes one"
        )
    return (ConditionStatus(TYPE, "False", "NoLogin" if lost else "Failing", "; ".join(problems)),) if problems else ()
