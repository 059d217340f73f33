"""Decides which of an application's volumes holds the data of each `VOLUME` of its image.

Unless something is mounted at exactly that path, a runtime mounts an anonymous volume there, even inside a claim, and
deletes it with the container (containerd, `volumeMounts` in internal/cri/server/container_create.go; moby,
daemon/create_unix.go).
"""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterable
from dataclasses import dataclass

from core.model.host_data import is_within, plain_path
from core.model.images.facts import ImageFacts
from core.model.schema.container import Application, ClaimVolume, DockerVolume, HostPathVolume, TemporaryVolume
from core.model.schema.container_settings import SHARED_MEMORY, account_ids

CLAIM_SIZE = "10Gi"
"""The size of the claims that Gondolier writes or suggests."""


@dataclass(frozen=True, slots=True)
class NestedVolume:
    """An image's volume at `path`, which belongs into the `volume` that the application has at `parent`."""

    path: str
    parent: str
    volume: ClaimVolume | HostPathVolume

    @property
    def subdirectory(self) -> str:
        """Its directory in that volume; "." if it is the whole volume."""
        return posixpath.relpath(self.path, plain_path(self.parent))


def enclosing(path: str, mounted: Iterable[str]) -> str | None:
    """The innermost of the mounted paths that contains this one, or is it."""
    around = (each for each in mounted if is_within(path, plain_path(each)))
    return max(around, key=lambda each: len(plain_path(each)), default=None)


def declared_at(application: Application, path: str) -> DockerVolume | None:
    """The volume that the application has at or around a path."""
    return application.volumes.get(enclosing(path, application.volumes) or "")


def persistent_place(application: Application, path: str) -> NestedVolume | None:
    """The writable claim or host path that the application has at or around a path."""
    parent, volume = enclosing(path, application.volumes), declared_at(application, path)
    if parent is None or not isinstance(volume, ClaimVolume | HostPathVolume) or volume.read_only:
        return None
    return NestedVolume(path, parent, volume)


def nested_volumes(application: Application, facts: ImageFacts) -> list[NestedVolume]:
    """The image's volumes that need a mount of their own, because they lie below a claim or a host path."""
    places = (persistent_place(application, path) for path in _unmounted(application, facts))
    return [place for place in places if place]


def uncovered_volumes(application: Application, facts: ImageFacts) -> list[str]:
    """The image's volumes whose data nothing would keep, although the application does not call it temporary."""
    return [
        path
        for path in _unmounted(application, facts)
        if not (persistent_place(application, path) or isinstance(declared_at(application, path), TemporaryVolume))
    ]


def _unmounted(application: Application, facts: ImageFacts) -> list[str]:
    mounted = [*application.volumes, *application.files, *([SHARED_MEMORY] if application.shared_memory else [])]
    return sorted(set(facts.volumes) - set(map(plain_path, mounted)))


def claim_line(component: str, application: Application, path: str, user: str = "") -> str:
    """The entry of `volumes` that keeps the data at a path, for an image that runs as this user."""
    words = "-".join(dict.fromkeys((component, application.name, *path.split("/")[-2:])))
    name = re.sub(r"[^a-z0-9]+", "-", words.lower())[:63].strip("-")
    owner = account_ids(application.user or user or "root")[0]
    return f"{_key(path)}: {{kind: claim, claim: {name}, size: {CLAIM_SIZE}{f', owner: {owner}' if owner else ''}}}"


def temporary_line(path: str) -> str:
    """The entry of `volumes` that gives up the data at a path with each container."""
    return f"{_key(path)}: {{kind: temporary}}"


def _key(path: str) -> str:
    return path if re.fullmatch(r"[\w./-]+", path) else json.dumps(path)
