"""The step that gives a machine its own images, of which only the layers travel that it lacks."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from core.agent.common.quantities import size_text
from core.engine.step import Change, Report, Step
from core.environment.context import EnvironmentContext
from core.environment.own_images.placement import (
    Placement,
    kept_image,
    placements,
    refuse_architecture,
    require_image,
)
from core.kube.client import paths
from core.machines.facts import gather_host
from core.machines.images.archive import Holdings, ImageArchive, ImageStore
from core.machines.images.containerd import ContainerdImages
from core.model.attachments.images import repository_of
from core.model.phases import Phase
from core.store.images.keeping import OwnImage, layers_of, recorded_images
from core.support.errors import Trouble
from core.support.spelling import counted
from core.workloads.docker.labels import Owner
from core.workloads.docker.own_images import DockerImages

ON_MACHINES = 3
"""The number of images that a machine keeps of each application, besides those that a container has."""


async def own_image_steps(context: EnvironmentContext) -> list[Step]:
    """A step for each machine that may run an own image."""
    placed = list(placements(context))
    earlier = {name: await _earlier_images(context, name) for name in {each.owner.component for each in placed}}
    return [_step(context, placement, earlier[placement.owner.component]) for placement in placed]


async def _earlier_images(context: EnvironmentContext, component: str) -> set[str]:
    """Other versions that a cluster's pods may have: after a deployment that failed, or in a restored snapshot."""
    if (cluster := context.clusters.get(component)) is None:
        return set()
    if context.as_installed and context.as_installed.rebuild:
        return {name for names in recorded_images(context.store, context.name).values() for name in names}
    pods = await cluster.listed(paths.pods(context.tenant.namespace), "status.phase!=Succeeded,status.phase!=Failed")
    return {container["image"] for pod in pods for container in pod["spec"]["containers"]}


def _step(context: EnvironmentContext, placement: Placement, earlier: Collection[str]) -> Step:
    repositories, node = set(map(repository_of, placement.images)), placement.node
    others = [name for name in sorted(earlier) if repository_of(name) in repositories and name not in placement.images]
    images = _MachineImages(context, placement, [name for name in others if kept_image(context, name)])
    title = f"own images for {node.name}"
    return placement.owner.step(Phase.OWN_IMAGES, title, images.probe, images.apply, node=node, deadline=1800)


@dataclass(frozen=True, slots=True)
class _MachineImages:
    """Probe and apply on one machine, which gets the declared images and these `earlier` ones."""

    context: EnvironmentContext
    placement: Placement
    earlier: Sequence[str]

    async def probe(self) -> Sequence[Change]:
        present = await self._present()
        if not (missing := self._missing(present or ())):
            return []
        held = Holdings() if present is None else await (await self._store()).holdings()
        archives = [self._archive(image, held) for image in missing]
        return [Change("create", f"image {archive.name}", after=_amount(archive)) for archive in archives]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        store, node = await self._store(), self.placement.node
        present, held = await asyncio.gather(store.names(), store.holdings())
        missing = self._missing(present)
        facts = self.context.facts.get(node.name) or await gather_host(await self.placement.owner.connect(node))
        for image in missing:
            refuse_architecture(image, node.name, facts.arch)
        for number, image in enumerate(missing):
            archive = await _load(store, self._archive(image, await store.holdings() if number else held), report)
            report(f"{node.name}: got {image.name}: {_amount(archive)}")
        await self._remove_old(store, present, report)

    async def _present(self) -> Collection[str] | None:
        """None if the machine or its runtime is not there yet; the steps of those say why."""
        if not self.placement.owner.exists(self.placement.node):
            return None
        connection = await self.placement.owner.connect(self.placement.node)
        unit = "containerd" if self._runtime == "containerd" else "docker"
        if (await connection.run(f"systemctl is-active --quiet {unit}.service", check=False)).status:
            return None
        return await (await self._store()).names()

    def _missing(self, present: Collection[str]) -> list[OwnImage]:
        wanted = dict.fromkeys((*self.earlier, *self.placement.images))
        return [require_image(self.context, name) for name in wanted if name not in present]

    def _archive(self, image: OwnImage, held: Holdings) -> ImageArchive:
        layers = layers_of(self.context.store, self.context.name).all()
        return ImageArchive(image.name, image.text, [layers[layer] for layer in image.config.layers], held)

    async def _remove_old(self, store: ImageStore, present: Collection[str], report: Report) -> None:
        recorded = recorded_images(self.context.store, self.context.name).values()
        kept = {*self.placement.images, *self.earlier, *(name for names in recorded for name in names[:ON_MACHINES])}
        try:
            if old := set(present) - kept:
                await store.remove_unused(old)
        except Trouble as trouble:
            report(f"old images stay until the next one comes: {trouble}", "warning")

    @property
    def _runtime(self) -> str | None:
        """None on a Docker host."""
        cluster = self.context.clusters.get(self.placement.owner.component)
        return cluster.blueprint.cluster.runtime if cluster else None

    async def _store(self) -> ImageStore:
        owner = self.placement.owner
        connection = await owner.connect(self.placement.node)
        if self._runtime == "containerd":
            return ContainerdImages(connection)
        return DockerImages(connection, Owner(owner.environment, owner.component) if self._runtime else None)


async def _load(store: ImageStore, archive: ImageArchive, report: Report) -> ImageArchive:
    """Load an image, and return what was sent. A clean-up on the machine may take a layer after it was listed."""
    whole = replace(archive, held=Holdings())
    try:
        await store.load(archive)
    except Trouble as trouble:
        if archive.sent == whole.sent or not any(words in trouble.what for words in ("not found", "no such file")):
            raise
        report(f"all layers are sent, because one is gone: {trouble}")
        await store.load(whole)
        return whole
    return archive


def _amount(archive: ImageArchive) -> str:
    return f"{len(archive.sent)} of {counted(len(set(archive.layers)), 'layer')}, {size_text(archive.size)}"
