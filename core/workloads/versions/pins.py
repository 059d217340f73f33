"""The digests that a unit's tags stand for, so that its bytes change only when somebody ships another image."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from core.model.attachments.images import is_own
from core.model.schema.image_names import full_name
from core.workloads.versions.records import VersionRecord


@dataclass(frozen=True, slots=True)
class Pins:
    """The pins of one unit. Without a `record` there are none, as for images from a bundle, which have no digests."""

    record: VersionRecord | None = None

    def pinned(self, image: str) -> str:
        """The name under which the image runs: with its digest, if that is known."""
        return f"{image}@{digest}" if (digest := self._digest(image)) else image

    def of(self, images: Iterable[str]) -> dict[str, str]:
        """The known digests, by image."""
        return {image: digest for image in images if (digest := self._digest(image))}

    def remember(self, digests: Mapping[str, str]) -> None:
        """Pin those of these images that have no digest yet."""
        for image, digest in digests.items():
            if self.record is not None and digest and _is_tag(image) and not self._digest(image):
                self.record.pin(image, digest)

    def _digest(self, image: str) -> str:
        """A rollback gets the bytes of its version, and any other version keeps those of a tag that runs."""
        if self.record is None or not _is_tag(image):
            return ""
        version = self.record.returns_to or self.record.current
        for name in version.images.values() if version else ():
            tag, _, digest = name.partition("@")
            if version and full_name(tag) == full_name(image) and (digest := digest or version.pins.get(name, "")):
                return digest
        return self.record.new_pins.get(image, "")


def _is_tag(image: str) -> bool:
    return "@" not in image and not is_own(image)
