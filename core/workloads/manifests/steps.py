"""The steps of a cluster's raw objects: undeclared ones are removed, then each component's objects are applied."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from core.engine.step import Change, Report, Step
from core.kube.access import Cluster, Object
from core.model.manifest import KubernetesManifest
from core.support.errors import Refusal
from core.workloads.manifests.foreign_objects import split_removable
from core.workloads.manifests.inventory import components_with_inventory, read_inventory, write_inventory
from core.workloads.manifests.live import find_live, remove, serves, wait_until_served
from core.workloads.manifests.objects import (
    Name,
    Wanted,
    differs,
    object_change,
    promised_kinds,
    wanted_objects,
)
from core.workloads.ownership import apply_owned, labels_of
from core.workloads.place import Place
from core.workloads.site import Site

_DEADLINE = 600.0

Live = Mapping[Name, Object]


def manifest_steps(site: Site, requires: frozenset[str]) -> list[Step]:
    """All steps for the raw objects of the site's cluster, in the document's order; `requires` make it usable."""
    removal = Removal(site)
    title = "remove raw objects that are no longer declared"
    identity = f"{site.name}/manifests/removed"
    steps = [Step(identity, site.name, site.name, "remove", title, removal.probe, removal.apply, requires, _DEADLINE)]
    for component in site.manifests:
        part = Manifests(site, component)
        name, before = component.name, frozenset({steps[-1].id})
        title = f"raw objects of {name}"
        steps.append(Step(f"{name}/manifests", name, name, "apply", title, part.probe, part.apply, before, _DEADLINE))
    return steps


class Manifests:
    """Probe and apply of one component's raw objects.

    Raises (both):
        Refusal: an object with one of these names belongs to others, the server does not know a kind, or it rejects an
            object; no object was changed then.
    """

    def __init__(self, site: Site, component: KubernetesManifest) -> None:
        self._site = site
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
        removable, _ = await split_removable(cluster, self._site.place, self._leftovers(live, listed))
        changes += [Change("delete", str(name)) for name in removable]
        if not changes and {name.key for name in listed} != {wanted.name.key for wanted in self._wanted}:
            changes.append(Change("update", f"inventory of {self._component}"))
        return changes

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
        for wanted in differing:
            await apply_owned(cluster, wanted.body, self._is_ours)
            report(f"{wanted.name} {'updated' if wanted.name in live else 'created'}")
            if wanted.name.kind == "CustomResourceDefinition":
                await wait_until_served(cluster, wanted)
        await _remove(cluster, place, self._component, self._leftovers(live, listed), report)
        await write_inventory(cluster, place, self._component, mine)

    async def _find_objects(self, cluster: Cluster) -> tuple[Live, tuple[Name, ...]]:
        """The live objects among those declared or in the inventory, and the inventory."""
        listed = await read_inventory(cluster, self._site.place, self._component)
        live = await find_live(cluster, {wanted.name for wanted in self._wanted} | set(listed))
        await self._check_kinds(cluster)
        for wanted in self._wanted:
            if wanted.name in live and not self._is_ours(labels_of(live[wanted.name])):
                raise Refusal(
                    f"{wanted.name} already exists and was not created by Gondolier for {self._component}",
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

    def _leftovers(self, live: Live, listed: Sequence[Name]) -> list[Name]:
        known = {wanted.name.key for wanted in self._wanted}
        obsolete = [name for name in listed if name.key not in known]
        return [name for name in obsolete if name in live and self._is_ours(labels_of(live[name]))]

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
    """Probe and apply of the removal of raw objects whose components are no longer declared."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._declared = {component.name for component in site.manifests}

    async def probe(self) -> Sequence[Change]:
        if not self._site.exists():
            return []
        cluster, place = await self._site.cluster(), self._site.place
        changes: list[Change] = []
        for component in await self._undeclared(cluster):
            removable, _ = await split_removable(cluster, place, await _own_objects(cluster, place, component))
            changes += [Change("delete", str(name)) for name in [*removable, _inventory(component)]]
        return changes

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, place = await self._site.cluster(), self._site.place
        for component in await self._undeclared(cluster):
            await _remove(cluster, place, component, await _own_objects(cluster, place, component), report)
            await write_inventory(cluster, place, component, ())

    async def _undeclared(self, cluster: Cluster) -> list[str]:
        found = await components_with_inventory(cluster, self._site.place)
        return [component for component in found if component not in self._declared]


async def _own_objects(cluster: Cluster, place: Place, component: str) -> list[Name]:
    """The live objects in a component's inventory that still belong to it."""
    is_ours = place.owned_by_manifest(component)
    listed = await read_inventory(cluster, place, component)
    live = await find_live(cluster, listed)
    return [name for name in listed if name in live and is_ours(labels_of(live[name]))]


async def _remove(cluster: Cluster, place: Place, component: str, names: Sequence[Name], report: Report) -> None:
    removable, kept = await split_removable(cluster, place, names)
    for name, objects in kept.items():
        report(f"{name} is kept, because it has objects not created by Gondolier: {', '.join(objects)}", "warning")
    await remove(cluster, place.owned_by_manifest(component), removable, report)


def _inventory(component: str) -> str:
    return f"inventory of {component}"
