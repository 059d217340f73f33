"""Removes the raw objects of components that are no longer declared, together with undeclared Helm releases."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Sequence

from core.engine.step import Change, Loss, Report
from core.kube.client.api import Object
from core.workloads.manifests.handover import DeclaredOwners
from core.workloads.manifests.inventory import components_with_inventory, read_inventory, write_inventory
from core.workloads.manifests.leftovers import Leftovers
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claim_writers import PreviousWriters
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.tenant import RELEASES


class Departures:
    """The releases that leave a cluster, and the namespaces that only they needed; none in this base class."""

    namespaces: Sequence[ObjectRef] = ()

    def is_deleted(self, name: ObjectRef, live: Object) -> bool:
        return False

    def changes(self) -> list[Change]:
        return []

    def advice(self) -> list[str]:
        return []

    async def losses(self) -> list[Loss]:
        return []

    async def uninstall(self, report: Report) -> None:
        """Remove the releases."""

    async def forget(self) -> None:
        """Remove releases and namespaces from the inventory."""


FindDepartures = Callable[[WorkloadContext], Awaitable[Departures]]


class ManifestRemoval:
    """Probe and apply of the removal; releases go after the raw objects that use them, and before those that they use.

    As the first step of all manifests and pods, it also stops the pods that must release a claim.
    """

    def __init__(
        self, context: WorkloadContext, declared_owners: DeclaredOwners, find_departures: FindDepartures | None = None
    ) -> None:
        self._writers = PreviousWriters(context)
        self._context = context
        self._declared_owners = declared_owners
        self._find_departures = find_departures
        self._declared = {RELEASES, *(component.name for component in context.manifests)}

    async def probe(self) -> Sequence[Change]:
        if not self._context.exists():
            return []
        components, departures, leftovers = await self._undeclared()
        changes = [*departures.changes(), *await leftovers.changes(with_others=bool(departures.changes()))]
        remaining = await self._remaining(components, await leftovers.in_use())
        changes += [
            Change("delete", f"inventory of {component}") for component in components if not remaining[component]
        ]
        return [*await self._writers.probe(), *changes]

    async def advice(self) -> Sequence[str]:
        _, departures, leftovers = await self._undeclared()
        return [*departures.advice(), *await leftovers.advice()]

    async def losses(self) -> Sequence[Loss]:
        _, departures, leftovers = await self._undeclared()
        return list({loss.name: loss for loss in (*await leftovers.losses(), *await departures.losses())}.values())

    async def apply(self, changes: Sequence[Change], report: Report) -> None:
        await self._writers.apply(changes, report)
        components, departures, leftovers = await self._undeclared()
        await leftovers.prune_users(report)
        await departures.uninstall(report)
        in_use = await leftovers.prune_rest(report)
        await departures.forget()
        for component, names in (await self._remaining(components, in_use)).items():
            await write_inventory(await self._context.cluster(), self._context.tenant, component, names)

    async def _remaining(self, components: Sequence[str], in_use: Collection[ObjectRef]) -> dict[str, list[ObjectRef]]:
        """For each component, the objects still in use, which its inventory must keep for a later deployment."""
        cluster, tenant = await self._context.cluster(), self._context.tenant
        return {
            component: [name for name in await read_inventory(cluster, tenant, component) if name in in_use]
            for component in components
        }

    async def _undeclared(self) -> tuple[list[str], Departures, Leftovers]:
        """The undeclared manifests and releases, and the live objects in inventories that still belong to them."""
        cluster, tenant = await self._context.cluster(), self._context.tenant
        listed = await components_with_inventory(cluster, tenant)
        components = [component for component in listed if component not in self._declared]
        find = self._find_departures if RELEASES in listed else None
        departures = await find(self._context) if find else Departures()
        owned = await self._owned(RELEASES, departures.namespaces)
        for component in components:
            owned |= await self._owned(component, await read_inventory(cluster, tenant, component))
        return components, departures, Leftovers(self._context, self._declared_owners, owned, departures.is_deleted)

    async def _owned(self, component: str, names: Sequence[ObjectRef]) -> dict[ObjectRef, Object]:
        live = await find_live(await self._context.cluster(), names)
        is_owned = self._context.tenant.owned_by_manifest(component)
        return {name: live_object for name, live_object in live.items() if is_owned(labels_of(live_object))}
