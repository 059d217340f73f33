"""Chooses an image, a flavor and a network from those of an OpenStack project."""

from __future__ import annotations

import re
from collections.abc import Sequence
from ipaddress import IPv4Network
from typing import Any, TypeVar

from core.api.home.choices import CloudChoices, Flavor, Image
from core.api.home.init import Inquiry
from core.backend.init.document import ProposedEnvironment
from core.backend.init.interview import Interview
from core.backend.init.layout import Layout
from core.model.schema.name_patterns import MAX_MACHINES
from core.providers.openstack.client.configuration import ask_for_secrets
from core.providers.openstack.objects.architecture import image_architecture
from core.providers.openstack.preflight.checks import quota_obstacles
from core.providers.systems import SUPPORTED, SYSTEMS, check_system, stated_system
from core.support.errors import Refusal
from core.support.spelling import counted

Offer = TypeVar("Offer", Flavor, Image)

_CODE_NAMES = {"bookworm": "debian 12", "trixie": "debian 13", "jammy": "ubuntu 22.04", "noble": "ubuntu 24.04"}
_NAMED_SYSTEM = re.compile(r"(debian|ubuntu)[a-z /_-]*?(\d\d)(?:[._-]?(04|10))?(?!\d)")
_OTHER_PROCESSOR = re.compile(r"arm|aarch|i686|ppc|riscv|s390")
_SPECIAL_FLAVOR = re.compile(r"gpu|win|metal|arm", re.IGNORECASE)

_CLUSTER_SIZES, _DOCKER_SIZES = ((2, 3800), (2, 1900), (1, 1900)), ((1, 1900), (1, 0))
"""Flavor sizes as processors and MiB of memory, from comfortable to minimal.

Some clouds count 2 GB as less than 2048 MiB.
"""

_BOOT_VOLUME = 20


async def ask_for_login(interview: Interview, cloud: str, region: str | None) -> None:
    """Ask for the secrets that the cloud's entry leaves out, if there is somebody to ask."""
    explanation = ("It is not stored: commands ask again, and the console reads a variable such as $OS_PASSWORD.",)
    if interview.can_ask:
        await ask_for_secrets(cloud, region, lambda title: interview.answer(Inquiry(title, explanation, "secret")))


async def survey_cloud(interview: Interview, choices: CloudChoices) -> ProposedEnvironment:
    """Choose the image, flavor, network and number of servers in a cloud project.

    Raises `Refusal` if the project lacks something, or its quotas are too small.
    """
    request = interview.request
    image = await _image(interview, choices.images)
    flavor = _flavor(interview, choices.flavors, image)
    network = await _network(interview, choices)
    servers = request.servers or (1 if request.docker else int(await interview.answer(_SERVERS)))
    floating = 0 if "reach" in network else servers if request.docker else servers - Layout.of(servers).workers
    _check_quotas(interview, choices, flavor, servers, floating)
    provider: dict[str, Any] = {"kind": "openstack", "cloud": request.cloud, "image": request.image or image.name}
    provider["flavor"] = flavor.name
    if volume := _boot_volume(flavor, image):
        provider["boot_volume"] = volume
    return ProposedEnvironment(provider | network | {"access": await _access(interview)}, servers)


def image_system(image: Image) -> str:
    """The system that an image's properties state, or else its name; "" if neither does."""
    properties, name = dict(image.properties), image.name.lower()
    if stated := stated_system(properties.get("os_distro", ""), properties.get("os_version", "")):
        return stated
    if match := _NAMED_SYSTEM.search(name):
        return f"debian {match[2]}" if match[1] == "debian" else f"ubuntu {match[2]}.{match[3] or '04'}"
    return next((system for word, system in _CODE_NAMES.items() if word in name), "")


def _rank(image: Image) -> tuple[bool, bool, int, int]:
    """The sort key of images: x86 first, then those of `gondolier image`, the best tested system, the shortest name."""
    is_other = bool(_OTHER_PROCESSOR.search(image_architecture(image) or image.name.lower()))
    return is_other, "gondolier" not in image.name, list(SYSTEMS).index(image_system(image)), len(image.name)


async def _image(interview: Interview, images: Sequence[Image]) -> Image:
    newest = sorted(images, key=lambda image: image.created, reverse=True)
    if name := interview.request.image:
        image = _named("image", name, newest)
    elif supported := [image for image in newest if image_system(image) in SYSTEMS]:
        image = min(supported, key=_rank)
    else:
        image = await _unlabelled_image(interview, [image for image in newest if not image_system(image)])
    if system := image_system(image):
        check_system(f"image {image.name}", system, ())
        interview.tell("image", f"{image.name}, with {system.capitalize()}")
    else:
        interview.tell("image", f"{image.name} does not say its system; it must be one of {SUPPORTED}", "warning")
    return image


async def _unlabelled_image(interview: Interview, images: Sequence[Image]) -> Image:
    if not images:
        raise Refusal("the project has no image of a supported system", fix=f"upload one of {SUPPORTED}")
    explanation = f"No image says that it has one of {SUPPORTED}."
    name = await _one_of(interview, "Image", explanation, sorted({image.name for image in images}))
    return _named("image", name, images)


def _flavor(interview: Interview, flavors: Sequence[Flavor], image: Image) -> Flavor:
    name, sizes = interview.request.flavor, _DOCKER_SIZES if interview.request.docker else _CLUSTER_SIZES
    candidates = [_named("flavor", name, flavors)] if name else flavors
    usable = [flavor for flavor in candidates if flavor.ram >= image.min_ram and not flavor.shortfall(_BOOT_VOLUME)]
    usable.sort(key=lambda flavor: _downtime(flavor, image))
    fitting = (flavor for vcpus, ram in sizes for flavor in usable if flavor.vcpus >= vcpus and flavor.ram >= ram)
    if (flavor := next(fitting, None)) is None:
        what = f"flavor {name} is too small" if name else "every flavor is too small"
        raise Refusal(what, fix=f"use one with {max(2048, image.min_ram)} MiB of memory")
    disk = f"a boot volume of {volume} GiB" if (volume := _boot_volume(flavor, image)) else f"{flavor.disk} GiB of disk"
    interview.tell("flavor", f"{flavor.name}, with {counted(flavor.vcpus, 'vCPU')}, {flavor.ram} MiB of memory, {disk}")
    return flavor


def _downtime(flavor: Flavor, image: Image) -> tuple[int, ...]:
    is_special, needs_volume = bool(_SPECIAL_FLAVOR.search(flavor.name)), bool(_boot_volume(flavor, image))
    return is_special, flavor.ram, flavor.vcpus, needs_volume, flavor.disk


def _boot_volume(flavor: Flavor, image: Image) -> int:
    """The size in GiB of the boot volume that is needed if the flavor's disk is missing or too small, else 0."""
    return max(_BOOT_VOLUME, image.min_disk) if flavor.shortfall() or flavor.disk < image.min_disk else 0


async def _network(interview: Interview, choices: CloudChoices) -> dict[str, str]:
    external, names = choices.external_networks, (*choices.external_networks, *choices.networks)
    if not names:
        raise Refusal("the project sees no network", fix="ask the cloud's operator for an external network")
    explanation = "The network from which the servers get the addresses that you connect to."
    name = interview.request.network or await _one_of(interview, "Network", explanation, external or names)
    if name not in names:
        raise Refusal(f"network {name} does not exist", fix=f"choose one of {', '.join(names)}")
    if name in external:
        interview.tell("network", f"a new one, with floating addresses from {name}")
        return {"external_network": name}
    interview.tell("network", f"{name} has no floating addresses: this computer needs a route to it", "warning")
    return {"network": name, "reach": "direct"}


def _check_quotas(interview: Interview, choices: CloudChoices, flavor: Flavor, servers: int, floating: int) -> None:
    sizes = {"vCPUs": servers * flavor.vcpus, "MiB of memory": servers * flavor.ram}
    for obstacle in quota_obstacles(choices.quotas, {"servers": servers, **sizes, "floating addresses": floating}):
        interview.reject(f"cloud {interview.request.cloud}", Refusal(obstacle.what, fix=obstacle.fix))
    interview.stop_after_errors()


async def _access(interview: Interview) -> list[str]:
    text = " ".join(interview.request.access) or await interview.answer(_ACCESS, "--access ADDRESS")
    if problem := _check_networks(text):
        raise Refusal(f"`{text}` is not a valid network", fix=problem)
    return _parse_networks(text)


async def _one_of(interview: Interview, title: str, explanation: str, names: Sequence[str]) -> str:
    inquiry = Inquiry(title, (explanation,), "choice", choices=tuple(names))
    return names[0] if len(names) == 1 else await interview.answer(inquiry, f"--{title.lower()}")


def _named(kind: str, name: str, offers: Sequence[Offer]) -> Offer:
    for offer in offers:
        if name in (offer.name, offer.id):
            return offer
    names = ", ".join(sorted({offer.name for offer in offers})) or "none"
    raise Refusal(f"the project lists no {kind} {name}", fix=f"choose one of {names}")


def _parse_networks(text: str) -> list[str]:
    return [str(IPv4Network(word)) for word in re.split(r"[, ]+", text)]


def _check_networks(text: str) -> str:
    try:
        _parse_networks(text)
    except ValueError:
        return "write IPv4 addresses or networks, such as 203.0.113.0/24"
    return ""


def _check_count(text: str) -> str:
    return "" if text in map(str, range(1, MAX_MACHINES + 1)) else f"write a number from 1 to {MAX_MACHINES}"


_SERVERS = Inquiry(
    "Number of servers", ("One does everything; three survive the loss of one.",), default="1", check=_check_count
)
_ACCESS = Inquiry(
    "Your address",
    (
        "Who may reach SSH and the Kubernetes API?",
        "Give this computer's address as the cloud sees it, or 0.0.0.0/0 for everyone.",
    ),
    check=_check_networks,
)
