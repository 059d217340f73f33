"""The images of an engine: their names, and their pull with its progress and errors."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable, Collection, Iterator

from core.model.schema.image_names import full_name
from core.simulator.docker.errors import EngineError, no_such
from core.simulator.docker.records import Body, Image
from core.simulator.kubernetes.kubelet.images import image_id, is_invalid, pull_problem, settings_of, size_of
from core.simulator.machine.loaded_images import MissingLayer, read_image

_LAYERS = 3
_HUB = "docker.io/"


def familiar_name(reference: str) -> str:
    """An image name as Docker shows it: without the default registry, with a tag."""
    short = reference.removeprefix(_HUB).removeprefix("library/")
    named = ":" in short.rpartition("/")[2] or "@" in short
    return short if named else f"{short}:latest"


class Images:
    """The images by id. `published` gives a reference's digest in its registry, if it has one."""

    def __init__(self, stored: list[Image], changed: Callable[[], None], published: Callable[[str], str]) -> None:
        self.all = {image.id: image for image in stored}
        self._changed = changed
        self._published = published

    def find(self, name: str) -> Image:
        """Find an image by name, id or the start of its id. Raises `EngineError` 404."""
        reference, bare = familiar_name(name), name.removeprefix("sha256:")
        pinned = familiar_name(full_name(name))
        for image in self.all.values():
            if (
                reference in image.tags
                or pinned in image.digests
                or (bare and image.id.removeprefix("sha256:").startswith(bare))
            ):
                return image
        raise no_such("image", name if name.startswith("sha256:") else reference)

    def check(self, reference: str) -> None:
        """Raise `EngineError` if the registry would refuse the image. Called before the response starts."""
        if is_invalid(reference):
            raise EngineError(400, "invalid reference format")
        problem = pull_problem(reference)
        if not problem:
            return
        repository, _, tag = familiar_name(reference).rpartition(":")
        if "no such host" in problem:
            host = reference.partition("/")[0]
            raise EngineError(500, f'Get "https://{host}/v2/": dial tcp: lookup {host}: no such host')
        if pull_problem(repository):
            text = "repository does not exist or may require 'docker login'"
            denied = "denied: requested access to the resource is denied"
            raise EngineError(404, f"pull access denied for {repository}, {text}: {denied}")
        raise EngineError(404, f"manifest for {repository}:{tag} not found: manifest unknown: manifest unknown")

    def pull(self, reference: str) -> Iterator[Body]:
        """Pull an image; yields the engine's progress messages."""
        name, pinned = familiar_name(reference), self._published(reference)
        identity = image_id(pinned or reference)
        repository, _, tag = name.rpartition(":")
        is_present = identity in self.all
        yield {"status": f"Pulling from {repository if '/' in repository else f'library/{repository}'}", "id": tag}
        layers = [hashlib.sha256(f"{identity}{number}".encode()).hexdigest()[:12] for number in range(_LAYERS)]
        if not is_present:
            yield from _download_progress(layers, size_of(reference))
        self.add(reference)
        yield {"status": f"Digest: {pinned.partition('@')[2] or identity}"}
        outcome = "Image is up to date for" if is_present else "Downloaded newer image for"
        yield {"status": f"Status: {outcome} {name}"}

    def add(self, reference: str) -> Image:
        """Add an image with a name, and remove the name from other images. A pull by digest gives it no tag."""
        name, pinned = familiar_name(reference), self._published(reference)
        identity = image_id(pinned or reference)
        for image in self.all.values():
            image.tags = [tag for tag in image.tags if tag != name]
        image = self.all.setdefault(
            identity, Image(identity, time.time(), size_of(reference), settings=settings_of(reference))
        )
        image.tags += [] if "@" in name else [name]
        image.digests = [familiar_name(pinned)] if pinned else []
        self._changed()
        return image

    def load(self, archive: bytes) -> str:
        """Add the image of an archive, and return its name. Raises `EngineError` if a layer is missing."""
        try:
            loaded = read_image(archive, (image.layers for image in self.all.values()))
        except MissingLayer as missing:
            raise EngineError(500, f"open blobs/{missing}: no such file or directory") from None
        self.all.setdefault(
            loaded.id, Image(loaded.id, time.time(), len(archive), layers=loaded.layers, settings=loaded.settings)
        )
        self.tag(loaded.id, loaded.name)
        return loaded.name

    def tag(self, name: str, reference: str) -> None:
        """Give an image another name."""
        image = self.find(name)
        if familiar_name(reference) not in image.tags:
            image.tags.append(familiar_name(reference))
        self._changed()

    def remove(self, name: str, used: Collection[str], *, force: bool) -> list[Body]:
        """Remove a name, and the image with its last name. Raises `EngineError` if the image is in use."""
        image = self.find(name)
        has_other_name = familiar_name(name) in image.tags and len(image.tags) > 1
        if image.id in used and not force and not has_other_name:
            text = f'unable to remove repository reference "{name}" (must force)'
            raise EngineError(409, f"conflict: {text} - a container is using its referenced image {image.id[7:19]}")
        removed_tags = [familiar_name(name)] if familiar_name(name) in image.tags else list(image.tags)
        image.tags = [tag for tag in image.tags if tag not in removed_tags]
        changes: list[Body] = [{"Untagged": tag} for tag in removed_tags]
        if not image.tags:
            del self.all[image.id]
            changes.append({"Deleted": image.id})
        self._changed()
        return changes


def _download_progress(layers: list[str], size: int) -> Iterator[Body]:
    for layer in layers:
        yield {"status": "Pulling fs layer", "progressDetail": {}, "id": layer}
    for layer in layers:
        total = size // len(layers)
        for part in (4, 2, 1):
            downloaded = total // part
            bar = "=" * (50 // part) + ">"
            progress = f"[{bar:<51}] {downloaded / 1e6:.1f}MB/{total / 1e6:.1f}MB"
            yield {
                "status": "Downloading",
                "progressDetail": {"current": downloaded, "total": total},
                "progress": progress,
                "id": layer,
            }
        for status in ("Verifying Checksum", "Download complete", "Extracting", "Pull complete"):
            yield {"status": status, "progressDetail": {}, "id": layer}
