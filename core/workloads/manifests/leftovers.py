"""The raw objects that their component no longer declares: they go to another component, stay, or are deleted."""

from __future__ import annotations

from collections.abc import Mapping

from core.engine.step import Change, Loss, Report
from core.kube.client.api import Object
from core.kube.rows import DIGEST
from core.workloads.manifests.foreign_objects import CONTAINERS, reasons_to_keep
from core.workloads.manifests.handover import Heirs
from core.workloads.manifests.live import remove
from core.workloads.manifests.losses import deletion_losses
from core.workloads.manifests.objects import Name
from core.workloads.pods.context import Site
from core.workloads.pods.ownership import labels_of

_LAST = ("PersistentVolume", "PersistentVolumeClaim")
"""Kinds whose deletion waits for their users (kubernetes.io: "Storage Object in Use Protection"), the last first."""


class Leftovers:
    """Live objects that have left their manifest, in the order of their creation."""

    def __init__(self, site: Site, heirs: Heirs, live: Mapping[Name, Object]) -> None:
        self._site = site
        self._heirs = heirs
        self._live = live
        self._moving = {name: heir for name, thing in live.items() if (heir := heirs.of(name, thing))}
        self._undeclared = {name: thing for name, thing in live.items() if name not in self._moving}

    async def changes(self) -> list[Change]:
        """The deletions, and the objects that go to pods; a manifest shows itself what it takes over."""
        moves = [
            Change("update", f"{name}, which now belongs to {heir.component}")
            for name, heir in self._moving.items()
            if not heir.is_manifest
        ]
        return moves + [Change("delete", str(name)) for name in await self._deleted()]

    async def advice(self) -> list[str]:
        return list((await self._kept()).values())

    async def losses(self) -> list[Loss]:
        return await deletion_losses(self._site, await self._deleted())

    async def settle(self, report: Report) -> None:
        """Hand over and delete; what others have in a namespace is checked just before the namespace goes."""
        cluster = await self._site.cluster()
        for name, heir in self._moving.items():
            await self._heirs.hand_over(cluster, name, self._live[name], heir)
            report(f"{name} now belongs to {heir.component}")
        contents = [name for name in self._undeclared if name.built_in not in CONTAINERS]
        await remove(cluster, self._is_leaving, sorted(contents, key=_rank), report)
        kept = await self._kept()
        for reason in kept.values():
            report(reason, "warning")
        containers = [name for name in self._undeclared if name.built_in in CONTAINERS and name not in kept]
        await remove(cluster, self._is_leaving, containers, report)

    async def _kept(self) -> dict[Name, str]:
        return await reasons_to_keep(await self._site.cluster(), self._undeclared, self._is_leaving)

    async def _deleted(self) -> dict[Name, Object]:
        kept = await self._kept()
        return {name: thing for name, thing in self._undeclared.items() if name not in kept}

    def _is_leaving(self, name: Name, live: Object) -> bool:
        """Whether a manifest has made an object that nobody declares now; operators copy labels to what they make."""
        applied = name in self._undeclared or DIGEST in live["metadata"].get("annotations", {})
        return applied and self._site.place.owns_by_manifest(labels_of(live)) and not self._heirs.of(name, live)


def _rank(name: Name) -> int:
    return _LAST.index(name.built_in) if name.built_in in _LAST else len(_LAST)
