"""The inventory of a cluster's releases and of the namespaces created for them, written before either exists."""

from __future__ import annotations

from collections.abc import Iterable

from core.engine.step import Report
from core.workloads.manifests.handover import DeclaredOwner
from core.workloads.manifests.inventory import add_to_inventory, read_inventory
from core.workloads.manifests.live import find_live
from core.workloads.manifests.namespaces import create_namespace, is_missing, namespace_named
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.releases.installed import marks_of
from core.workloads.tenant import ENVIRONMENT, ID, MANIFEST, RELEASES


def namespace_ref(context: WorkloadContext, release: ObjectRef) -> ObjectRef:
    """The namespace of a release, named as a manifest would."""
    return namespace_named(context, release.namespace)


async def is_tracked(context: WorkloadContext, release: ObjectRef) -> bool:
    return release in await read_inventory(await context.cluster(), context.tenant, RELEASES)


def has_own_namespace(release: ObjectRef, objects: Iterable[ObjectRef]) -> bool:
    """Whether the namespace of a release is among the objects of its chart."""
    return any((name.built_in, name.name) == ("Namespace", release.namespace) for name in objects)


async def prepare(context: WorkloadContext, release: ObjectRef, objects: Iterable[ObjectRef], report: Report) -> None:
    """Add a release to the inventory, and create its namespace if there is none; `objects` are those of its chart."""
    cluster, tenant, namespace = await context.cluster(), context.tenant, namespace_ref(context, release)
    await add_to_inventory(cluster, tenant, RELEASES, release)
    if await is_missing(context, namespace):
        owner = DeclaredOwner(RELEASES, tenant.labels(RELEASES) | {MANIFEST: RELEASES})
        await create_namespace(context, namespace, owner, report)
    if has_own_namespace(release, objects):
        await _give_to_helm(context, namespace, release)


async def will_get_namespace(context: WorkloadContext, release: ObjectRef) -> bool:
    """Whether a release's namespace was created for releases, so that its chart may adopt it."""
    live = await find_live(await context.cluster(), [namespace_ref(context, release)])
    return any(context.tenant.owned_by_manifest(RELEASES)(labels_of(namespace)) for namespace in live.values())


async def _give_to_helm(context: WorkloadContext, namespace: ObjectRef, release: ObjectRef) -> None:
    """Mark the namespace so that the release adopts it, if it was created for releases.

    Helm stores a revision in the namespace before it creates any object, so it can only adopt that namespace, not
    create it.
    """
    cluster, marks = await context.cluster(), marks_of(release)
    if await will_get_namespace(context, release):
        labels = dict.fromkeys((ID, MANIFEST, ENVIRONMENT)) | marks["labels"]
        await cluster.patch(await cluster.path_of(namespace.stub()), {"metadata": marks | {"labels": labels}})
