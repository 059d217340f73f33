"""The inventory of a cluster's releases and of the namespaces created for them, written before either exists."""

from __future__ import annotations

from core.engine.step import Report
from core.kube.client.errors import Forbidden
from core.workloads.manifests.inventory import read_inventory, write_inventory
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned
from core.workloads.tenant import MANIFEST, RELEASES


def namespace_ref(context: WorkloadContext, release: ObjectRef) -> ObjectRef:
    """The namespace of a release, named as a manifest would."""
    return ObjectRef("v1", "Namespace", context.tenant.namespace, release.namespace)


async def is_tracked(context: WorkloadContext, release: ObjectRef) -> bool:
    return release in await read_inventory(await context.cluster(), context.tenant, RELEASES)


async def lacks_namespace(context: WorkloadContext, release: ObjectRef) -> bool:
    """Whether a release's namespace has to be created; a user who may not look at it cannot create it either."""
    if release.namespace == context.tenant.namespace:
        return False
    try:
        return not (context.exists() and await find_live(await context.cluster(), [namespace_ref(context, release)]))
    except Forbidden:
        return False


async def prepare(context: WorkloadContext, release: ObjectRef, report: Report) -> None:
    """Add a release to the inventory, and create its namespace if there is none."""
    cluster, tenant = await context.cluster(), context.tenant
    namespaces = [namespace_ref(context, release)] if await lacks_namespace(context, release) else []
    inventory = await read_inventory(cluster, tenant, RELEASES)
    await write_inventory(cluster, tenant, RELEASES, dict.fromkeys([*inventory, *namespaces, release]))
    for namespace in namespaces:
        metadata = {"name": namespace.name, "labels": tenant.labels(RELEASES) | {MANIFEST: RELEASES}}
        await apply_owned(cluster, namespace.stub() | {"metadata": metadata}, tenant.owned_by_manifest(RELEASES))
        report(f"{namespace} created")
