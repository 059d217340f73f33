"""Finds settings of a Docker host that Docker would reject after its machine was created. Sources are paths in moby."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from urllib.parse import urlsplit

from core.agent.common.quantities import memory_bytes, nano_processors
from core.model.base import Path, dotted_path
from core.model.contradiction import Contradiction
from core.model.schema.container import Application, ClaimVolume, HostPathVolume
from core.model.schema.docker_host import FIRST_ADDRESS, DockerStandaloneHost
from core.model.schema.providers import ProviderModel
from core.model.schema.strings import is_address, is_dns_name
from core.support.spelling import counted

_MIN_NAME_LENGTH = 2
"""For names of containers and volumes: `[a-zA-Z0-9][a-zA-Z0-9_.-]+` (daemon/names/names.go)."""

DEFAULT_BRIDGE_CIDR = "172.17.0.0/16"
"""The default range of Docker's bridge, unless it is configured or conflicts with the machine's routes."""

_MIN_MEMORY = 6 * 2**20
"""`linuxMinMemory` in daemon/daemon_unix.go."""

_MIN_NANO_CPUS = 10**7
"""A hundredth of a processor: the kernel does not accept a quota below 1 ms of Docker's period of 100 ms
(`verifyPlatformContainerResources` in daemon/daemon_unix.go).
"""


def docker_contradictions(
    host: DockerStandaloneHost, base_path: Path, provider: ProviderModel
) -> Iterator[Contradiction]:
    """Find all contradictions of a Docker host; `base_path` is its path in the document."""
    yield from _check_mirror(host, base_path)
    yield from _check_ranges(host, base_path, provider)
    for index, application in enumerate(host.applications):
        application_path = (*base_path, "applications", index)
        yield from _check_name_length((*application_path, "name"), application.name)
        yield from _check_limits(application, application_path)
        for path, volume in application.volumes.items():
            if isinstance(volume, HostPathVolume) and ":" in volume.path:
                allowed = "a path without `:` for Docker"
                yield Contradiction((*application_path, "volumes", path, "path"), f'"{volume.path}"', allowed)
            if isinstance(volume, ClaimVolume):
                yield from _check_name_length((*application_path, "volumes", path, "claim"), volume.claim)


def _check_ranges(host: DockerStandaloneHost, base_path: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    containers, bridge = (*base_path, "container_cidr"), (*base_path, "bridge_cidr")
    network = IPv4Network(host.container_cidr)
    capacity = max(0, network.num_addresses - 1 - FIRST_ADDRESS)
    if capacity < len(host.applications):
        actual = f"{network}, which has room for {counted(capacity, 'application')}"
        yield Contradiction(containers, actual, f"a range with room for {len(host.applications)}")
    if network.overlaps(IPv4Network(host.bridge_cidr or DEFAULT_BRIDGE_CIDR)):
        actual = f"{network}, which overlaps the range of Docker's bridge, {host.bridge_cidr or DEFAULT_BRIDGE_CIDR}"
        yield Contradiction(containers, actual, "a range that does not overlap `bridge_cidr`", (bridge,))
    for path, cidr in ((containers, host.container_cidr), (bridge, host.bridge_cidr)):
        for network_path, machine_network in provider.machine_networks():
            if cidr and IPv4Network(cidr).overlaps(machine_network):
                actual = f"{cidr}, which overlaps the machines' {machine_network}"
                yield Contradiction(
                    path, actual, f"a range that does not overlap {dotted_path(network_path)}", (network_path,)
                )


def _check_name_length(path: Path, name: str) -> Iterator[Contradiction]:
    if len(name) < _MIN_NAME_LENGTH:
        yield Contradiction(
            path, f'"{name}"', f"a name with at least {_MIN_NAME_LENGTH} characters, as required by Docker"
        )


def _check_limits(application: Application, base_path: Path) -> Iterator[Contradiction]:
    limits, requests = application.resources.limits, application.resources.requests
    for field, amount in (("limits", limits.memory), ("requests", requests.memory)):
        if amount and memory_bytes(amount) < _MIN_MEMORY:
            allowed = "at least 6Mi, the minimum of Docker"
            yield Contradiction((*base_path, "resources", field, "memory"), f'"{amount}"', allowed)
    if limits.cpu and nano_processors(limits.cpu) < _MIN_NANO_CPUS:
        allowed = "at least 10m, the minimum of Docker"
        yield Contradiction((*base_path, "resources", "limits", "cpu"), f'"{limits.cpu}"', allowed)
    if limits.memory and requests.memory and memory_bytes(limits.memory) < memory_bytes(requests.memory):
        path, limit_path = (
            (*base_path, "resources", "requests", "memory"),
            (*base_path, "resources", "limits", "memory"),
        )
        yield Contradiction(path, f'"{requests.memory}"', f"at most the limit, {limits.memory}", (limit_path,))


def _check_mirror(host: DockerStandaloneHost, base_path: Path) -> Iterator[Contradiction]:
    """The daemon does not start if `ValidateMirror` or `validateHostPort` rejects the mirror (registry/config.go)."""
    if host.registry.mirror is None:
        return
    mirror = urlsplit(host.registry.mirror)
    name = mirror.hostname or ""
    if mirror.query or mirror.fragment or not (is_address(name) or is_dns_name(name)):
        allowed = "a URL with an IP address or a host name, without `?` and `#`"
        yield Contradiction((*base_path, "registry", "mirror"), f'"{host.registry.mirror}"', allowed)
