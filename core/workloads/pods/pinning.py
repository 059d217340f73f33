"""Makes a pod's manifest name its images by digest, and reads such manifests; no I/O.

The digests are no part of the manifest's own digest: a version is what the document declares.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from copy import deepcopy
from typing import Any

from core.kube.rows import PodRow
from core.kube.rows.common import PINNED
from core.model.schema.image_names import digest_among

Object = dict[str, Any]


def with_pins(workload: Object, pinned: Callable[[str], str]) -> Object:
    """The workload with these names for its images, none of which a kubelet pulls again.

    By default, it pulls `latest` at every start (kubernetes.io, "Images", "Default image pull policy").
    """
    workload = deepcopy(workload)
    template, names = _template(workload), set[str]()
    for container in _containers(template):
        if (name := pinned(container["image"])) != container["image"]:
            names.add(name)
        container |= {"image": name, "imagePullPolicy": "IfNotPresent"}
    metadata = template["metadata"]
    metadata["annotations"] = metadata.get("annotations", {}) | {PINNED: " ".join(sorted(names)) or "none"}
    return workload


def with_pins_of(workload: Object, live: Object | None) -> Object:
    """The workload with the digests that the live one has for the same tags."""
    if live is None or _annotation(live) is None:
        return workload
    names = {declared_image(live, each["image"]): each["image"] for each in _containers(_template(live))}
    return with_pins(workload, lambda image: names.get(image, image))


def declared_image(workload: Object, image: str) -> str:
    """One of the workload's images as the document names it."""
    return _unpinned(image, _annotation(workload))


def declared_images(pod: PodRow) -> dict[str, str]:
    """The images of a replica as the document names them, by container."""
    return {each.name: _unpinned(each.image, pod.metadata.annotations.pinned) for each in pod.spec.containers}


def running_digests(pods: Iterable[PodRow]) -> dict[str, str]:
    """The digests of the images that these replicas run, by their names in the document."""
    digests = {}
    for pod in pods:
        images = declared_images(pod)
        for status in (status for status in pod.status.container_statuses if status.name in images):
            # cri-dockerd puts `docker-pullable://` before the name.
            if digest := digest_among([status.image_id.rpartition("://")[2]], images[status.name]):
                digests[images[status.name]] = digest
    return digests


def pulls_at_every_start(workload: Object) -> bool:
    """Whether a restart could upgrade a workload of an earlier release."""
    policies = (each.get("imagePullPolicy") for each in _containers(_template(workload)) if "@" not in each["image"])
    return _annotation(workload) is None and "Always" in policies


def _unpinned(image: str, annotation: str | None) -> str:
    return image.partition("@")[0] if image in (annotation or "").split() else image


def _annotation(workload: Object) -> str | None:
    annotations: dict[str, str] = _template(workload).get("metadata", {}).get("annotations") or {}
    return annotations.get(PINNED)


def _template(workload: Object) -> Object:
    template: Object = workload.get("spec", {}).get("template", workload)
    return template


def _containers(template: Object) -> Iterator[Object]:
    spec = template.get("spec", {})
    yield from (*spec.get("initContainers", ()), *spec.get("containers", ()))
