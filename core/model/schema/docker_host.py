"""The model of a standalone machine that runs containers with Docker."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from core.model.base import BaseComponent, Boolean
from core.model.schema.container import Application
from core.model.schema.duties import Alerts
from core.model.schema.machine_settings import Files, Instance, Modules, Packages, Sysctls, Units
from core.model.schema.registry import Registry
from core.model.schema.strings import DnsLabel, NoProxy, ProxyUrl, ServiceNetwork

FIRST_ADDRESS = 10
"""The index of the first application's address in their network."""


class DockerStandaloneHost(BaseComponent):
    """A machine with Docker and its applications; `hostname` defaults to the component's name.

    `container_cidr` is the network that the applications share. `bridge_cidr` is that of Docker's default bridge; if it
    is not set, Docker selects it, usually 172.17.0.0/16.
    """

    kind: Literal["DockerStandaloneHost"] = Field("DockerStandaloneHost", description="DockerStandaloneHost")
    name: DnsLabel
    hostname: DnsLabel | None = None
    floating_ip: Boolean = Field(True, description="true or false")
    metadata_service: Boolean = Field(False, description="true or false")
    applications: tuple[Application, ...] = Field((), description="a list of applications, each with name, image")
    registry: Registry = Field(Registry(), description="a mapping with host, mirror, ca, credentials")
    http_proxy: ProxyUrl | None = None
    no_proxy: NoProxy = ()
    container_cidr: ServiceNetwork = "172.29.240.0/24"
    bridge_cidr: ServiceNetwork | None = None
    instance: Instance = Field(Instance(), description="a mapping with flavor, image, key_pair, availability_zone")
    alerts: Alerts | None = Field(None, description="a mapping with webhook, format, heartbeat")
    packages: Packages = ()
    sysctls: Sysctls = Field(default_factory=dict)
    modules: Modules = ()
    files: Files = ()
    units: Units = ()

    @property
    def machine(self) -> str:
        """The name of its machine."""
        return self.hostname or self.name
