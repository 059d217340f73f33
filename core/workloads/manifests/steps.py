"""The steps of a cluster's raw objects: undeclared ones are removed, then each component's objects are applied."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace

from core.engine.step import Change, Loss, Report, Step
from core.kube.client.api import Cluster, Object
from core.model.schema.manifest import KubernetesManifest
from core.support.errors import Refusal
from core.workloads.manifests.handover import DeclaredOwners
from core.workloads.manifests.inventory import components_with_inventory, read_inventory, write_inventory
from core.workloads.manifests.leftovers import Leftovers
from core.workloads.manifests.live import find_live, is_served, wait_until_served
from core.workloads.manifests.losses import scaling_losses
from core.workloads.manifests.objects import (
    DesiredObject,
    declared_custom_kinds,
    desired_objects,
    differs,
    object_change,
)
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claim_writers import PreviousWriters
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, labels_of

_DEADLINE = 600.0

Live = Mapping[ObjectRef, Object]


def manifest_steps(context: WorkloadContext, requires: frozenset[str]) -> list[Step]:
    """All steps for the raw objects of the site's cluster, in the document's order; `requires` make it usable."""
    declared_owners = DeclaredOwners(context)
    title = "remove raw objects that are no longer declared"
    steps = [
        _step(f"{context.name}/manifests/removed", "remove", title, ManifestRemoval(context, declared_owners), requires)
    ]
    for component in context.manifests:
        part, title = Manifests(context, component, declared_owners), f"raw objects of {component.name}"
        steps.append(_step(f"{component.name}/manifests", "apply", title, part, frozenset({steps[-1].id})))
    return steps


def _step(identity: str, phase: str, title: str, part: Manifests | ManifestRemoval, requires: frozenset[str]) -> Step:
    name = identity.partition("/")[0]
    step = Step(identity, name, name, phase, title, part.probe, part.apply, requires, _DEADLINE)
    return replace(step, advice=part.advice, losses=part.losses)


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
        self._promised = frozenset(declared_custom_kinds(context.manifests))

    async def probe(self) -> Sequence[Change]:
        if not self._context.exists():
            return [object_change(desired, None, desired.body) for desired in self._desired]
        cluster = await self._context.cluster()
        live, listed = await self._find_objects(cluster)
        changes = [
            await self._change(cluster, desired, live)
            for desired in self._desired
            if differs(desired, live.get(desired.name))
        ]
        changes += [
            Change("update", f"{name}, which now belongs to {self._component}") for name in self._arriving(live)
        ]
        changes += await self._leftovers(live, listed).changes()
        if not changes and {name.key for name in listed} != {desired.name.key for desired in self._desired}:
            changes.append(Change("update", f"inventory of {self._component}"))
        return changes

    async def advice(self) -> Sequence[str]:
        if not self._context.exists():
            return []
        return await self._leftovers(*await self._find_objects(await self._context.cluster())).advice()

    async def losses(self) -> Sequence[Loss]:
        if not self._context.exists():
            return []
        cluster = await self._context.cluster()
        live, listed = await self._find_objects(cluster)
        losses = await self._leftovers(live, listed).losses()
        for desired in self._desired:
            if desired.name.built_in == "StatefulSet" and desired.name in live and differs(desired, live[desired.name]):
                after = await cluster.apply(desired.body, dry_run=True)
                losses += await scaling_losses(self._context, desired.name, live[desired.name], after)
        return losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, tenant = await self._context.cluster(), self._context.tenant
        live, listed = await self._find_objects(cluster)
        differing = [desired for desired in self._desired if differs(desired, live.get(desired.name))]
        await self._dry_run(cluster, differing, live)
        mine = [desired.name for desired in self._desired]
        known = {name.key for name in mine}
        # Before anything is created, so that the next run finds the objects of an interrupted one.
        possible = [*mine, *(name for name in listed if name.key not in known)]
        await write_inventory(cluster, tenant, self._component, possible)
        for name in self._arriving(live):
            await self._declared_owners.hand_over(
                cluster, name, live[name], self._declared_owners.manifest(self._component)
            )
            report(f"{name} now belongs to {self._component}")
        for desired in differing:
            await apply_owned(cluster, desired.body, self._is_ours)
            report(f"{desired.name} {'updated' if desired.name in live else 'created'}")
            if desired.name.kind == "CustomResourceDefinition":
                await wait_until_served(cluster, desired)
        await self._leftovers(live, listed).settle(report)
        await write_inventory(cluster, tenant, self._component, mine)

    async def _find_objects(self, cluster: Cluster) -> tuple[Live, tuple[ObjectRef, ...]]:
        """The live objects among those declared or in the inventory, and the inventory."""
        listed = await read_inventory(cluster, self._context.tenant, self._component)
        live = await find_live(cluster, {desired.name for desired in self._desired} | set(listed))
        await self._check_kinds(cluster)
        for name in self._arriving(live):
            if not self._declared_owners.is_free(name, live[name]):
                raise Refusal(
                    f"{name} already exists and was not created by Gondolier for {self._component}",
                    where=cluster.name,
                    fix="delete it, or remove it from the document",
                )
        return live, listed

    async def _check_kinds(self, cluster: Cluster) -> None:
        for desired in self._desired:
            if desired.name.group_kind not in self._promised and not await is_served(cluster, desired.name):
                what = f"the API server does not know the kind {desired.name.kind} in {desired.name.api_version}"
                fix = "correct the apiVersion, or declare the custom resource definition"
                raise Refusal(what, where=cluster.name, fix=fix)

    def _arriving(self, live: Live) -> list[ObjectRef]:
        """The declared objects that exist, and do not belong to this component yet."""
        names = (desired.name for desired in self._desired if desired.name in live)
        return [name for name in names if not self._is_ours(labels_of(live[name]))]

    def _leftovers(self, live: Live, listed: Sequence[ObjectRef]) -> Leftovers:
        known = {desired.name.key for desired in self._desired}
        obsolete = [name for name in listed if name.key not in known]
        own = {name: live[name] for name in obsolete if name in live and self._is_ours(labels_of(live[name]))}
        return Leftovers(self._context, self._declared_owners, own)

    async def _change(self, cluster: Cluster, desired: DesiredObject, live: Live) -> Change:
        """A change with the result of a dry run on the server, like `kubectl diff`."""
        current = live.get(desired.name)
        after = desired.body if current is None else await cluster.apply(desired.body, dry_run=True)
        return object_change(desired, current, after)

    async def _dry_run(self, cluster: Cluster, differing: Sequence[DesiredObject], live: Live) -> None:
        """Let the server check objects before anything is changed, except those whose namespace or kind is new."""
        new = {
            desired.name.name for desired in differing if desired.name.kind == "Namespace" and desired.name not in live
        }
        ready = [
            desired
            for desired in differing
            if desired.name.namespace not in new and await is_served(cluster, desired.name)
        ]
        await asyncio.gather(*(cluster.apply(desired.body, dry_run=True) for desired in ready))


class ManifestRemoval:
    """Probe and apply of the removal of raw objects whose components are no longer declared.

    As the first step of all manifests and pods, it also stops the pods that must let go of a claim.
    """

    def __init__(self, context: WorkloadContext, declared_owners: DeclaredOwners) -> None:
        self._writers = PreviousWriters(context)
        self._context = context
        self._declared_owners = declared_owners
        self._declared = {component.name for component in context.manifests}

    async def probe(self) -> Sequence[Change]:
        components = await self._undeclared()
        changes = await (await self._leftovers(components)).changes() if components else []
        changes += [Change("delete", f"inventory of {component}") for component in components]
        return [*await self._writers.probe(), *changes]

    async def advice(self) -> Sequence[str]:
        return await (await self._leftovers(await self._undeclared())).advice()

    async def losses(self) -> Sequence[Loss]:
        return await (await self._leftovers(await self._undeclared())).losses()

    async def apply(self, changes: Sequence[Change], report: Report) -> None:
        await self._writers.apply(changes, report)
        components = await self._undeclared()
        await (await self._leftovers(components)).settle(report)
        for component in components:
            await write_inventory(await self._context.cluster(), self._context.tenant, component, ())

    async def _undeclared(self) -> list[str]:
        if not self._context.exists():
            return []
        components = await components_with_inventory(await self._context.cluster(), self._context.tenant)
        return [component for component in components if component not in self._declared]

    async def _leftovers(self, components: Sequence[str]) -> Leftovers:
        """The live objects in the components' inventories that still belong to them."""
        cluster, tenant = await self._context.cluster(), self._context.tenant
        own: dict[ObjectRef, Object] = {}
        for component in components:
            live = await find_live(cluster, await read_inventory(cluster, tenant, component))
            own |= {
                name: thing for name, thing in live.items() if tenant.owned_by_manifest(component)(labels_of(thing))
            }
        return Leftovers(self._context, self._declared_owners, own)
