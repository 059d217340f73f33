"""Regular care of an environment: what a timer does, without questions and without changes to the document."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass

from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus
from core.cluster.context import ClusterContext
from core.cluster.etcd_care import tidy_etcd
from core.cluster.expiry import certificates_condition, ends_soon, observe_certificates
from core.cluster.snapshots import take_snapshot, thin_out_snapshots
from core.cluster.succession import unfinished
from core.engine.step import Level
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class Keep:
    """How many snapshots of etcd are kept, and for how many days."""

    count: int = 14
    days: float = 60


@dataclass(frozen=True, slots=True)
class Done:
    """The result of one job, as a sentence; `good` is false if somebody has to look after it."""

    component: str
    text: str
    good: bool = True


async def renewal_due(context: ClusterContext) -> bool:
    """Whether a certificate that a deployment renews has expired or ends soon, here or on a machine."""
    found = await observe_certificates(context)
    return any(ends_soon(one, time.time()) for one in found if not one.authority)


async def care_for(context: ClusterContext, keep: Keep) -> AsyncIterator[Done]:
    """Every job of a cluster, one after another; one that fails does not keep the others from being done."""
    jobs: tuple[Callable[[], Awaitable[str]], ...] = (
        lambda: _certificates(context),
        lambda: _snapshots(context, keep),
        lambda: tidy_etcd(context),
    )
    for job in jobs:
        try:
            yield Done(context.name, await job())
        except (Trouble, OSError, TimeoutError) as trouble:
            yield Done(context.name, str(trouble) or "no answer", good=False)


async def _certificates(context: ClusterContext) -> str:
    found, exchanges = await observe_certificates(context), unfinished(context.blueprint.pki)
    condition = certificates_condition(found, context.environment, time.time(), exchanges)
    if condition.reason != "Valid":
        raise Trouble(condition.message)
    return f"certificates: {condition.message}"


async def _snapshots(context: ClusterContext, keep: Keep) -> str:
    taken = await take_snapshot(context, _quiet)
    removed = thin_out_snapshots(context, count=keep.count, days=keep.days)
    older = f"; {len(removed)} old {'one' if len(removed) == 1 else 'ones'} deleted" if removed else ""
    return f"snapshot of etcd: {taken}, {taken.stat().st_size / 1e6:.1f} MB{older}"


def _quiet(text: str, level: Level = "info") -> None:
    """The job's own sentence says it all."""


def judge(status: EnvironmentStatus) -> Done:
    """The result of a look at all conditions."""
    found = [(part.name, one) for part in status.components for one in _own_conditions(part)]
    broken = [f"{name}: {one.type}: {one.message}" for name, one in found if one.status != "True"]
    if status.trouble or broken:
        return Done("", "; ".join(filter(None, [status.trouble, *broken])), good=False)
    return Done("", f"conditions: all {len(found)} hold")


def _own_conditions(component: ComponentStatus) -> Sequence[ConditionStatus]:
    """The conditions without `Ready`, if that only summarizes the others."""
    return [one for one in component.conditions if one.type != "Ready"] or component.conditions
