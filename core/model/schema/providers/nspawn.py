"""The provider `nspawn` in a document."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from typing import ClassVar, Literal

from pydantic import Field

from core.model.base import Number, Path
from core.model.contradiction import Contradiction
from core.model.schema.components import Components
from core.model.schema.providers.base import ProviderModel
from core.model.schema.providers.subnet import subnet_contradictions
from core.model.schema.strings import FilePath, Subnet

_RESERVED = 3
"""Reserved addresses of a subnet: those of the network and the bridge, and the broadcast address."""


class Nspawn(ProviderModel):
    """Machines on the local host with systemd-nspawn."""

    FIXED: ClassVar[tuple[str, ...]] = ("subnet", "bridge")

    kind: Literal["nspawn"] = Field("nspawn", description="nspawn")
    subnet: Subnet = "10.77.0.0/24"
    """The machines' addresses, from number 11 up: a private IPv4 network of /24 or larger to which this computer has no
    route."""
    bridge: str | None = Field(
        None,
        pattern=r"^[a-z][a-z0-9-]{0,14}$",
        description="an interface's name of at most 15 lower-case letters, digits and dashes",
    )
    """The network interface that is created to connect the machines; an unused name of at most 15 characters. Default:
    derived. Example: `br-lab`."""
    image: FilePath | None = Field(
        None, description="the path of a root archive or directory: absolute, or beginning with `~/`"
    )
    """A root file system of Debian 12 with systemd and openssh-server, as a tar archive or directory; without it, one
    is built. Default: created by debootstrap. Example: `~/debian-12.tar`."""
    memory: str | None = Field(
        None, pattern=r"^[1-9][0-9]{0,11}[KMGT]?$", description="an amount of memory with K, M, G or T, as 2G"
    )
    """The memory limit of each machine, with K, M, G or T. Default: no limit."""
    cpus: Number | None = Field(None, ge=0.1, le=1024, description="a number of processors from 0.1 to 1024")
    """The processor limit of each machine. Default: no limit. Example: `2`."""

    @property
    def assigned_subnet(self) -> str:
        return self.subnet

    def machine_networks(self) -> Iterator[tuple[Path, IPv4Network]]:
        yield ("provider", "subnet"), IPv4Network(self.subnet)

    def contradictions(self, components: Components) -> Iterator[Contradiction]:
        yield from subnet_contradictions(components, self.subnet, _RESERVED)
