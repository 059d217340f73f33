"""Chooses the image of a registry that an application is to get."""

from __future__ import annotations

from core.api.local.images.registries import current_digest
from core.model.attachments.images import is_own
from core.model.attachments.other_image import find_application
from core.model.document import parse
from core.model.schema.image_names import full_name, with_tag
from core.support.errors import Refusal


async def chosen_image(text: str, place: str, image: str | None) -> str:
    """The image to write into the document; for None, or the one that it has, the newest of that tag.

    Machines keep the image that a tag had when they pulled it, so its newest one is named by its digest.
    """
    tagged = find_application(parse(text), place)[2].image.partition("@")[0]
    if image is not None and (not image or is_own(image) or full_name(image) != full_name(tagged)):
        return image
    if not tagged or is_own(tagged):
        raise Refusal(f"the document names no registry's image for {place}", fix=f"write `--image {place}=IMAGE`")
    return f"{with_tag(tagged)}@{await current_digest(full_name(tagged))}"
