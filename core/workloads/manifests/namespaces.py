"""The namespace that a component names: created if it is missing, and checked against the component's bindings."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from core.engine.step import Report
from core.kube.client.api import Object
from core.kube.client.errors import Forbidden
from core.model.schema.manifest import KubernetesManifest
from core.workloads.manifests.handover import DeclaredOwner
from core.workloads.manifests.inventory import add_to_inventory
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned

_BINDINGS = ("RoleBinding", "ClusterRoleBinding")


def namespace_named(context: WorkloadContext, name: str) -> ObjectRef:
    """The reference to a namespace, in the form that a manifest would give it."""
    return ObjectRef("v1", "Namespace", context.tenant.namespace, name)


async def is_missing(context: WorkloadContext, namespace: ObjectRef) -> bool:
    """Whether a namespace has to be created; a user who may not look at it cannot create it either."""
    if namespace.name == context.tenant.namespace:
        return False
    try:
        return not (context.exists() and await find_live(await context.cluster(), [namespace]))
    except Forbidden:
        return False


async def create_namespace(
    context: WorkloadContext, namespace: ObjectRef, owner: DeclaredOwner, report: Report
) -> None:
    """Create a namespace after its entry in the owner's inventory."""
    cluster, tenant = await context.cluster(), context.tenant
    await add_to_inventory(cluster, tenant, owner.component, namespace)
    metadata = {"name": namespace.name, "labels": dict(owner.labels)}
    await apply_owned(cluster, namespace.stub() | {"metadata": metadata}, tenant.owned_by_manifest(owner.component))
    report(f"{namespace} created")


def binding_warnings(context: WorkloadContext, component: KubernetesManifest) -> Iterator[str]:
    """Warn about roles that are bound to the component's service accounts in the wrong namespace.

    Files that are published for `kubectl apply -n NAME` have that name only in the subjects of their bindings.
    """
    declared = {reference_to(manifest, context.tenant) for part in context.manifests for manifest in part.manifests}
    own = {reference_to(manifest, context.tenant): manifest for manifest in component.manifests}
    created_in = {name.name: name.namespace for name in own if name.built_in == "ServiceAccount"}
    misplaced: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    for account in (account for name in own if name.built_in in _BINDINGS for account in _accounts(own[name])):
        if account.name in created_in and account not in declared:
            misplaced[account.namespace, created_in[account.name]].add(account.name)
    for (bound, actual), names in misplaced.items():
        yield (
            f"{component.name} creates the service accounts {', '.join(sorted(names))} in namespace {actual}, but "
            f"binds roles to them in {bound}: if its files are meant for that namespace, give it `namespace: {bound}`"
        )


def _accounts(binding: Object) -> Iterator[ObjectRef]:
    """The service accounts that a binding names with a namespace; no server has checked it yet."""
    subjects = binding.get("subjects")
    for subject in subjects if isinstance(subjects, list) else ():
        match subject:
            case {"kind": "ServiceAccount", "name": str(name), "namespace": str(namespace)} if namespace:
                yield ObjectRef("v1", "ServiceAccount", namespace, name)
