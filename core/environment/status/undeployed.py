"""Finds the applications that differ from their declaration, from their status alone, which needs no secret."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from core.api.status import ComponentStatus
from core.engine.step import Graph, Report
from core.environment.context import EnvironmentContext
from core.environment.kinds import KINDS
from core.environment.restricted_deployment import left_text

_REASONS = ("ReplicasDiffer", "ObjectsDiffer", "ReleaseDiffers", "NotInstalled", "NotDeployed")
"""The condition reasons that mean that an application differs from its declaration."""


def undeployed(environment: str, statuses: Iterable[ComponentStatus]) -> list[str]:
    """A warning for each component that is not as it is declared."""
    conditions = ((status.name, condition) for status in statuses for condition in status.conditions)
    differing = (f"{name} ({condition.message})" for name, condition in conditions if condition.reason in _REASONS)
    return [left_text(environment, text) for text in differing]


async def report_undeployed(context: EnvironmentContext, report: Report) -> Graph:
    """Warn about applications that differ from their declaration, as the last stage of a run without steps for them."""
    applications = (component for component in context.environment.components if component.IN_CLUSTER)
    statuses = await asyncio.gather(*(KINDS[component.kind].probe(context, component) for component in applications))
    for warning in undeployed(context.name, statuses):
        report(warning, "warning")
    return Graph.of(())
