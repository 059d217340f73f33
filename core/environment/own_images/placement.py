"""Which machines may run which own images, and whether they can."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from core.environment.context import EnvironmentContext
from core.machines.artifacts.table import ARCHITECTURES
from core.model.attachments.images import is_own
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.providers.machine_context import MachineContext, Node
from core.store.images.keeping import KEPT, OwnImage, find_image, layers_of
from core.support.errors import Refusal


@dataclass(frozen=True, slots=True)
class Placement:
    """A machine of a component, with the names of the own images of the applications that it may run."""

    owner: MachineContext
    node: Node
    images: Sequence[str]


def placements(context: EnvironmentContext) -> Iterator[Placement]:
    """The machines that need own images: a Docker host, and each worker that a pod may be scheduled on."""
    for host in context.hosts.values():
        if images := _own(host.host.applications):
            yield Placement(host, host.node, images)
    for name, cluster in context.clusters.items():
        pods = [pod for pod in context.environment.pods(name) if _own(pod.applications)]
        for node in (node for node in cluster.blueprint.layout.nodes if node.runs_pods):
            fitting = (pod for pod in pods if _may_run(cluster.blueprint.cluster, pod, node))
            if images := _own(application for pod in fitting for application in pod.applications):
                yield Placement(cluster, node, images)


def _may_run(cluster: KubernetesCluster, pod: KubernetesPod, node: Node) -> bool:
    """Only a pod with a `pool` tolerates that pool's taints."""
    if pod.pool:
        return pod.pool == node.pool
    taints = cluster.group(node.role, node.pool).taints if node.pool else ()
    return not any(taint.endswith((":NoSchedule", ":NoExecute")) for taint in taints or ())


def _own(applications: Iterable[Application]) -> list[str]:
    return [application.image for application in applications if is_own(application.image)]


def refuse_unfit_images(context: EnvironmentContext) -> None:
    """Refuse a deployment whose image is for another architecture than a machine, or is gone while a new one needs it.

    Other runs go on, because a restore or a repair must not depend on one application.
    """
    for placement in placements(context) if context.acts_on is None else ():
        facts = (context.facts | context.candidates).get(placement.node.name)
        for name in placement.images:
            if facts and (image := find_image(context.store, context.name, name)):
                refuse_architecture(image, placement.node.name, facts.arch)
            if not placement.owner.exists(placement.node):
                require_image(context, name)


def refuse_architecture(image: OwnImage, machine: str, arch: str) -> None:
    """Raises `Refusal` unless the image runs on a machine for which `uname -m` says `arch`."""
    if (wanted := ARCHITECTURES.get(arch, arch)) != image.config.architecture:
        what = f"it has {wanted}, and the image {image.name} is for {image.config.architecture}"
        fix = f"set `platform: linux/{wanted}` in `build` or beside `load`, or give the pod a `pool` that fits"
        raise Refusal(what, where=machine, fix=fix)


def kept_image(context: EnvironmentContext, name: str) -> OwnImage | None:
    """The image, if the home has all its layers."""
    image = find_image(context.store, context.name, name)
    return image if image and not layers_of(context.store, context.name).missing(image.config.layers) else None


def require_image(context: EnvironmentContext, name: str) -> OwnImage:
    """Raises `Refusal` unless the home has the whole image."""
    if image := kept_image(context, name):
        return image
    what = f"the image {name} is not kept here: a home has the last {KEPT} of each application, a backup only the last"
    raise Refusal(what, where=context.name, fix="build or load it again with `gondolier up FILE`")
