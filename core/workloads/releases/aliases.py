"""A chart's Service takes its name from an application, as a manifest's does; Helm would not replace the alias."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from core.engine.step import Report
from core.kube.client.api import Object
from core.support.errors import Trouble
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.tenant import ID

Aliases = Mapping[ObjectRef, Object]
"""Live Services that are the plain names of applications."""


async def find_aliases(context: WorkloadContext, objects: Iterable[ObjectRef]) -> Aliases:
    """The aliases that have the names of these objects."""
    names = [name for name in objects if (name.built_in, name.namespace) == ("Service", context.tenant.namespace)]
    live = await find_live(await context.cluster(), names) if names and context.exists() else {}
    return {name: service for name, service in live.items() if context.tenant.owns_alias(labels_of(service))}


def alias_warnings(aliases: Aliases) -> list[str]:
    """What the applications lose."""
    return [
        f"other pods no longer reach {labels_of(service)[ID]}/{name.name} as `{name.name}`: "
        "the chart's Service takes that name – to keep it, rename one"
        for name, service in aliases.items()
    ]


def is_about_alias(failure: Trouble, aliases: Aliases) -> bool:
    """Whether Helm's dry run has failed at an alias (helm/helm, pkg/action/validate.go, `resourceString`)."""
    return any(f'Service "{name.name}" in namespace "{name.namespace}" exists' in failure.what for name in aliases)


async def remove_aliases(context: WorkloadContext, aliases: Aliases, report: Report) -> None:
    """Free the names for Helm."""
    for (name, service), warning in zip(aliases.items(), alias_warnings(aliases), strict=True):
        cluster = await context.cluster()
        await cluster.delete(context.path("v1", "services", name.name), uid=service["metadata"]["uid"])
        report(warning, "warning")
