"""Parses image names like Docker (`splitDockerDomain` in github.com/distribution/reference, normalize.go); no I/O."""

from __future__ import annotations

from collections.abc import Iterable
from urllib.parse import urlsplit

HUB = "docker.io"

_HUB_ALIASES = ("index.docker.io", "registry-1.docker.io")
"""Other names of Docker Hub, used in the settings of other programs."""


def with_tag(image: str) -> str:
    """An image's name with its tag; without one, Docker uses `latest`."""
    return image if ":" in image.rpartition("/")[2] or "@" in image else f"{image}:latest"


def with_registry(image: str) -> str:
    """An image's name with its registry; names without one are on Docker Hub."""
    first, slash, rest = image.partition("/")
    if slash and (set(first) & set(".:") or first == "localhost" or first != first.lower()):
        registry, path = registry_name(first), rest
    else:
        registry, path = HUB, image
    return f"{registry}/{path}" if "/" in path or registry != HUB else f"{registry}/library/{path}"


def full_name(image: str) -> str:
    """An image's name as a kubelet asks for it: with its registry, and its digest or else its tag."""
    name, at, digest = with_registry(with_tag(image)).partition("@")
    folder, _, last = name.rpartition("/")
    return f"{folder}/{last.partition(':')[0]}@{digest}" if at else name


def repository(image: str) -> str:
    """An image's name with its registry, and without tag and digest."""
    return full_name(image.partition("@")[0]).rpartition(":")[0]


def digest_among(names: Iterable[str], image: str) -> str:
    """Of the names by which a runtime knows an image, the digest in its own repository; "" if there is none."""
    return next((name.partition("@")[2] for name in names if "@" in name and repository(name) == repository(image)), "")


def in_mirror(image: str, mirror: str) -> str:
    """An image's name in a mirror, below the part of the mirror's path that follows `/v2/`."""
    url = urlsplit(mirror)
    prefix = f"{url.path.rstrip('/')}/".rpartition("/v2/")[2].lstrip("/")
    return f"{url.netloc}/{prefix}{full_name(image).partition('/')[2]}"


def registry_name(server: str) -> str:
    """A registry's name as used in image names, without scheme and path."""
    host = server.rpartition("://")[2].partition("/")[0]
    return HUB if host in _HUB_ALIASES else host


def image_prefix(server: str) -> str:
    """The prefix of the image names that a login applies to: its registry, and its path if it has one.

    As in the kubelet, a version of the registry's API is not part of the prefix (pkg/credentialprovider/keyring.go).
    """
    path = [part for part in server.rpartition("://")[2].split("/")[1:] if part]
    return f"{registry_name(server)}/{'/'.join(path[1:] if path[:1] in (['v1'], ['v2']) else path)}"
