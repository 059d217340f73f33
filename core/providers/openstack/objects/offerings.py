"""A cloud's flavors, images, key pairs and zones, each requested once."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, TypeVar

from openstack.connection import Connection

from core.api.home.choices import Flavor, Image
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import NotFound
from core.support.errors import Refusal

Offer = TypeVar("Offer", Flavor, Image)


class Offerings:
    """Looks up flavors, images and key pairs by name or id."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls
        self._flavors_once, self._images_once, self._keys_once = asyncio.Lock(), asyncio.Lock(), asyncio.Lock()
        self._flavors: Sequence[Flavor] | None = None
        self._images: Sequence[Image] | None = None
        self._keys: Mapping[str, str] | None = None

    async def flavors(self) -> Sequence[Flavor]:
        """Every flavor, the smallest first."""
        async with self._flavors_once:
            if self._flavors is None:
                self._flavors = await self._calls.query(lambda cloud: _sorted(map(flavor, cloud.compute.flavors())))
        return self._flavors

    async def images(self, required: Collection[str] = ()) -> Sequence[Image]:
        """All usable images, sorted by name; those `required`, by name or id, are found even if the list omits them."""
        async with self._images_once:
            if self._images is None:
                self._images = await self._calls.query(lambda cloud: _usable(cloud.image.images(status="active")))
            listed = {key for listed_image in self._images for key in (listed_image.name, listed_image.id)}
            for name in {*required} - listed - {""}:
                self._images = [*self._images, *await self._unlisted(name)]
        return self._images

    async def flavor(self, name: str) -> Flavor:
        """The flavor with this name or id. Raises `Refusal` if there is none."""
        return await self._named(self.flavors, "flavor", name)

    async def image(self, name: str) -> Image:
        """The newest image with this name or id. Raises `Refusal` if there is none."""
        return await self._named(partial(self.images, [name]), "image", name)

    async def key_pairs(self) -> list[str]:
        """The names of the user's key pairs."""
        return sorted(await self._public_keys())

    async def public_key(self, name: str) -> str:
        """The public key of a key pair. Raises `Refusal` if there is none."""
        keys = await self._public_keys()
        if name not in keys:
            available = ", ".join(sorted(keys)) or "none"
            raise Refusal(
                f"key pair {name} does not exist", where=f"cloud {self._calls.cloud}", fix=f"available: {available}"
            )
        return keys[name]

    async def zones(self) -> list[str]:
        """The names of the availability zones that accept servers."""
        return await self._calls.query(
            lambda cloud: sorted(
                zone.name for zone in cloud.compute.availability_zones() if (zone.state or {}).get("available", True)
            )
        )

    async def _unlisted(self, name: str) -> list[Image]:
        """Community images and hidden images, which Glance lists only on request.

        Source: https://docs.openstack.org/api-ref/image/v2/, "Image visibility" and "List images".
        """
        try:
            return await self._calls.query(lambda cloud: _usable([cloud.image.get_image(name)]))
        except NotFound:
            queries: list[dict[str, Any]] = [{"visibility": "community"}, {"is_hidden": True}]
            listed = [partial(_listed, name=name, **query) for query in queries]
            return [unlisted for images in await asyncio.gather(*map(self._calls.query, listed)) for unlisted in images]

    async def _public_keys(self) -> Mapping[str, str]:
        async with self._keys_once:
            if self._keys is None:
                self._keys = await self._calls.query(_key_pairs)
        return self._keys

    async def _named(self, offered: Callable[[], Awaitable[Sequence[Offer]]], kind: str, name: str) -> Offer:
        matching = [offer for offer in await offered() if name in (offer.name, offer.id)]
        if not matching:
            available = ", ".join(sorted({offer.name for offer in await offered()})) or "none"
            raise Refusal(
                f"{kind} {name} does not exist", where=f"cloud {self._calls.cloud}", fix=f"choose one of {available}"
            )
        return max(matching, key=lambda offer: offer.created)


def _listed(cloud: Connection, name: str, **query: Any) -> list[Image]:
    return [candidate for candidate in _usable(cloud.image.images(name=name, **query)) if candidate.name == name]


def _usable(images: Iterable[Any]) -> list[Image]:
    return sorted(
        (image(candidate) for candidate in images if candidate.status == "active"), key=lambda candidate: candidate.name
    )


def _key_pairs(cloud: Connection) -> dict[str, str]:
    """Public keys by the names of their pairs."""
    return {pair.name: pair.public_key or "" for pair in cloud.compute.keypairs()}


def flavor(sdk_flavor: Any) -> Flavor:
    """The record of a flavor from the SDK."""
    return Flavor(sdk_flavor.id, sdk_flavor.name, sdk_flavor.vcpus or 0, sdk_flavor.ram or 0, sdk_flavor.disk or 0)


def image(sdk_image: Any) -> Image:
    """The record of an image from the SDK, with the properties set by its publisher."""
    properties = {key: str(value) for key, value in (sdk_image.properties or {}).items() if value is not None}
    for key in ("os_distro", "os_version", "architecture", "os_type"):
        value = getattr(sdk_image, key, None)
        if value:
            properties[key] = str(value)
    return Image(
        id=sdk_image.id,
        name=sdk_image.name or sdk_image.id,
        min_disk=sdk_image.min_disk or 0,
        min_ram=sdk_image.min_ram or 0,
        size=sdk_image.size or 0,
        created=sdk_image.created_at or "",
        properties=tuple(sorted(properties.items())),
    )


def _sorted(flavors: Iterable[Flavor]) -> list[Flavor]:
    return sorted(flavors, key=lambda candidate: (candidate.ram, candidate.vcpus, candidate.disk, candidate.name))
