"""The steps of an environment on an existing cluster: its namespace, and the removal of all that it has there."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report, Step, component_step
from core.environment.access.existing_cluster import ExistingCluster
from core.environment.applications.workload_contexts import existing_workload_context
from core.environment.context import EnvironmentContext
from core.environment.plan.pull_secret import pull_secret_step
from core.environment.steps.releases import raw_object_steps
from core.kube.client.api import Object
from core.model.phases import Phase
from core.workloads.gitops import applier_of
from core.workloads.manifests.foreign_objects import reasons_to_keep
from core.workloads.manifests.live import find_live, remove
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claims import ClaimRemoval
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.steps import pod_steps
from core.workloads.tenant import SOLE_TENANT


def removal_steps(context: EnvironmentContext, existing: ExistingCluster) -> list[Step]:
    """The removal of everything that the environment has in the cluster, and of nothing else."""
    workloads = existing_workload_context(context, existing)
    nothing = workloads.declaration.model_copy(update={"components": ()})
    workloads = replace(workloads, sources=replace(workloads.sources, declaration=nothing))
    claims = ClaimRemoval(workloads)
    claims_step = component_step(context.name, Phase.REMOVE_CLAIMS, "remove volume claims", claims.probe, claims.apply)
    return [
        *pod_steps(workloads),
        *raw_object_steps(context, workloads),
        replace(claims_step, losses=claims.losses),
        replace(pull_secret_step(context.name, existing, ()), phase=Phase.REMOVE_PULL_SECRET),
        _namespace_removal(context, existing),
    ]


def namespace_steps(context: EnvironmentContext) -> list[Step]:
    """The steps for the namespace and its pull secret; none unless the environment is in an existing cluster."""
    if (existing := context.existing) is None:
        return []
    return [
        _namespace_step(context, existing),
        pull_secret_step(context.name, existing, existing.provider.registry_logins),
    ]


def _namespace_step(context: EnvironmentContext, existing: ExistingCluster) -> Step:
    """Create the namespace, and record the cluster's identity in the home."""
    name, provider = context.name, existing.provider

    async def probe() -> Sequence[Change]:
        opened = await existing.opened()
        changes: list[Change] = []
        if not opened.has_namespace:
            changes.append(Change("create", f"namespace {existing.namespace}"))
        if not existing.is_recorded(opened.identity):
            where = f"namespace {existing.namespace} of context {provider.context} ({opened.identity.server})"
            changes.append(Change("create", f"environment {name}", after=where))
        return changes

    async def apply(_: Sequence[Change], report: Report) -> None:
        opened = await existing.opened()
        if not opened.has_namespace:
            labels = existing.tenant.labels(name)
            body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": existing.namespace, "labels": labels}}
            await apply_owned(opened.api, body, existing.tenant.owns)
            report(f"namespace {existing.namespace} created")
        existing.record(opened.identity)
        await existing.close()

    return component_step(name, Phase.NAMESPACE, f"namespace {existing.namespace}", probe, apply)


def _namespace_removal(context: EnvironmentContext, existing: ExistingCluster) -> Step:
    """Remove the namespace if the environment created it, and others have nothing in it."""
    name, tenant = context.name, existing.tenant
    namespace = ObjectRef("v1", "Namespace", SOLE_TENANT.namespace, tenant.namespace)

    def is_owned(reference: ObjectRef, live: Object) -> bool:
        return tenant.owns(labels_of(live)) and not applier_of(reference, live)

    async def removable() -> list[ObjectRef]:
        cluster = await existing.api()
        live = await find_live(cluster, [namespace] if existing.provider.create_namespace else [])
        owned = {name: manifest for name, manifest in live.items() if is_owned(name, manifest)}
        return list(owned.keys() - await reasons_to_keep(cluster, owned, is_owned))

    async def probe() -> Sequence[Change]:
        return [Change("delete", f"namespace {removable_name.name}") for removable_name in await removable()]

    async def apply(_: Sequence[Change], report: Report) -> None:
        await remove(await existing.api(), is_owned, await removable(), report)

    title = f"remove namespace {tenant.namespace}"
    return component_step(name, Phase.REMOVE_NAMESPACE, title, probe, apply)
