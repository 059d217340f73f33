"""What a deployment of an environment downloads, and whether its bundle has all of that."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from core.cluster import downloads as cluster_downloads
from core.cluster.context import ClusterContext
from core.cluster.daemons import acme, cri_dockerd
from core.cluster.networks import network_images
from core.cluster.spec.images import system_image
from core.cluster.spec.versions import recorded_versions
from core.cluster.wireguard import mesh
from core.environment.backups.scheduled import service
from core.environment.backups.scheduled.savers import savers
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts import engine
from core.machines import agent
from core.machines.artifacts.table import ARCHITECTURES
from core.machines.bundle.archive import Bundle, Engine, image_member, package_member, program_member
from core.machines.bundle.repository import check_system
from core.model.attachments.images import is_own
from core.model.checks.addons import enabled_addons
from core.model.schema.container import Application
from core.model.schema.image_names import full_name
from core.model.schema.registry import Registry
from core.support.errors import Refusal

_MAX_LISTED = 5
_FORMER_BUSYBOX = "1.36"


@dataclass(frozen=True, slots=True)
class Downloads:
    """Artifacts with their versions, packages, and images with the registry settings of a component that needs each."""

    artifacts: set[tuple[str, str]] = field(default_factory=set)
    packages: set[str] = field(default_factory=set)
    images: dict[tuple[Engine, str], Registry] = field(default_factory=dict)

    def add_image(self, engine: Engine, image: str, registry: Registry, component: str) -> None:
        """Add an image of a component. Raises `Refusal` if it is for Docker and named by its digest."""
        if engine == "docker" and "@" in image:
            raise Refusal(f"Docker cannot load {image} from a file", where=component, fix="name it by a tag alone")
        self.images[engine, full_name(image)] = registry


def required_downloads(context: EnvironmentContext, extra_images: tuple[str, ...]) -> Downloads:
    """The downloads of all components; `extra_images` are images for every cluster.

    Raises:
        Refusal: an image for Docker is named by its digest.
    """
    downloads = Downloads()
    for cluster in context.clusters.values():
        blueprint = cluster.blueprint
        downloads.artifacts.update(cluster_downloads.needed_artifacts(blueprint, context.artifacts.table))
        downloads.packages.update(cluster_downloads.PACKAGES, *(group.packages for group in blueprint.cluster.groups))
        runtime, registry = blueprint.cluster.runtime, blueprint.cluster.registry
        downloads.packages.update(cri_dockerd.PACKAGES if runtime == "docker" else ())
        downloads.packages.update(acme.PACKAGES if blueprint.cluster.has_duties else ())
        downloads.packages.update(mesh.PACKAGES if blueprint.cluster.wireguard else ())
        for image in pod_images(context, cluster, extra_images):
            downloads.add_image(runtime, image, registry, cluster.name)
        for image in network_images(blueprint):
            downloads.add_image("containerd", image, registry, cluster.name)
    for host in context.environment.hosts():
        downloads.packages.update(engine.PACKAGES, [agent.PACKAGE], host.packages)
        for image in _from_registries(host.applications):
            downloads.add_image("docker", image, host.registry, host.name)
    if savers(context):
        downloads.artifacts.add(context.artifacts.table.independent("restic"))
        downloads.packages.update(service.PACKAGES)
    return downloads


def pod_images(context: EnvironmentContext, cluster: ClusterContext, extra_images: tuple[str, ...]) -> list[str]:
    """The full names of all images that pods of a cluster have.

    Raises:
        Refusal: a kubelet would ask a registry for one of them.
    """
    declared, containers = context.environment, declared_containers(context, cluster)
    system_images = cluster_downloads.pod_images(cluster.blueprint, enabled_addons(declared, cluster.name))
    return list(dict.fromkeys((*system_images, *map(_loadable_image, containers), *extra_images)))


def declared_containers(
    context: EnvironmentContext, cluster: ClusterContext, only: Collection[str] | None = None
) -> list[dict[str, Any]]:
    """The containers, each with its image, of a cluster's pods, manifests and rendered releases.

    `only` limits them to the named components.
    """
    declared, name = context.environment, cluster.name
    by_component = {
        **{pod.name: [{"image": image} for image in _from_registries(pod.applications)] for pod in declared.pods(name)},
        **{part.name: list(containers_in(part.manifests)) for part in declared.manifests(name)},
        **{part.name: list(containers_in([context.rendered.get(part.name)])) for part in declared.releases(name)},
    }
    return [container for part in (by_component if only is None else only) for container in by_component[part]]


def _from_registries(applications: Iterable[Application]) -> list[str]:
    """Own images come from the home, also with a bundle or a mirror."""
    return [application.image for application in applications if not is_own(application.image)]


def _loadable_image(container: Mapping[str, Any]) -> str:
    """Source: kubernetes.io, "Images", "Default image pull policy"."""
    image = full_name(container["image"])
    if container.get("imagePullPolicy", "Always" if image.endswith(":latest") else "") == "Always":
        fix = "give it another tag than `latest`, and no `imagePullPolicy: Always`"
        raise Refusal(f"Kubernetes would pull {container['image']} at every start, even with a bundle", fix=fix)
    return image


def containers_in(value: Any, key: str = "") -> Iterator[dict[str, Any]]:
    """All containers with an image in Kubernetes objects, wherever their kind has them."""
    if isinstance(value, dict):
        if key in ("containers", "initContainers") and isinstance(value.get("image"), str):
            yield value
        for name, inner in value.items():
            yield from containers_in(inner, name)
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from containers_in(inner, key)


def adopt_bundled_busybox(context: EnvironmentContext) -> None:
    """Use the busybox of a bundle from an earlier release, which lacks nothing else."""
    if (bundle := context.artifacts.bundle) is None:
        return
    for cluster in context.clusters.values():
        blueprint, former = cluster.blueprint, {**cluster.blueprint.versions, "busybox": _FORMER_BUSYBOX}
        has_current, has_former = (
            image_member("containerd", system_image("busybox", versions)) in bundle.index.members
            for versions in (blueprint.versions, former)
        )
        recorded = recorded_versions(context.store.values.all(context.name, cluster.name))
        if has_former and not has_current and recorded.get("busybox", _FORMER_BUSYBOX) == _FORMER_BUSYBOX:
            blueprint.versions = former


async def refuse_unfit_bundle(context: EnvironmentContext) -> None:
    """Raises `Refusal` if the document's bundle is damaged, lacks something, or is for other machines."""
    bundle = context.artifacts.bundle
    if bundle is None:
        return
    if missing := _missing(context, bundle):
        remainder = f" and {len(missing) - _MAX_LISTED} more" if len(missing) > _MAX_LISTED else ""
        fix = f"make a new one with `gondolier bundle {context.name} FILE`"
        if context.as_installed is not None:
            fix = "put the bundle with which these versions were deployed at this path"
        raise Refusal(
            f"the bundle lacks {', '.join(missing[:_MAX_LISTED])}{remainder}", where=str(bundle.path), fix=fix
        )
    for name, facts in context.facts.items():
        check_system(bundle, name, f"{facts.os_id} {facts.os_version}")
        if (arch := ARCHITECTURES.get(facts.arch, facts.arch)) != bundle.index.arch:
            message = f"it has {arch}, and the bundle is for {bundle.index.arch}"
            raise Refusal(message, where=name, fix=f"make the bundle with --arch {arch}")
    await asyncio.to_thread(bundle.verify, context.artifacts.cache)


def _missing(context: EnvironmentContext, bundle: Bundle) -> list[str]:
    index = bundle.index
    downloads = required_downloads(context, index.further)
    members = {image_member(engine, image): f"the image {image}" for engine, image in downloads.images}
    members |= {
        program_member(context.artifacts.release(*artifact, index.arch).path): " ".join(artifact)
        for artifact in sorted(downloads.artifacts)
    }
    packages = sorted(downloads.packages) if index.system else ()
    members |= {package_member(name.partition("=")[0]): f"the package {name}" for name in packages}
    return [description for member, description in members.items() if member not in index.members]
