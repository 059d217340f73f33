"""The steps of a cluster's raw objects: undeclared ones are removed, then each component's objects are applied."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile

from core.cluster.openings import opened_by
from core.engine.step import Change, Loss, Report, Step, component_step
from core.kube.client.api import Cluster, Object
from core.model.phases import Phase
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.release import HelmRelease
from core.support.errors import Refusal, Transient
from core.workloads.gitops import rivalries
from core.workloads.manifests.commands import Live, taken_names_error
from core.workloads.manifests.handover import ChartObjects, DeclaredOwners
from core.workloads.manifests.inventory import read_inventory, write_inventory
from core.workloads.manifests.leftovers import Leftovers
from core.workloads.manifests.live import find_live, is_served, wait_until_served
from core.workloads.manifests.losses import scaling_losses
from core.workloads.manifests.namespaces import binding_warnings, create_namespace, is_missing, namespace_named
from core.workloads.manifests.objects import (
    DesiredObject,
    declared_custom_kinds,
    desired_objects,
    differs,
    object_change,
    with_declared_node_ports,
)
from core.workloads.manifests.readiness import ManifestReadiness, workloads_of
from core.workloads.manifests.removal import FindDepartures, ManifestRemoval
from core.workloads.object_reference import ObjectRef, reference_to
from core.workloads.pods.admission import Webhook, awaiting_webhooks, silent_webhook
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ingress.guards import ingress_warnings, refuse_open_ingresses
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.readiness import deadline_for

_DEADLINE = 600.0


def manifest_steps(
    context: WorkloadContext, find_departures: FindDepartures | None = None, chart_objects: ChartObjects | None = None
) -> list[Step]:
    """The step that removes the cluster's undeclared objects, and one for each manifest in the document's order."""
    declared_owners = DeclaredOwners(context, chart_objects)
    title = "remove raw objects and releases that are no longer declared"
    steps = [
        _step(context.name, Phase.REMOVE_OBJECTS, title, ManifestRemoval(context, declared_owners, find_departures))
    ]
    for component in context.manifests:
        reconciler = Manifests(context, component, declared_owners)
        steps.append(_step(component.name, Phase.MANIFESTS, f"raw objects of {component.name}", reconciler))
    rollouts = (step for component in context.manifests if (step := _rollout_step(context, component)))
    return [*(awaiting_webhooks(context, step) for step in steps), *rollouts]


def _rollout_step(context: WorkloadContext, component: KubernetesManifest) -> Step | None:
    names = workloads_of(reference_to(manifest, context.tenant) for manifest in component.manifests)

    async def workloads() -> Sequence[ObjectRef]:
        return names

    name, readiness = component.name, ManifestReadiness(context, component.name, component.timeout, workloads)
    step = component_step(name, Phase.MANIFESTS_READY, f"{name} is ready", readiness.probe, readiness.apply)
    return replace(step, deadline=deadline_for(component.timeout)) if component.wait and names else None


def _step(name: str, phase: Phase, title: str, reconciler: Manifests | ManifestRemoval) -> Step:
    step = component_step(name, phase, title, reconciler.probe, reconciler.apply, deadline=_DEADLINE)
    return replace(step, advice=reconciler.advice, losses=reconciler.losses)


class Manifests:
    """Probe and apply of one component's raw objects.

    Raises (both):
        Refusal: an object with one of these names belongs to others, the server does not know a kind, or it rejects an
            object; no object was changed then.
    """

    def __init__(
        self, context: WorkloadContext, component: KubernetesManifest, declared_owners: DeclaredOwners
    ) -> None:
        self._context = context
        self._declared_owners = declared_owners
        self._component = component.name
        self._is_ours = context.tenant.owned_by_manifest(component.name)
        self._desired = desired_objects(component, context.tenant)
        self._declaration = component
        self._namespace = _unlisted_namespace(context, component)
        self._earlier = _earlier(context, component)
        self._custom_kinds = frozenset(declared_custom_kinds(context.manifests))

    async def probe(self) -> Sequence[Change]:
        changes = [Change("create", str(name)) for name in await self._missing_namespace() if self._is_first_in(name)]
        if not self._context.exists():
            await refuse_open_ingresses(self._context, (desired.body for desired in self._desired))
            return [*changes, *(self._object_change(desired, None, desired.body) for desired in self._desired)]
        cluster = await self._context.cluster()
        live, inventory = await self._find_objects(cluster)
        await refuse_open_ingresses(self._context, (desired.body for desired in self._differing(live)))
        changes += [await self._change(cluster, desired, live) for desired in self._differing(live)]
        changes += [
            Change("update", f"{name}, which now belongs to {self._component}") for name in self._to_adopt(live)
        ]
        leftovers = self._leftovers(live, inventory)
        return [*changes, *await leftovers.changes(with_others=bool(changes))] or await self._inventory_changes(
            live, inventory
        )

    async def _inventory_changes(self, live: Live, inventory: Sequence[ObjectRef]) -> list[Change]:
        tracked = (*self._declared(live), *await self._leftovers(live, inventory).in_use())
        is_current = {name.key for name in inventory} == {name.key for name in tracked}
        return [] if is_current else [Change("update", f"inventory of {self._component}")]

    async def advice(self) -> Sequence[str]:
        advice = list(binding_warnings(self._context, self._declaration))
        advice += await ingress_warnings(self._context, (desired.body for desired in self._desired))
        if not self._context.exists():
            return advice
        cluster = await self._context.cluster()
        advice += [f"{text} yet: a release before it must define it" for text in await self._unknown_kinds(cluster)]
        live, inventory = await self._find_objects(cluster)
        advice += rivalries({desired.name: live[desired.name] for desired in self._desired if desired.name in live})
        return [*advice, *await self._leftovers(live, inventory).advice()]

    async def losses(self) -> Sequence[Loss]:
        if not self._context.exists():
            return []
        cluster = await self._context.cluster()
        live, inventory = await self._find_objects(cluster)
        losses = await self._leftovers(live, inventory).losses()
        for desired in self._desired:
            if desired.name.built_in == "StatefulSet" and desired.name in live and differs(desired, live[desired.name]):
                after = await cluster.apply(desired.body, dry_run=True)
                losses += await scaling_losses(self._context, desired.name, live[desired.name], after)
        return losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, tenant = await self._context.cluster(), self._context.tenant
        live, inventory = await self._find_objects(cluster)
        await self._check_kinds(cluster)
        await self._dry_run(cluster, live)
        if missing := await self._missing_namespace():
            await create_namespace(
                self._context, missing[0], self._declared_owners.of_namespace(missing[0].name), report
            )
            live, inventory = await self._find_objects(cluster)
        declared = {name.key: name for name in self._declared(live)}
        # Before anything is created, so that the next run finds the objects of an interrupted one.
        tracked = [*declared.values(), *(name for name in inventory if name.key not in declared)]
        await write_inventory(cluster, tenant, self._component, tracked)
        await self._apply_objects(cluster, live, report)
        in_use = await self._leftovers(live, inventory).prune(report)
        await write_inventory(cluster, tenant, self._component, (*declared.values(), *in_use))
        for warning in binding_warnings(self._context, self._declaration):
            report(warning, "warning")

    async def _apply_objects(self, cluster: Cluster, live: Live, report: Report) -> None:
        for name in self._to_adopt(live):
            await self._declared_owners.hand_over(
                cluster, name, live[name], self._declared_owners.manifest(self._component)
            )
            report(f"{name} now belongs to {self._component}")
        # What a webhook needs to become ready may be among the later objects.
        unadmitted: dict[tuple[str, str], Transient] = {}
        for desired in (each for each in self._differing(live) if each.name.group_kind not in unadmitted):
            try:
                await self._apply_object(cluster, desired, live, report)
            except Transient as failure:
                if desired.name.kind in ("Namespace", "CustomResourceDefinition") or not silent_webhook(failure):
                    raise
                unadmitted[desired.name.group_kind] = failure
        if unadmitted:
            raise next(iter(unadmitted.values()))

    async def _apply_object(self, cluster: Cluster, desired: DesiredObject, live: Live, report: Report) -> None:
        await apply_owned(cluster, desired.body, self._is_ours)
        report(f"{desired.name} {'updated' if desired.name in live else 'created'}")
        if desired.name.kind == "CustomResourceDefinition":
            await wait_until_served(cluster, desired)

    def _differing(self, live: Live) -> list[DesiredObject]:
        return [desired for desired in self._desired if differs(desired, live.get(desired.name))]

    def _declared(self, live: Live) -> list[ObjectRef]:
        """The component's objects, after its namespace if that was created for it."""
        namespace = [
            name
            for name in self._namespace
            if name in live and self._is_ours(labels_of(live[name]))
            if self._declared_owners.of_namespace(name.name).component == self._component
        ]
        return [*namespace, *(desired.name for desired in self._desired)]

    async def _missing_namespace(self) -> list[ObjectRef]:
        return [name for name in self._namespace if await is_missing(self._context, name)]

    def _is_first_in(self, namespace: ObjectRef) -> bool:
        """Whether no earlier component creates this namespace."""
        return not any(
            other.namespace == namespace.name
            or (isinstance(other, KubernetesManifest) and _has_namespace_object(other, namespace.name))
            for other in self._earlier
        )

    async def _find_objects(self, cluster: Cluster) -> tuple[Live, tuple[ObjectRef, ...]]:
        """The live objects among those declared or in the inventory, and the inventory."""
        if repeated := await self._declared_owners.repeated(cluster):
            what = f"{repeated} is declared twice: with its namespace and without one, or its kind has no namespaces"
            raise Refusal(what, where=cluster.name, fix="declare it only once")
        inventory = await read_inventory(cluster, self._context.tenant, self._component)
        live = await find_live(cluster, {desired.name for desired in self._desired} | set(inventory))
        # A release before the component may define kinds that a plan does not know yet.
        if not any(isinstance(other, HelmRelease) for other in self._earlier):
            await self._check_kinds(cluster)
        if taken := {
            name: live[name] for name in self._to_adopt(live) if not self._declared_owners.can_adopt(name, live[name])
        }:
            raise taken_names_error(self._context, taken, self._declared_owners.manifest(self._component), cluster.name)
        return live, inventory

    async def _check_kinds(self, cluster: Cluster) -> None:
        if unknown := await self._unknown_kinds(cluster):
            fix = "correct the apiVersion, or declare the custom resource definition"
            raise Refusal(unknown[0], where=cluster.name, fix=fix)

    async def _unknown_kinds(self, cluster: Cluster) -> list[str]:
        """A sentence for each kind that neither the server nor a declared definition has."""
        names = {(desired.name.kind, desired.name.api_version): desired.name for desired in self._desired}
        return [
            f"the API server does not know the kind {name.kind} in {name.api_version}"
            for name in names.values()
            if name.group_kind not in self._custom_kinds and not await is_served(cluster, name)
        ]

    def _to_adopt(self, live: Live) -> list[ObjectRef]:
        """The declared objects that exist, and do not belong to this component yet."""
        names = (desired.name for desired in self._desired if desired.name in live)
        return [name for name in names if not self._is_ours(labels_of(live[name]))]

    def _leftovers(self, live: Live, inventory: Sequence[ObjectRef]) -> Leftovers:
        declared_keys = {name.key for name in self._declared(live)}
        obsolete = [name for name in inventory if name.key not in declared_keys]
        owned = {name: live[name] for name in obsolete if name in live and self._is_ours(labels_of(live[name]))}
        return Leftovers(self._context, self._declared_owners, owned)

    async def _change(self, cluster: Cluster, desired: DesiredObject, live: Live) -> Change:
        """A change with the result of a dry run on the server, like `kubectl diff`."""
        current = live.get(desired.name)
        after = desired.body if current is None else await _try_out(cluster, desired)
        if isinstance(after, Webhook):
            unchecked = f"the difference is unknown while {after} does not answer"
            return replace(self._object_change(desired, current, desired.body), before="", after=unchecked)
        return self._object_change(desired, current, after)

    def _object_change(self, desired: DesiredObject, live: Object | None, after: Object) -> Change:
        name, result = desired.name, with_declared_node_ports(desired, after)
        opens = opened_by(self._context.audience, str(name), name.namespace, live, result)
        closes = opened_by(self._context.audience, str(name), name.namespace, after, live) if live else ()
        return replace(object_change(desired, live, after), opens=opens, closes=closes)

    async def _dry_run(self, cluster: Cluster, live: Live) -> None:
        """Let the server check objects before anything is changed, except those whose namespace or kind is new."""
        differing = self._differing(live)
        new_namespaces = {name.name for name in await self._missing_namespace()} | {
            desired.name.name for desired in differing if desired.name.kind == "Namespace" and desired.name not in live
        }
        checkable = [
            desired
            for desired in differing
            if desired.name.namespace not in new_namespaces and await is_served(cluster, desired.name)
        ]
        await asyncio.gather(*(_try_out(cluster, desired) for desired in checkable))


async def _try_out(cluster: Cluster, desired: DesiredObject) -> Object | Webhook:
    """The result of a dry run, or the webhook that is not there to judge it: the same run may be what starts that."""
    try:
        return await cluster.apply(desired.body, dry_run=True)
    except Transient as failure:
        if (webhook := silent_webhook(failure)) is None:
            raise
        return webhook


def _earlier(context: WorkloadContext, component: KubernetesManifest) -> list[KubernetesManifest | HelmRelease]:
    """The manifests and releases that are deployed before a component."""
    earlier = takewhile(lambda other: other.name != component.name, context.declaration.components)
    return [
        other
        for other in earlier
        if isinstance(other, KubernetesManifest | HelmRelease) and other.cluster == component.cluster
    ]


def _unlisted_namespace(context: WorkloadContext, component: KubernetesManifest) -> list[ObjectRef]:
    """The component's namespace, unless it is that of the pods or one of the component's objects."""
    name = component.namespace or context.tenant.namespace
    is_provided = name == context.tenant.namespace or _has_namespace_object(component, name)
    return [] if is_provided else [namespace_named(context, name)]


def _has_namespace_object(component: KubernetesManifest, name: str) -> bool:
    return ("Namespace", name) in ((other.built_in, other.name) for other in map(reference_to, component.manifests))
