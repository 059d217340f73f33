"""The steps of a cluster's raw objects and Helm releases, one component after another in the document's order."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from pathlib import Path

from core.engine.step import Step
from core.model.schema.release import HelmRelease
from core.workloads.manifests.steps import manifest_steps
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.readiness import deadline_for
from core.workloads.releases.charts import Charts
from core.workloads.releases.installing import Installation, helm_seconds
from core.workloads.releases.readiness import Readiness
from core.workloads.releases.removal import find_departures

RELEASE, READY = "release", "release-ready"
"""The phases of a release."""


def object_steps(context: WorkloadContext, charts: Charts, locks: Path, requires: frozenset[str]) -> list[Step]:
    """The removal of what is undeclared, then all components; `requires` make the cluster usable.

    A release that is not ready delays the components after it, but does not stop them: one may be what it lacks.
    `locks` is the folder for the cluster's `helm_lock`s.
    """
    removal, *manifests = manifest_steps(context, requires, partial(find_departures, locks))
    by_component = {step.component: [step] for step in manifests}
    by_component |= {
        release.name: _release_steps(context, Installation(context, charts, locks, release), release)
        for release in context.releases
    }
    steps, applied = [removal], removal
    for component in context.declaration.components:
        if component.name in by_component:
            first, *rest = by_component[component.name]
            applied = replace(first, requires=frozenset({applied.id}), after=frozenset({steps[-1].id} - {applied.id}))
            steps += [applied, *rest]
    return steps


def before_releases(steps: list[Step]) -> Step:
    """The last of these steps that waits for no release; every pod waits for it."""
    return steps[next((index for index, step in enumerate(steps) if step.phase == RELEASE), 0) - 1]


def _release_steps(context: WorkloadContext, installation: Installation, release: HelmRelease) -> list[Step]:
    name, readiness = release.name, Readiness(context, release)
    title, deadline = f"Helm release {release.release_name}", deadline_for(helm_seconds(release))
    install = Step(f"{name}/{RELEASE}", name, name, RELEASE, title, installation.probe, installation.apply)
    ready = Step(f"{name}/ready", name, name, READY, f"{name} is ready", readiness.probe, readiness.apply)
    install = replace(install, deadline=deadline, advice=installation.advice, losses=installation.losses)
    ready = replace(ready, requires=frozenset({install.id}), deadline=deadline_for(release.timeout))
    return [install, ready] if release.wait else [install]
