"""The baseline of a release in a blind plan: one for somebody who may not read the environment's secrets.

Helm's own record of a release has the real values, and all that templates have made of them and of `lookup`. Hiding
by value would miss a secret that a template has changed, so the deployed declaration is rendered again instead.
"""

from __future__ import annotations

from dataclasses import replace

import msgspec

from core.kube.client.api import Object
from core.kube.helm.storage import Chart
from core.support.errors import Trouble
from core.support.redact.known import NO_SECRETS
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.releases.charts import Charts
from core.workloads.releases.installed import InstalledRelease, release_ref
from core.workloads.releases.rendering import Request, capability_flags, render
from core.workloads.releases.values import Table, blind_values

Objects = dict[ObjectRef, Object]


def blind_note(name: ObjectRef) -> str:
    """The note that tells the reader of a blind plan how the release was rendered."""
    return (
        f"{name} was rendered with placeholders for secrets and without `lookup`, for somebody who may not deploy;"
        " its deployment may differ"
    )


async def as_declared(
    context: WorkloadContext, charts: Charts, installed: InstalledRelease, live: Objects
) -> tuple[InstalledRelease, Objects]:
    """A release and its live objects, limited to the objects that the chart renders without secrets and `lookup`."""
    values, rendered = await _deployed(context, charts, installed.name) or ({}, _names_only(installed.objects))
    by_key = {name.key: manifest for name, manifest in rendered.items()}
    objects = {name: by_key[name.key] for name in installed.objects if name.key in by_key}
    chart = Chart(installed.current.chart.metadata)
    current = msgspec.structs.replace(installed.current, config=values, chart=chart, manifest="")
    return replace(installed, current=current, objects=objects), {name: live[name] for name in live if name in objects}


async def _deployed(context: WorkloadContext, charts: Charts, name: ObjectRef) -> tuple[Table, Objects] | None:
    """The values and objects of the last deployed declaration; None if there is none that can be rendered like this."""
    declarations = (
        (charts.of(document), release)
        for document in context.sources.previous_documents(())
        for release in document.releases(context.cluster_name)
        if release_ref(release, context.tenant) == name
    )
    if (declared := next(declarations, None)) is None:
        return None
    charts, release = declared
    try:
        request = Request(name, await charts.archive(release), blind_values(release, charts), NO_SECRETS)
        rendered = await render(request, await capability_flags(await context.cluster()), upgrade=True)
    except Trouble:
        # The plan then shows every object in full.
        return None
    return request.values, rendered.objects


def _names_only(objects: Objects) -> Objects:
    return {
        name: {"apiVersion": name.api_version, "kind": name.kind, "metadata": {"name": name.name}} for name in objects
    }
