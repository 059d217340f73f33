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

_GIB = 1024**3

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

    async def images(self, wanted: Collection[str] = ()) -> Sequence[Image]:
        """All usable images, sorted by name; those `wanted`, by name or id, are found even if the list omits them."""
        async with self._images_once:
            if self._images is None:
                self._images = await self._calls.query(lambda cloud: _usable(cloud.image.images(status="active")))
            known = {word for one in self._images for word in (one.name, one.id)}
            for name in {*wanted} - known - {""}:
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
            known = ", ".join(sorted(keys)) or "none"
            raise Refusal(
                f"key pair {name} does not exist", where=f"cloud {self._calls.cloud}", fix=f"available: {known}"
            )
        return keys[name]

    async def zones(self) -> list[str]:
        """The names of the availability zones that accept servers."""
        return await self._calls.query(
            lambda cloud: sorted(
                one.name for one in cloud.compute.availability_zones() if (one.state or {}).get("available", True)
            )
        )

    async def _unlisted(self, name: str) -> list[Image]:
        """Community images and hidden images, which Glance lists only on request.

        Source: https://docs.openstack.org/api-ref/image/v2/, "Image visibility" and "List images".
        """
        try:
            return await self._calls.query(lambda cloud: _usable([cloud.image.get_image(name)]))
        except NotFound:
            more: list[dict[str, Any]] = [{"visibility": "community"}, {"is_hidden": True}]
            listed = [partial(_listed, name=name, **query) for query in more]
            return [one for found in await asyncio.gather(*map(self._calls.query, listed)) for one in found]

    async def _public_keys(self) -> Mapping[str, str]:
        async with self._keys_once:
            if self._keys is None:
                self._keys = await self._calls.query(_key_pairs)
        return self._keys

    async def _named(self, offered: Callable[[], Awaitable[Sequence[Offer]]], kind: str, name: str) -> Offer:
        found = [one for one in await offered() if name in (one.name, one.id)]
        if not found:
            known = ", ".join(sorted({one.name for one in await offered()})) or "none"
            raise Refusal(
                f"{kind} {name} does not exist", where=f"cloud {self._calls.cloud}", fix=f"choose one of {known}"
            )
        return max(found, key=lambda one: one.created)


def _listed(cloud: Connection, name: str, **query: Any) -> list[Image]:
    return [one for one in _usable(cloud.image.images(name=name, **query)) if one.name == name]


def _usable(images: Iterable[Any]) -> list[Image]:
    return sorted((image(one) for one in images if one.status == "active"), key=lambda one: one.name)


def _key_pairs(cloud: Connection) -> dict[str, str]:
    """Public keys by the names of their pairs."""
    return {one.name: one.public_key or "" for one in cloud.compute.keypairs()}


def flavor(one: Any) -> Flavor:
    """The record of a flavor from the SDK."""
    return Flavor(one.id, one.name, one.vcpus or 0, one.ram or 0, one.disk or 0)


def image(one: Any) -> Image:
    """The record of an image from the SDK, with the properties set by its publisher."""
    said = {key: str(value) for key, value in (one.properties or {}).items() if value is not None}
    for key in ("os_distro", "os_version", "architecture", "os_type"):
        value = getattr(one, key, None)
        if value:
            said[key] = str(value)
    return Image(
        id=one.id,
        name=one.name or one.id,
        min_disk=one.min_disk or 0,
        min_ram=one.min_ram or 0,
        size=one.size or 0,
        created=one.created_at or "",
        properties=tuple(sorted(said.items())),
    )


def _sorted(flavors: Iterable[Flavor]) -> list[Flavor]:
    return sorted(flavors, key=lambda one: (one.ram, one.vcpus, one.disk, one.name))
