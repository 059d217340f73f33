"""Compares the machines' specs with what the cloud offers and with its remaining quotas, without any calls."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from core.api.home.choices import MIN_DISK, Flavor, Image, Quota
from core.providers.base import MachineSpec, Obstacle
from core.providers.openstack.preflight.quotas import GROUP_MEMBERS
from core.providers.openstack.preflight.reusable import ReusableResources

_UNKNOWN = "nothing"

Offer = TypeVar("Offer", Flavor, Image)


@dataclass(frozen=True, slots=True)
class CloudCapacity:
    """The cloud's flavors, images, key pairs, zones and quotas."""

    flavors: Sequence[Flavor]
    images: Sequence[Image]
    key_pairs: Sequence[str]
    zones: Sequence[str]
    quotas: Sequence[Quota]


@dataclass(frozen=True, slots=True)
class Demand:
    """How much of each quota the machines need in addition to the current usage."""

    amounts: Mapping[str, int]
    largest_group: int = 0
    reasons: tuple[str, ...] = field(default=())


def demand(
    specs: Sequence[MachineSpec],
    flavors: Sequence[Flavor],
    *,
    reusable: ReusableResources,
    infrastructure: Mapping[str, int],
    volume: int | None,
) -> Demand:
    """What these machines need in addition to `reusable` resources; `infrastructure` counts what is missing of it."""
    chosen = [flavor for flavor in (_find(flavors, _option(spec, "flavor")) for spec in specs) if flavor is not None]
    members = Counter(spec.component for spec in specs)
    amounts = {
        "servers": len(specs),
        "vCPUs": sum(flavor.vcpus for flavor in chosen),
        "MiB of memory": sum(flavor.ram for flavor in chosen),
        "ports": max(0, len(specs) - reusable.ports) + infrastructure.get("ports", 0),
        "floating addresses": max(0, sum(_option(spec, "floating") == "true" for spec in specs) - reusable.addresses),
        "volumes": len(specs) if volume else 0,
        "GiB of volumes": len(specs) * (volume or 0),
    }
    amounts |= {name: amounts.get(name, 0) + count for name, count in infrastructure.items() if name != "ports"}
    largest = max((count + reusable.servers.get(component, 0) for component, count in members.items()), default=0)
    return Demand(amounts, largest)


def obstacles(
    specs: Sequence[MachineSpec], capacity: CloudCapacity, needed: Demand, *, volume: int | None, grouped: bool
) -> list[Obstacle]:
    """All obstacles, each once, with numbers and a fix."""
    all_obstacles = [
        *_flavor_obstacles(specs, capacity, volume),
        *_image_obstacles(specs, capacity, volume),
        *_name_obstacles(specs, "key_pair", "key pair", capacity.key_pairs),
        *_name_obstacles(specs, "availability_zone", "availability zone", capacity.zones),
        *quota_obstacles(capacity.quotas, needed.amounts),
    ]
    if grouped:
        all_obstacles += _group_obstacles(capacity.quotas, needed.largest_group)
    return all_obstacles


def _flavor_obstacles(specs: Sequence[MachineSpec], capacity: CloudCapacity, volume: int | None) -> Iterable[Obstacle]:
    for name in _values(specs, "flavor"):
        flavor = _find(capacity.flavors, name)
        if flavor is None:
            available = (
                ", ".join(candidate.name for candidate in capacity.flavors if not candidate.shortfall(volume))
                or "none is large enough"
            )
            yield Obstacle(f"flavor {name} does not exist", f"choose a flavor: {available}")
        elif lacking := flavor.shortfall(volume):
            # Flavors without a disk are meant for servers that boot from volumes.
            bare = volume is None and not flavor.disk and not flavor.shortfall(MIN_DISK)
            fix = f"set provider.boot_volume to {MIN_DISK} or more" if bare else "choose a larger flavor"
            yield Obstacle(f"flavor {name} is too small for a machine: {lacking}", fix)


def _image_obstacles(specs: Sequence[MachineSpec], capacity: CloudCapacity, volume: int | None) -> Iterable[Obstacle]:
    pairs = dict.fromkeys((_option(spec, "image"), _option(spec, "flavor")) for spec in specs)
    missing: set[str] = set()
    for image_name, flavor_name in pairs:
        image, flavor = _find(capacity.images, image_name), _find(capacity.flavors, flavor_name)
        if image is None and image_name not in missing:
            missing.add(image_name)
            available = ", ".join(sorted({candidate.name for candidate in capacity.images})) or "none"
            yield Obstacle(f"image {image_name or _UNKNOWN} does not exist", f"choose an image: {available}")
        if image is not None and flavor is not None:
            yield from _image_fit(image, flavor, volume)


def _image_fit(image: Image, flavor: Flavor, volume: int | None) -> Iterable[Obstacle]:
    disk = volume if volume is not None else flavor.disk
    if 0 < disk < image.min_disk:
        message = f"image {image.name} needs {image.min_disk} GiB of disk, but has {disk}"
        yield Obstacle(message, "choose a larger flavor, or set boot_volume")
    if flavor.ram < image.min_ram:
        message = f"image {image.name} needs {image.min_ram} MiB of memory, flavor {flavor.name} has {flavor.ram}"
        yield Obstacle(message, "choose a larger flavor")


def _name_obstacles(
    specs: Sequence[MachineSpec], option: str, label: str, available: Sequence[str]
) -> Iterable[Obstacle]:
    for name in _values(specs, option):
        if name not in available:
            yield Obstacle(f"{label} {name} does not exist", f"available: {', '.join(available) or 'none'}")


def quota_obstacles(quotas: Sequence[Quota], amounts: Mapping[str, int]) -> Iterable[Obstacle]:
    for quota in quotas:
        needed = amounts.get(quota.name, 0)
        if quota.free is not None and needed > quota.free:
            message = f"quota of {quota.name}: {needed} more needed, {quota.free} of {quota.limit} left"
            yield Obstacle(message, f"request {quota.used + needed}, declare less, or remove something")


def _group_obstacles(quotas: Sequence[Quota], largest: int) -> Iterable[Obstacle]:
    for quota in quotas:
        if quota.name == GROUP_MEMBERS and quota.limit is not None and largest > quota.limit:
            message = f"quota of {quota.name}: {largest} needed, {quota.limit} allowed"
            yield Obstacle(message, f"request {largest}, or set anti_affinity to none")


def _values(specs: Sequence[MachineSpec], option: str) -> list[str]:
    return [name for name in dict.fromkeys(_option(spec, option) for spec in specs) if name]


def _option(spec: MachineSpec, name: str) -> str:
    return dict(spec.options).get(name, "")


def _find(offers: Sequence[Offer], name: str) -> Offer | None:
    return next((offer for offer in offers if name in (offer.name, offer.id)), None)
