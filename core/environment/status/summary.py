"""The status of an environment: from the database alone, or current."""

from __future__ import annotations

import asyncio
import time
from dataclasses import replace
from itertools import chain
from typing import TYPE_CHECKING

from core.api.health import NOT_CHECKED, with_health
from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus
from core.environment.backups.exemptions import with_lacking
from core.environment.backups.freshness import backup_conditions
from core.environment.backups.rehearsals.condition import rehearsal_conditions
from core.environment.backups.scheduled.machine_status import read_statuses, schedule_conditions
from core.environment.backups.scheduled.small_part import small_part_conditions
from core.environment.context import EnvironmentContext
from core.environment.kinds import KINDS
from core.environment.kinds.probing import PROBE_TIMEOUT
from core.environment.status.data import gather_data, with_data
from core.environment.status.roll_call import call_roll
from core.model.environment import Environment
from core.model.schema.components import Component
from core.store.environments import EnvironmentRecord
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.environment.http_checks.rate_limits import RateLimit


def declared_status(record: EnvironmentRecord, environment: Environment | None) -> EnvironmentStatus:
    """The status from the database: components as declared, without live facts."""
    unknown = ConditionStatus("Ready", "Unknown", "NotLooked", NOT_CHECKED)
    components = (
        tuple(
            _in_namespace(
                component, KINDS[component.kind].status(component, unknown), environment.provider.namespace_of_pods
            )
            for component in environment.components
        )
        if environment
        else ()
    )
    return EnvironmentStatus(
        environment=record.name,
        status=record.status,
        provider=environment.provider.kind if environment else "",
        simulated=environment is not None and environment.provider.SIMULATED,
        components=components,
        deployed=record.document is not None,
        draft=record.draft,
        taken=time.time(),
        paused=record.paused,
        protected=record.protected,
        cause=NOT_CHECKED if record.document else "it is not deployed",
    )


async def live_status(
    context: EnvironmentContext, record: EnvironmentRecord, pace: RateLimit | None = None
) -> EnvironmentStatus:
    """The current status of every component; what does not answer becomes a condition."""
    status = with_health(replace(await _observed(context, record, pace), cause=""))
    if status.health == "well":
        return status
    from core.environment.status.causes import with_diagnosis

    return await with_diagnosis(context, status)


async def _observed(
    context: EnvironmentContext, record: EnvironmentRecord, pace: RateLimit | None
) -> EnvironmentStatus:
    conditions = backup_conditions(context.store, record.name, time.time())
    conditions += small_part_conditions(context.store, record.name)
    declared = replace(declared_status(record, context.environment), conditions=conditions)
    if context.existing is not None:
        await context.existing.log_in()
    try:
        async with asyncio.timeout(PROBE_TIMEOUT * 2):
            await call_roll(context)
    except (Trouble, OSError, TimeoutError) as trouble:
        unknown = ConditionStatus("Ready", "Unknown", "CannotLook", "its provider cannot list its machines")
        unseen = tuple(
            replace(KINDS[component.kind].status(component, unknown), seen=0.0)
            for component in context.environment.components
        )
        return replace(declared, components=unseen, trouble=str(trouble) or "the provider does not answer")
    from core.environment.http_checks.evidence import gather_evidence, still_valid, with_evidence
    from core.environment.status.workloads import survey_clusters, with_faults

    probes = asyncio.gather(*(_probe(context, component) for component in context.environment.components))
    parts, evidence, statuses, data, surveys = await asyncio.gather(
        probes, gather_evidence(context, pace), read_statuses(context), gather_data(context), survey_clusters(context)
    )
    parts = [with_data(context, part, data.get(part.name, ()), statuses) for part in parts]
    for cluster, survey in surveys.items():
        parts = with_faults(parts, cluster, survey)
    conditions += rehearsal_conditions(context.store, context.environment, statuses)
    conditions += schedule_conditions(context, statuses, time.time())
    declared = replace(declared, conditions=with_lacking(conditions, context.declared, chain(*data.values())))
    evidence = still_valid(evidence, parts, pace)
    return replace(declared, components=with_evidence(parts, evidence, context.name), taken=time.time())


async def _probe(context: EnvironmentContext, component: Component) -> ComponentStatus:
    return _in_namespace(component, await KINDS[component.kind].probe(context, component), context.tenant.namespace)


def _in_namespace(component: Component, status: ComponentStatus, default: str) -> ComponentStatus:
    return replace(status, namespace=status.namespace or default) if component.IN_CLUSTER else status
