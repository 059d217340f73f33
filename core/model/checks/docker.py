"""Finds settings of a Docker host that Docker would reject after its machine was created. Sources are paths in moby."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from urllib.parse import urlsplit

from core.model.base import Path, dotted_path
from core.model.contradiction import Contradiction
from core.model.schema.container import Application, ClaimVolume, HostPathVolume
from core.model.schema.docker_host import FIRST_ADDRESS, DockerStandaloneHost
from core.model.schema.providers import ProviderModel
from core.model.schema.strings import is_address, is_dns_name
from core.support.quantities import memory_bytes, nano_processors

_SHORTEST_NAME = 2
"""For names of containers and volumes: `[a-zA-Z0-9][a-zA-Z0-9_.-]+` (daemon/names/names.go)."""

DEFAULT_BRIDGE_CIDR = "172.17.0.0/16"
"""The default range of Docker's bridge, unless it is configured or conflicts with the machine's routes."""

_LEAST_MEMORY = 6 * 2**20
"""`linuxMinMemory` in daemon/daemon_unix.go."""

_LEAST_TIME = 10**7
"""A hundredth of a processor: the kernel does not accept a quota below 1 ms of Docker's period of 100 ms
(`verifyPlatformContainerResources` in daemon/daemon_unix.go).
"""


def docker_contradictions(host: DockerStandaloneHost, here: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    """Find all contradictions of a Docker host; `here` is its path in the document."""
    yield from _mirror(host, here)
    yield from _ranges(host, here, provider)
    for index, application in enumerate(host.applications):
        where = (*here, "applications", index)
        yield from _check_name_length((*where, "name"), application.name)
        yield from _limits(application, where)
        for path, volume in application.volumes.items():
            if isinstance(volume, HostPathVolume) and ":" in volume.path:
                allowed = "a path without `:` for Docker"
                yield Contradiction((*where, "volumes", path, "path"), f'"{volume.path}"', allowed)
            if isinstance(volume, ClaimVolume):
                yield from _check_name_length((*where, "volumes", path, "claim"), volume.claim)


def _ranges(host: DockerStandaloneHost, here: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    containers, bridge = (*here, "container_cidr"), (*here, "bridge_cidr")
    own = IPv4Network(host.container_cidr)
    room = max(0, own.num_addresses - 1 - FIRST_ADDRESS)
    if room < len(host.applications):
        found = f"{own}, which has room for {room} applications"
        yield Contradiction(containers, found, f"a range with room for {len(host.applications)}")
    if own.overlaps(IPv4Network(host.bridge_cidr or DEFAULT_BRIDGE_CIDR)):
        found = f"{own}, which overlaps the range of Docker's bridge, {host.bridge_cidr or DEFAULT_BRIDGE_CIDR}"
        yield Contradiction(containers, found, "a range that does not overlap `bridge_cidr`", (bridge,))
    for path, range in ((containers, host.container_cidr), (bridge, host.bridge_cidr)):
        for other, theirs in provider.machine_networks():
            if range and IPv4Network(range).overlaps(theirs):
                found = f"{range}, which overlaps the machines' {theirs}"
                yield Contradiction(path, found, f"a range that does not overlap {dotted_path(other)}", (other,))


def _check_name_length(path: Path, name: str) -> Iterator[Contradiction]:
    if len(name) < _SHORTEST_NAME:
        yield Contradiction(
            path, f'"{name}"', f"a name with at least {_SHORTEST_NAME} characters, as required by Docker"
        )


def _limits(application: Application, here: Path) -> Iterator[Contradiction]:
    limits, requests = application.resources.limits, application.resources.requests
    for field, amount in (("limits", limits.memory), ("requests", requests.memory)):
        if amount and memory_bytes(amount) < _LEAST_MEMORY:
            allowed = "at least 6Mi, the minimum of Docker"
            yield Contradiction((*here, "resources", field, "memory"), f'"{amount}"', allowed)
    if limits.cpu and nano_processors(limits.cpu) < _LEAST_TIME:
        allowed = "at least 10m, the minimum of Docker"
        yield Contradiction((*here, "resources", "limits", "cpu"), f'"{limits.cpu}"', allowed)
    if limits.memory and requests.memory and memory_bytes(limits.memory) < memory_bytes(requests.memory):
        path, other = (*here, "resources", "requests", "memory"), (*here, "resources", "limits", "memory")
        yield Contradiction(path, f'"{requests.memory}"', f"at most the limit, {limits.memory}", (other,))


def _mirror(host: DockerStandaloneHost, here: Path) -> Iterator[Contradiction]:
    """The daemon does not start if `ValidateMirror` or `validateHostPort` rejects the mirror (registry/config.go)."""
    if host.registry.mirror is None:
        return
    mirror = urlsplit(host.registry.mirror)
    name = mirror.hostname or ""
    if mirror.query or mirror.fragment or not (is_address(name) or is_dns_name(name)):
        allowed = "a URL with an IP address or a host name, without `?` and `#`"
        yield Contradiction((*here, "registry", "mirror"), f'"{host.registry.mirror}"', allowed)
