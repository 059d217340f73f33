"""The choices that a form offers for a cloud: flavors, images, networks, quotas."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

MIN_VCPUS, MIN_RAM, MIN_DISK = 1, 1024, 10
"""The minimum for a machine: processors, MiB of memory, GiB of disk."""


@dataclass(frozen=True, slots=True)
class Flavor:
    """A server size; `ram` in MiB, `disk` in GiB, 0 if the boot volume determines it."""

    id: str
    name: str
    vcpus: int
    ram: int
    disk: int
    created: str = ""

    def shortfall(self, volume: int | None = None) -> str:
        """Where it is below the minimum, "" if it is large enough; a boot `volume` (GiB) replaces its own disk."""
        disk = volume if volume is not None else self.disk
        lacking = [
            f"{amount} {unit} of {minimum}"
            for amount, minimum, unit in (
                (self.vcpus, MIN_VCPUS, "vCPUs"),
                (self.ram, MIN_RAM, "MiB of memory"),
                (disk, MIN_DISK, "GiB of disk"),
            )
            if amount < minimum
        ]
        return ", ".join(lacking)


def matches(words: str, name: str, properties: Iterable[tuple[str, str]] = ()) -> bool:
    """Whether each word is part of the name, or one of the properties as `KEY=VALUE`."""
    assignments = {f"{key}={value}".lower() for key, value in properties}
    return all(word in name.lower() or word in assignments for word in words.lower().split())


@dataclass(frozen=True, slots=True)
class Image:
    """An image; `min_disk` in GiB, `min_ram` in MiB, `size` in bytes, `properties` as set by its publisher."""

    id: str
    name: str
    min_disk: int = 0
    min_ram: int = 0
    size: int = 0
    created: str = ""
    properties: tuple[tuple[str, str], ...] = ()

    def matches(self, words: str) -> bool:
        """Whether each word is part of its name, or one of its properties as `KEY=VALUE`."""
        return matches(words, self.name, self.properties)


@dataclass(frozen=True, slots=True)
class Quota:
    """A quota of the project and its usage; `limit` is None if it is unlimited."""

    name: str
    used: int
    limit: int | None

    @property
    def free(self) -> int | None:
        """The unused amount, None if it is unlimited."""
        return None if self.limit is None else max(0, self.limit - self.used)

    @property
    def share(self) -> float:
        """The used share, from 0 to 1."""
        return min(1.0, self.used / self.limit) if self.limit else float(self.limit == 0)


@dataclass(frozen=True, slots=True)
class CloudChoices:
    """Everything that a form for an environment in a cloud can offer; networks by name."""

    flavors: tuple[Flavor, ...]
    images: tuple[Image, ...]
    key_pairs: tuple[str, ...]
    zones: tuple[str, ...]
    networks: tuple[str, ...]
    external_networks: tuple[str, ...]
    quotas: tuple[Quota, ...]

    def quota(self, name: str) -> Quota | None:
        """The quota with this name, if any."""
        return next((quota for quota in self.quotas if quota.name == name), None)
