"""The steps of a cluster's Helm releases."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from core.engine.step import Step, component_step
from core.model.phases import Phase
from core.model.schema.release import HelmRelease
from core.support.errors import Trouble
from core.workloads.manifests.readiness import ManifestReadiness
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.admission import awaiting_webhooks
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.readiness import deadline_for
from core.workloads.releases.charts import Charts
from core.workloads.releases.installed import find_installed, release_ref
from core.workloads.releases.installing import Installation
from core.workloads.releases.upgrading import helm_seconds


def release_steps(context: WorkloadContext, charts: Charts, locks: Path) -> list[Step]:
    """The steps of all releases; `locks` is the folder for the cluster's `helm_lock`s."""
    return [
        step
        for release in context.releases
        for step in _release_steps(context, Installation(context, charts, locks, release), release)
    ]


async def chart_objects(context: WorkloadContext, charts: Charts, locks: Path) -> dict[ObjectRef, ObjectRef]:
    """The objects of the revisions that a deployment would make, each with its release."""
    objects: dict[ObjectRef, ObjectRef] = {}
    for release in context.releases:
        # The release's own step reports why it cannot be rendered.
        with suppress(Trouble):
            names = await Installation(context, charts, locks, release).new_objects()
            objects |= dict.fromkeys(names, release_ref(release, context.tenant))
    return objects


def _release_steps(context: WorkloadContext, installation: Installation, release: HelmRelease) -> list[Step]:
    name, reference = release.name, release_ref(release, context.tenant)

    async def objects() -> Iterable[ObjectRef] | None:
        installed = await find_installed(await context.cluster(), reference)
        return installed.objects if installed else None

    readiness = ManifestReadiness(context, str(reference), release.timeout, objects)
    title, deadline = f"Helm release {release.release_name}", deadline_for(helm_seconds(release))
    install = component_step(name, Phase.RELEASE, title, installation.probe, installation.apply)
    ready = component_step(name, Phase.RELEASE_READY, f"{name} is ready", readiness.probe, readiness.apply)
    install = replace(install, deadline=deadline, advice=installation.advice, losses=installation.losses)
    install = awaiting_webhooks(context, install, release.timeout)
    ready = replace(ready, deadline=deadline_for(release.timeout))
    return [install, ready] if release.wait else [install]
