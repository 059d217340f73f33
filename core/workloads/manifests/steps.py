"""The steps of a cluster's raw objects: undeclared ones are removed, then each component's objects are applied."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace

from core.engine.step import Change, Loss, Report, Step
from core.kube.client.api import Cluster, Object
from core.model.schema.manifest import KubernetesManifest
from core.support.errors import Refusal
from core.workloads.manifests.handover import Heirs
from core.workloads.manifests.inventory import components_with_inventory, read_inventory, write_inventory
from core.workloads.manifests.leftovers import Leftovers
from core.workloads.manifests.live import find_live, serves, wait_until_served
from core.workloads.manifests.losses import scaling_losses
from core.workloads.manifests.objects import (
    Name,
    Wanted,
    differs,
    object_change,
    promised_kinds,
    wanted_objects,
)
from core.workloads.pods.context import Site
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.writers import FormerWriters

_DEADLINE = 600.0

Live = Mapping[Name, Object]


def manifest_steps(site: Site, requires: frozenset[str]) -> list[Step]:
    """All steps for the raw objects of the site's cluster, in the document's order; `requires` make it usable."""
    heirs = Heirs(site)
    title = "remove raw objects that are no longer declared"
    steps = [_step(f"{site.name}/manifests/removed", "remove", title, Removal(site, heirs), requires)]
    for component in site.manifests:
        part, title = Manifests(site, component, heirs), f"raw objects of {component.name}"
        steps.append(_step(f"{component.name}/manifests", "apply", title, part, frozenset({steps[-1].id})))
    return steps


def _step(identity: str, phase: str, title: str, part: Manifests | Removal, requires: frozenset[str]) -> Step:
    name = identity.partition("/")[0]
    step = Step(identity, name, name, phase, title, part.probe, part.apply, requires, _DEADLINE)
    return replace(step, advice=part.advice, losses=part.losses)


class Manifests:
    """Probe and apply of one component's raw objects.

    Raises (both):
        Refusal: an object with one of these names belongs to others, the server does not know a kind, or it rejects an
            object; no object was changed then.
    """

    def __init__(self, site: Site, component: KubernetesManifest, heirs: Heirs) -> None:
        self._site = site
        self._heirs = heirs
        self._component = component.name
        self._is_ours = site.place.owned_by_manifest(component.name)
        self._wanted = wanted_objects(component, site.place)
        self._promised = frozenset(promised_kinds(site.manifests))

    async def probe(self) -> Sequence[Change]:
        if not self._site.exists():
            return [object_change(wanted, None, wanted.body) for wanted in self._wanted]
        cluster = await self._site.cluster()
        live, listed = await self._find_objects(cluster)
        changes = [
            await self._change(cluster, wanted, live)
            for wanted in self._wanted
            if differs(wanted, live.get(wanted.name))
        ]
        changes += [
            Change("update", f"{name}, which now belongs to {self._component}") for name in self._arriving(live)
        ]
        changes += await self._leftovers(live, listed).changes()
        if not changes and {name.key for name in listed} != {wanted.name.key for wanted in self._wanted}:
            changes.append(Change("update", f"inventory of {self._component}"))
        return changes

    async def advice(self) -> Sequence[str]:
        if not self._site.exists():
            return []
        return await self._leftovers(*await self._find_objects(await self._site.cluster())).advice()

    async def losses(self) -> Sequence[Loss]:
        if not self._site.exists():
            return []
        cluster = await self._site.cluster()
        live, listed = await self._find_objects(cluster)
        losses = await self._leftovers(live, listed).losses()
        for wanted in self._wanted:
            if wanted.name.built_in == "StatefulSet" and wanted.name in live and differs(wanted, live[wanted.name]):
                after = await cluster.apply(wanted.body, dry_run=True)
                losses += await scaling_losses(self._site, wanted.name, live[wanted.name], after)
        return losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, place = await self._site.cluster(), self._site.place
        live, listed = await self._find_objects(cluster)
        differing = [wanted for wanted in self._wanted if differs(wanted, live.get(wanted.name))]
        await self._dry_run(cluster, differing, live)
        mine = [wanted.name for wanted in self._wanted]
        known = {name.key for name in mine}
        # Before anything is created, so that the next run finds the objects of an interrupted one.
        possible = [*mine, *(name for name in listed if name.key not in known)]
        await write_inventory(cluster, place, self._component, possible)
        for name in self._arriving(live):
            await self._heirs.hand_over(cluster, name, live[name], self._heirs.manifest(self._component))
            report(f"{name} now belongs to {self._component}")
        for wanted in differing:
            await apply_owned(cluster, wanted.body, self._is_ours)
            report(f"{wanted.name} {'updated' if wanted.name in live else 'created'}")
            if wanted.name.kind == "CustomResourceDefinition":
                await wait_until_served(cluster, wanted)
        await self._leftovers(live, listed).settle(report)
        await write_inventory(cluster, place, self._component, mine)

    async def _find_objects(self, cluster: Cluster) -> tuple[Live, tuple[Name, ...]]:
        """The live objects among those declared or in the inventory, and the inventory."""
        listed = await read_inventory(cluster, self._site.place, self._component)
        live = await find_live(cluster, {wanted.name for wanted in self._wanted} | set(listed))
        await self._check_kinds(cluster)
        for name in self._arriving(live):
            if not self._heirs.is_free(name, live[name]):
                raise Refusal(
                    f"{name} already exists and was not created by Gondolier for {self._component}",
                    where=cluster.name,
                    fix="delete it, or remove it from the document",
                )
        return live, listed

    async def _check_kinds(self, cluster: Cluster) -> None:
        for wanted in self._wanted:
            if wanted.name.group_kind not in self._promised and not await serves(cluster, wanted.name):
                what = f"the API server does not know the kind {wanted.name.kind} in {wanted.name.api_version}"
                fix = "correct the apiVersion, or declare the custom resource definition"
                raise Refusal(what, where=cluster.name, fix=fix)

    def _arriving(self, live: Live) -> list[Name]:
        """The declared objects that exist, and do not belong to this component yet."""
        names = (wanted.name for wanted in self._wanted if wanted.name in live)
        return [name for name in names if not self._is_ours(labels_of(live[name]))]

    def _leftovers(self, live: Live, listed: Sequence[Name]) -> Leftovers:
        known = {wanted.name.key for wanted in self._wanted}
        obsolete = [name for name in listed if name.key not in known]
        own = {name: live[name] for name in obsolete if name in live and self._is_ours(labels_of(live[name]))}
        return Leftovers(self._site, self._heirs, own)

    async def _change(self, cluster: Cluster, wanted: Wanted, live: Live) -> Change:
        """A change with the result of a dry run on the server, like `kubectl diff`."""
        current = live.get(wanted.name)
        after = wanted.body if current is None else await cluster.apply(wanted.body, dry_run=True)
        return object_change(wanted, current, after)

    async def _dry_run(self, cluster: Cluster, differing: Sequence[Wanted], live: Live) -> None:
        """Let the server check objects before anything is changed, except those whose namespace or kind is new."""
        new = {wanted.name.name for wanted in differing if wanted.name.kind == "Namespace" and wanted.name not in live}
        ready = [
            wanted for wanted in differing if wanted.name.namespace not in new and await serves(cluster, wanted.name)
        ]
        await asyncio.gather(*(cluster.apply(wanted.body, dry_run=True) for wanted in ready))


class Removal:
    """Probe and apply of the removal of raw objects whose components are no longer declared.

    As the first step of all manifests and pods, it also stops the pods that must let go of a claim.
    """

    def __init__(self, site: Site, heirs: Heirs) -> None:
        self._writers = FormerWriters(site)
        self._site = site
        self._heirs = heirs
        self._declared = {component.name for component in site.manifests}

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
            await write_inventory(await self._site.cluster(), self._site.place, component, ())

    async def _undeclared(self) -> list[str]:
        if not self._site.exists():
            return []
        components = await components_with_inventory(await self._site.cluster(), self._site.place)
        return [component for component in components if component not in self._declared]

    async def _leftovers(self, components: Sequence[str]) -> Leftovers:
        """The live objects in the components' inventories that still belong to them."""
        cluster, place = await self._site.cluster(), self._site.place
        own: dict[Name, Object] = {}
        for component in components:
            live = await find_live(cluster, await read_inventory(cluster, place, component))
            own |= {name: thing for name, thing in live.items() if place.owned_by_manifest(component)(labels_of(thing))}
        return Leftovers(self._site, self._heirs, own)
