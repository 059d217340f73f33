"""Brings images to nodes with Docker that its engine cannot get by itself: from a bundle, or by name from a mirror.

The engine asks a mirror only for Docker Hub's images, and sends it no login. Each image that is brought here is held by
a container that never starts, because the kubelet deletes unused images when the disk fills up.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from core.cluster.context import ClusterContext
from core.cluster.downloads import pod_images as system_images
from core.cluster.spec.layout import Node
from core.engine.metering import Meter
from core.engine.step import Change, Report, Step
from core.environment.bundles.downloads import declared_containers, pod_images
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.machines.apply_state import apply_state
from core.machines.bundle.archive import image_member
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, Directory, File
from core.machines.unit_actions import start_command
from core.model.checks.addons import enabled_addons
from core.model.phases import Phase
from core.model.schema.image_names import HUB, full_name, in_mirror
from core.model.schema.registry import Registry
from core.store.secrets import read_secret
from core.support.errors import Trouble
from core.workloads.docker.engine import Container, Engine, open_engine
from core.workloads.docker.images import report_progress
from core.workloads.docker.labels import Owner

_HELD = "gondolier.io/image"
"""Label of a container that holds an image: the image's name."""

_UNMIRRORED = "/var/lib/gondolier/unmirrored"
"""Has a file for each image that the mirror lacks, and that the engine therefore pulls from its own registry."""


def docker_image_steps(context: EnvironmentContext, cluster: ClusterContext) -> Iterator[Step]:
    """A step for each node, if the cluster's runtime is Docker."""
    for node in cluster.blueprint.layout.nodes if cluster.blueprint.cluster.runtime == "docker" else ():
        images, title = _NodeImages(cluster, node, _images(context, cluster, node)), f"Docker's images for {node.name}"
        yield cluster.step(Phase.DOCKER_NODE_IMAGES, title, images.probe, images.apply, node=node, deadline=3600)


def pulls_before_update(cluster: ClusterContext, node: Node, *, upgrade: bool) -> bool:
    """Whether a node gets the images while it still serves, which it does with a bundle and in an upgrade.

    Otherwise its engine is updated first, because that may have to learn of a new mirror.
    """
    return node.name in cluster.update_order and (upgrade or cluster.artifacts.bundle is not None)


def _images(context: EnvironmentContext, cluster: ClusterContext, node: Node) -> list[str]:
    if bundle := cluster.artifacts.bundle:
        return pod_images(context, cluster, bundle.index.further)
    blueprint = cluster.blueprint
    images = system_images(blueprint, enabled_addons(context.environment, cluster.name))
    only = None if node.runs_pods else context.environment.pod_network(cluster.name)
    images += [full_name(container["image"]) for container in declared_containers(context, cluster, only)]
    return [image for image in dict.fromkeys(images) if is_pulled_by_name(image, blueprint.cluster.registry)]


def is_pulled_by_name(image: str, registry: Registry) -> bool:
    """Whether an image comes from the mirror only under its name there; one with a digest cannot be renamed."""
    server = image.partition("/")[0]
    if not registry.mirror or "@" in image or server == registry.host:
        return False
    return server != HUB or registry.mirror_needs_names


@dataclass(frozen=True, slots=True)
class _NodeImages:
    """Probe and apply on one node."""

    context: ClusterContext
    node: Node
    images: Sequence[str]
    _asked: set[str] = field(default_factory=set)

    async def probe(self) -> Sequence[Change]:
        missing, unused = await self._compare() if self.context.exists(self.node) else (self.images, [])
        origin = "from the bundle" if self.context.artifacts.bundle else "from the mirror"
        return [
            *(Change("create", f"image {image}", after=origin) for image in missing),
            *(Change("update", f"image {held.labels[_HELD]}", after="may be deleted to free space") for held in unused),
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        connection = await self.context.connect(self.node)
        await connection.run(start_command("docker.service"))
        missing, unused = await self._compare()
        async with open_engine(connection) as engine:
            for image in missing:
                if await self._bring(engine, image, report):
                    await engine.create(self._holder(image), self._holder_configuration(image))
                else:
                    self._asked.add(image)
                    await self._record_unmirrored(connection, image)
            for holder in unused:
                await engine.remove(holder.id, holder.name)

    async def _compare(self) -> tuple[Sequence[str], Sequence[Container]]:
        """The images that the node lacks, and the containers that hold images which are no longer needed."""
        connection = await self.context.connect(self.node)
        if (await connection.run("systemctl is-active --quiet docker.service", check=False)).status:
            return self.images, []
        async with open_engine(connection) as engine:
            holders = {held.name: held for held in await engine.containers(self._owner) if _HELD in held.labels}
        unheld = [image for image in self.images if holders.pop(self._holder(image), None) is None]
        records = DesiredState(absent=tuple(map(self._record, unheld)))
        recorded = (await gather(connection, records)).paths if unheld else {}
        awaited = await self._awaited() - self._asked if recorded else set()
        missing = [image for image in unheld if self._record(image) not in recorded or image in awaited]
        # A node that an upgrade leaves out still runs the images of its former versions.
        return missing, [] if self.node.name in self.context.blueprint.held else list(holders.values())

    async def _awaited(self) -> set[str]:
        """The images that pods on the node cannot pull; the mirror may have got them since it was asked."""
        pods = await self.context.listed(paths.pods(), fields=f"spec.nodeName={self.node.name}")
        lists = (pod["status"].get(name, ()) for pod in pods for name in ("initContainerStatuses", "containerStatuses"))
        return {
            full_name(status["image"])
            for statuses in lists
            for status in statuses
            if status["state"].get("waiting", {}).get("reason") in ("ErrImagePull", "ImagePullBackOff")
        }

    async def _bring(self, engine: Engine, image: str, report: Report) -> bool:
        """Give the engine an image; False if the mirror lacks it."""
        if bundle := self.context.artifacts.bundle:
            meter = Meter(f"{self.node.name}: uploading {image}")
            await engine.load(image, meter.counting(bundle.chunks(image_member("docker", image))))
            report(f"{self.node.name}: loaded {image} from the bundle")
            return True
        try:
            await self._pull(engine, image, report)
        except Trouble as trouble:
            if not mirror_lacks(trouble.what, self._registry):
                fix = "check `registry.mirror` with its `ca` and `mirror_login`, and that the node can reach it"
                raise type(trouble)(trouble.what, where=trouble.where, fix=trouble.fix or fix) from trouble
            report(f"{self.node.name}: the mirror lacks {image}, so Docker pulls it from its own registry")
            return False
        report(f"{self.node.name}: pulled {image} from the mirror")
        return True

    async def _pull(self, engine: Engine, image: str, report: Report) -> None:
        name, login = self._source(image), self._registry.mirror_login
        auth = {"username": login.username, "password": read_secret(login.password)} if login else None
        await report_progress(image, engine.pull(name, auth), report)
        if name != image:
            await engine.tag(name, image)
            # A container protects only an image's last name, and cri-dockerd removes one after another (core/image.go).
            await engine.untag(name)

    async def _record_unmirrored(self, connection: Connection, image: str) -> None:
        record = File(self._record(image), f"{self._source(image)}\n".encode())
        state = DesiredState(directories=(Directory(_UNMIRRORED),), files=(record,))
        await apply_state(connection, state, await gather(connection, state), self.context.artifacts, lambda *_: None)

    def _source(self, image: str) -> str:
        """The image's digest in the bundle, or its name in the mirror."""
        bundle = self.context.artifacts.bundle
        return bundle.digest(image_member("docker", image)) if bundle else in_mirror(image, self._registry.mirror or "")

    def _holder(self, image: str) -> str:
        return f"gondolier-image-{hashlib.sha256(f'{image} {self._source(image)}'.encode()).hexdigest()[:16]}"

    def _record(self, image: str) -> str:
        return f"{_UNMIRRORED}/{self._holder(image)}"

    def _holder_configuration(self, image: str) -> Mapping[str, object]:
        labels = self._owner.labels | {_HELD: image}
        return {"Image": image, "Cmd": ["never-started"], "Labels": labels, "HostConfig": {"NetworkMode": "none"}}

    @property
    def _owner(self) -> Owner:
        return Owner(self.context.environment, self.context.name)

    @property
    def _registry(self) -> Registry:
        return self.context.blueprint.cluster.registry


def mirror_lacks(message: str, registry: Registry) -> bool:
    """Whether a pull failed because the mirror has no such image; without a login, Docker Hub denies unknown names."""
    denials = () if registry.mirror_login else ("pull access denied",)
    return any(words in message for words in ("manifest unknown", "not found", *denials))
