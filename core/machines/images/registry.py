"""Reads what an image declares from its registry, without downloading a layer."""

from __future__ import annotations

import asyncio
import os
from typing import Any

import msgspec

from core.machines.artifacts.download import Downloads
from core.machines.artifacts.image import configuration
from core.model.images.facts import ImageFacts, parse_facts
from core.model.schema.image_names import HUB, full_name
from core.support.decodable import decodable
from core.support.errors import Refusal, Transient

MIRROR_VARIABLE = "GONDOLIER_REGISTRY_MIRROR"
"""The URL of a registry that this computer asks in place of all others."""

_TIMEOUT = 20.0


class _Configuration(msgspec.Struct, frozen=True):
    config: Any = None


async def registry_facts(image: str, login: tuple[str, str] | None = None) -> ImageFacts:
    """The facts of an image; `login` is the user and password for its own registry.

    Raises:
        Trouble: the registry does not answer, refuses, or does not have the image.
    """
    mirror = os.environ.get(MIRROR_VARIABLE, "")
    downloads = Downloads(None if mirror else login)
    try:
        async with asyncio.timeout(_TIMEOUT):
            digest, text = await configuration(downloads, manifest_url(image, mirror))
        return parse_facts(msgspec.json.decode(text, type=decodable(_Configuration)).config, image, digest)
    except TimeoutError:
        raise Transient(f"its registry gave no answer within {_TIMEOUT:.0f} s", where=image) from None
    except msgspec.DecodeError as error:
        raise Refusal(f"its configuration is not valid: {error}", where=image) from None
    finally:
        await downloads.close()


def manifest_url(image: str, mirror: str = "") -> str:
    """The URL of an image's manifest; a mirror has images under their paths, without their registries."""
    registry, _, rest = full_name(image).partition("/")
    repository, reference = rest.split("@") if "@" in rest else rest.rsplit(":", 1)
    server = mirror.rstrip("/") or f"https://{'registry-1.docker.io' if registry == HUB else registry}"
    return f"{server}/v2/{repository}/manifests/{reference}"
