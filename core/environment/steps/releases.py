"""The steps of a cluster's manifests and releases."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from core.engine.step import Step
from core.environment.applications.charts import charts_of
from core.environment.checks.permitted_changes import deployed_declaration
from core.environment.context import EnvironmentContext
from core.workloads.manifests.steps import manifest_steps
from core.workloads.pods.context import WorkloadContext
from core.workloads.releases.removal import find_departures
from core.workloads.releases.steps import chart_objects, release_steps


def raw_object_steps(context: EnvironmentContext, workloads: WorkloadContext) -> list[Step]:
    """The steps of a cluster's manifests; the first removes undeclared ones, and also uninstalls releases."""
    locks = _locks(context, workloads)
    rendered = partial(chart_objects, workloads, charts_of(context), locks)
    removal, *steps = manifest_steps(workloads, partial(find_departures, locks), rendered)
    has_custom_network = workloads.declaration.pod_network(workloads.name)
    return [_with_network_warning(context, workloads, removal) if has_custom_network else removal, *steps]


def steps_of_releases(context: EnvironmentContext, workloads: WorkloadContext) -> list[Step]:
    return release_steps(workloads, charts_of(context), _locks(context, workloads))


def _locks(context: EnvironmentContext, workloads: WorkloadContext) -> Path:
    return context.store.home / "run" / f"helm.{context.name}.{workloads.name}"


def _with_network_warning(context: EnvironmentContext, workloads: WorkloadContext, removal: Step) -> Step:
    """The removal of undeclared components, with a warning for those that were the pod network."""

    async def advice() -> Sequence[str]:
        before = deployed_declaration(context.store, context.name)
        declared = {component.name for component in workloads.declaration.components}
        warnings = [
            f"{name} is the pod network of {workloads.name}: if another one takes its place, pods are cut off until "
            "its file in /etc/cni/net.d is deleted and the machines are rebooted"
            for name in (before.pod_network(workloads.name) if before else ())
            if name not in declared
        ]
        return [*warnings, *(await removal.advice() if removal.advice else ())]

    return replace(removal, advice=advice)
