"""Loads the images of a bundle on a cluster's nodes, before anything would pull them."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from core.cluster.context import ClusterContext
from core.cluster.daemons.network import network_images
from core.cluster.spec.layout import Node
from core.cluster.updates.rolling import UpdateOrder
from core.engine.step import Change, Report, Step
from core.machines.bundle.archive import Bundle, image_member
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import command_error

_PODS, _SERVICES = "k8s.io", "gondolier"
"""containerd's namespaces: that of the kubelet, and that of the pod network's services."""

_MARK = "gondolier.io/bundle"
"""Label of a loaded image: the beginning of its digest in the bundle."""

_PINNED = "io.cri-containerd.pinned"
"""The kubelet never deletes an image with this label to free space (containerd, internal/cri/labels/labels.go)."""


def with_bundled_images(
    context: ClusterContext, bundle: Bundle, images: Sequence[str], line: UpdateOrder, steps: Sequence[Step]
) -> list[Step]:
    """The cluster's steps, in which nodes load the pod network's images and these, and pull none.

    A node that serves gets them before its turn, and before any object of the cluster may name them.
    """
    found = {step.id: step for step in steps}
    wanted = {_PODS: images, _SERVICES: network_images(context.blueprint)}
    for node in context.blueprint.layout.nodes:
        loading, serves = _Loading(context, node, bundle, wanted), node.name in line
        requires = frozenset({context.id("ssh" if serves else "runtime", node)})
        title = f"images for {node.name}"
        step = context.step("images", title, loading.probe, loading.apply, node=node, requires=requires, deadline=3600)
        found[step.id] = step
        for name in (context.id(phase, node) for phase in ("kubelet", "network", *(("turn",) if serves else ()))):
            found[name] = replace(found[name], requires=found[name].requires | {step.id})
        if serves:
            access = found[context.id("access")]
            found[access.id] = replace(access, after=access.after | {step.id})
    return list(found.values())


@dataclass(frozen=True, slots=True)
class _Loading:
    """Probe and apply on one node; `wanted` are the images by containerd's namespace."""

    context: ClusterContext
    node: Node
    bundle: Bundle
    wanted: Mapping[str, Sequence[str]]

    async def probe(self) -> Sequence[Change]:
        missing, unused = await self._compare()
        changes = [Change("create", f"image {image}", after="from the bundle") for _, image in missing]
        return changes + [Change("update", f"image {image}", after="may be deleted to free space") for image in unused]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        connection = await self.context.connect(self.node)
        await connection.run("systemctl start containerd.service")
        missing, unused = await self._compare()
        for namespace, image in missing:
            await self._load(connection, namespace, image)
            report(f"{self.node.name}: loaded {image} from the bundle")
        for image in unused:
            await connection.run(_label(_PODS, image, "", ""))

    async def _compare(self) -> tuple[list[tuple[str, str]], list[str]]:
        """The images to load, with their namespaces, and those of pods that were loaded and are no longer wanted."""
        loaded = {namespace: await self._loaded(namespace) for namespace in self.wanted}
        pairs = [(namespace, image) for namespace, images in self.wanted.items() for image in images]
        missing = [
            (namespace, image) for namespace, image in pairs if loaded[namespace].get(image) != self._mark(image)
        ]
        return missing, [image for image in loaded[_PODS] if image not in self.wanted[_PODS]]

    async def _loaded(self, namespace: str) -> dict[str, str]:
        if not self.context.exists(self.node):
            return {}
        # It fails until containerd is installed and runs.
        listed = await (await self.context.connect(self.node)).run(f"{_ctr(namespace)} ls", check=False)
        return marks_in(listed.stdout)

    async def _load(self, connection: Connection, namespace: str, image: str) -> None:
        """The labels come last, and only to this name: an image that has them is whole."""
        load = f"{_ctr(namespace)} import --local - >/dev/null"
        command = f"{load} && {_label(namespace, image, self._mark(image), 'pinned')}"
        done = await connection.feed(command, self.bundle.chunks(image_member("containerd", image)), timeout=1800)
        if done.status:
            raise command_error(self.node.name, command, done)

    def _mark(self, image: str) -> str:
        return self.bundle.digest(image_member("containerd", image))[:16]


def marks_in(listing: str) -> dict[str, str]:
    """The marks of images in the output of `ctr images ls`, whose first column has the names, and last the labels."""
    rows = [line.split() for line in listing.splitlines() if line.strip()]
    labels = {row[0]: dict(label.partition("=")[::2] for label in row[-1].split(",")) for row in rows}
    return {image: found[_MARK] for image, found in labels.items() if found.get(_MARK)}


def _label(namespace: str, image: str, mark: str, pinned: str) -> str:
    """The command that sets both labels; an empty value removes one."""
    return f"{_ctr(namespace)} label {shlex.quote(image)} {_MARK}={mark} {_PINNED}={pinned}"


def _ctr(namespace: str) -> str:
    return f"/usr/local/bin/ctr -n {namespace} images"
