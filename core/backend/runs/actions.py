"""Builds the context that an action on a component is planned and run in."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from core.actions.declared import ROLLBACKS, UPKEEP
from core.backend.records import Records
from core.environment.applications.earlier_versions import as_running, refuse_unfinished, rolled_back
from core.environment.context import EnvironmentContext
from core.environment.plan.volumes import nodes_with_data
from core.environment.restricted_deployment import stored_choice
from core.environment.runs import FEWER_WORKERS, LIVE, REPLACE, SCALINGS, creates_from_document
from core.model.environment import Environment
from core.model.scaling import ScalingLimit, without_a_worker
from core.store.machines import MachineRecord
from core.support.errors import Refusal


@asynccontextmanager
async def action_context(
    records: Records, environment: str, place: str, name: str, times: int = 1
) -> AsyncIterator[EnvironmentContext]:
    """Open the context of the document that the action would deploy, without writing anything.

    A scaling is applied `times` times.

    Raises:
        Refusal: the action is not possible there.
    """
    desired = deployed = records.deployed(environment)
    for _ in range(times):
        desired = _document_after(desired, place, name)
    if name == FEWER_WORKERS:
        desired = await _without_workers(records, deployed, place, times)
    if name.startswith("scale-pod-") or creates_from_document(deployed, place, name):
        refuse_unfinished(records.store, deployed, place)
        desired = as_running(records.store, deployed, place) if name in LIVE else desired
    desired, targets = rolled_back(records.store, deployed, place, name) if name in ROLLBACKS else (desired, {})
    for component, _ in targets:
        records.refuse_guarded(name, environment, component)
    async with records.context(desired) as context:
        context.rolling_back = targets
        context.only = stored_choice(records.store, environment)
        context.acts_on = place.partition("/")[0]
        if name in UPKEEP:
            context.keep_as_installed()
        if name == REPLACE:
            context.replacing = _machine(records, environment, place.partition("/")[2])
        yield context


async def _without_workers(records: Records, declared: Environment, place: str, count: int) -> Environment:
    cluster, _, pool = place.partition("/")
    async with records.context(declared) as present:
        spare = await nodes_with_data(present, cluster)
    for _ in range(count):
        declared = without_a_worker(declared, cluster, pool, spare=spare)
    return declared


def _document_after(declared: Environment, place: str, name: str) -> Environment:
    try:
        return declared if name in (*LIVE, *UPKEEP, *ROLLBACKS) else SCALINGS[name](declared, place)
    except ScalingLimit as limit:
        raise Refusal(str(limit), where=declared.name) from None


def _machine(records: Records, environment: str, name: str) -> MachineRecord:
    machine = records.store.machines.get(environment, name)
    if machine is None:
        raise Refusal("it has no machine yet", where=name, fix=f"`gondolier deploy {environment}`")
    return machine
