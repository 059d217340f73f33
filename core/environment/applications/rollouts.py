"""How an environment replaces the versions of its applications."""

from __future__ import annotations

from functools import partial

from core.environment.applications.disks import MachineDisks
from core.environment.context import EnvironmentContext
from core.model.schema.container import DEFAULT_WATCH, Application
from core.providers.base import ForeseesCrashes
from core.workloads.versions.records import VersionRecord
from core.workloads.versions.rollouts import Rollouts


def rollouts_of(context: EnvironmentContext) -> Rollouts | None:
    """None in restores and upkeep: they bring back what was installed, while its volumes or nodes may be paused."""
    if context.as_installed is not None:
        return None
    return Rollouts(
        record=partial(VersionRecord, context.store, context.name),
        watch_seconds=partial(_watch_seconds, context),
        disks=MachineDisks(context.connections.get),
        answers=lambda machine: machine in context.facts,
        rolling_back=context.rolling_back,
    )


def _watch_seconds(context: EnvironmentContext, application: Application) -> int:
    if application.watch is not None:
        return application.watch
    return (
        1 if isinstance(context.cloud, ForeseesCrashes) and context.cloud.keeps_running(application) else DEFAULT_WATCH
    )
