"""Loads the images of a bundle on a cluster's nodes, before anything would pull them."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext
from core.cluster.networks import network_images
from core.cluster.spec.layout import Node
from core.engine.metering import Meter
from core.engine.step import Change, Report, Step
from core.machines.bundle.archive import Bundle, image_member
from core.machines.settings.record import parse_record
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import command_error
from core.machines.unit_actions import start_command
from core.model.machine_settings import CONTAINERD
from core.model.phases import Phase

_PODS, _SERVICES = "k8s.io", "gondolier"
"""containerd's namespaces: that of the kubelet, and that of the pod network's services."""

_MARK = "gondolier.io/bundle"
"""Label of a loaded image: the beginning of its digest in the bundle."""

_PINNED = "io.cri-containerd.pinned"
"""The kubelet never deletes an image with this label to free space (containerd, internal/cri/labels/labels.go)."""


def bundled_images_step(context: ClusterContext, node: Node, bundle: Bundle, images: Sequence[str]) -> Step:
    """The step in which a node loads `images` and those of the pod network from a bundle, so that it pulls none."""
    # With Docker, only the pod network's services run in containerd itself.
    of_pods = images if context.blueprint.cluster.runtime == "containerd" else ()
    loader = _ImageLoader(context, node, bundle, {_PODS: of_pods, _SERVICES: network_images(context.blueprint)})
    title = f"images for {node.name}"
    return context.step(Phase.NODE_IMAGES, title, loader.probe, loader.apply, node=node, deadline=3600)


def loads_before_update(context: ClusterContext, node: Node) -> bool:
    """Whether a node loads its images while it still serves.

    It cannot if containerd has not started since a declared file changed; only the node's update can repair that.
    """
    if node.name not in context.update_order:
        return False
    record = context.blueprint.quirks_of(node).settings_record
    return CONTAINERD not in parse_record(node.name, record or None).restarts


@dataclass(frozen=True, slots=True)
class _ImageLoader:
    """Probe and apply on one node; the images are grouped by containerd's namespace."""

    context: ClusterContext
    node: Node
    bundle: Bundle
    images_by_namespace: Mapping[str, Sequence[str]]

    async def probe(self) -> Sequence[Change]:
        missing, unused = await self._compare()
        changes = [Change("create", f"image {image}", after="from the bundle") for _, image in missing]
        return changes + [Change("update", f"image {image}", after="may be deleted to free space") for image in unused]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        connection = await self.context.connect(self.node)
        await connection.run(start_command("containerd.service"))
        missing, unused = await self._compare()
        for namespace, image in missing:
            await self._load(connection, namespace, image)
            report(f"{self.node.name}: loaded {image} from the bundle")
        for image in unused:
            await connection.run(_label_command(_PODS, image, "", ""))

    async def _compare(self) -> tuple[list[tuple[str, str]], list[str]]:
        """The images to load, with their namespaces, and those of pods that were loaded and are no longer needed."""
        loaded = {namespace: await self._loaded(namespace) for namespace in self.images_by_namespace}
        pairs = [(namespace, image) for namespace, images in self.images_by_namespace.items() for image in images]
        missing = [
            (namespace, image) for namespace, image in pairs if loaded[namespace].get(image) != self._mark(image)
        ]
        if self.node.name in self.context.blueprint.held:
            # It still runs the images of its former versions.
            return missing, []
        return missing, [image for image in loaded[_PODS] if image not in self.images_by_namespace[_PODS]]

    async def _loaded(self, namespace: str) -> dict[str, str]:
        if not self.context.exists(self.node):
            return {}
        # It fails until containerd is installed and runs.
        listing = await (await self.context.connect(self.node)).run(f"{_ctr(namespace)} ls", check=False)
        return marks_in(listing.stdout)

    async def _load(self, connection: Connection, namespace: str, image: str) -> None:
        """The labels are set last, and only on this name, so a labelled image is complete."""
        # The ctr 1.6 of Debian 12's package has no such option.
        local = " --local" if self.context.blueprint.cluster.runtime == "containerd" else ""
        load = f"{_ctr(namespace)} import{local} - >/dev/null"
        command = f"{load} && {_label_command(namespace, image, self._mark(image), 'pinned')}"
        chunks = self.bundle.chunks(image_member("containerd", image))
        meter = Meter(f"{connection.name}: uploading {image}")
        completed = await connection.feed(command, meter.counting(chunks), timeout=1800)
        if completed.status:
            raise command_error(self.node.name, command, completed)

    def _mark(self, image: str) -> str:
        return self.bundle.digest(image_member("containerd", image))[:16]


def marks_in(listing: str) -> dict[str, str]:
    """The images' marks in the output of `ctr images ls`, which has names in its first column and labels last."""
    rows = [line.split() for line in listing.splitlines() if line.strip()]
    labels = {row[0]: dict(label.partition("=")[::2] for label in row[-1].split(",")) for row in rows}
    return {image: image_labels[_MARK] for image, image_labels in labels.items() if image_labels.get(_MARK)}


def _label_command(namespace: str, image: str, mark: str, pinned: str) -> str:
    """The command that sets both labels; an empty value removes one."""
    return f"{_ctr(namespace)} label {shlex.quote(image)} {_MARK}={mark} {_PINNED}={pinned}"


def _ctr(namespace: str) -> str:
    return f"/usr/local/bin/ctr -n {namespace} images"
