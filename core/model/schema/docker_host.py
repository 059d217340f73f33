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
    """A machine with Docker and its applications."""

    kind: Literal["DockerStandaloneHost"] = Field("DockerStandaloneHost", description="DockerStandaloneHost")
    """A machine with Docker, without Kubernetes."""
    name: DnsLabel
    """The component's name, unique in the environment. Example: `web`."""
    hostname: DnsLabel | None = None
    """The machine's name; changing it replaces the machine. Default: the name. Example: `docker-1`."""
    floating_ip: Boolean = Field(True, description="true or false")
    """On OpenStack, whether each machine gets an address that is reachable from outside."""
    metadata_service: Boolean = Field(False, description="true or false")
    """Whether containers reach the cloud's metadata service, which may have the machine's keys."""
    applications: tuple[Application, ...] = Field((), description="a list of applications, each with name, image")
    """The [containers](#application) to run; names have at least two characters, and limits are at least `6Mi` of
    memory and `10m` of CPU time."""
    registry: Registry = Field(Registry(), description="a mapping with host, mirror, ca, credentials")
    """Your own registry or mirror of container images, as for a [cluster](#kubernetescluster)."""
    http_proxy: ProxyUrl | None = None
    """The proxy through which machines get images and packages; containers do not get it."""
    no_proxy: NoProxy = ()
    """What machines reach without the proxy."""
    container_cidr: ServiceNetwork = "172.29.240.0/24"
    """The applications' network, from /12 to /28, in which each has a fixed address."""
    bridge_cidr: ServiceNetwork | None = None
    """The network, from /12 to /28, of the containers that others start on this host. Default: selected by Docker,
    usually `172.17.0.0/16`."""
    instance: Instance = Field(Instance(), description="a mapping with flavor, image, key_pair, availability_zone")
    """On OpenStack: settings in place of the provider's, as for a cluster."""
    alerts: Alerts | None = Field(None, description="a mapping with webhook, format, heartbeat")
    """Has the machine report outages and full disks, with the same fields as a cluster."""
    packages: Packages = ()
    """Packages to install with apt, as in a cluster's [machine settings](#machine-settings). Example: `[open-iscsi,
    nfs-common]`."""
    sysctls: Sysctls = Field(default_factory=dict)
    """Kernel settings, now and at each boot. Example: `vm.max_map_count=262144`."""
    modules: Modules = ()
    """Kernel modules to load, now and at each boot. Example: `[iscsi_tcp]`."""
    files: Files = ()
    """Files to put on the machines; one that leaves the list is removed, or gets its former content back."""
    units: Units = ()
    """Units of systemd to enable and start. Example: `[iscsid]`."""

    @property
    def machine(self) -> str:
        """The name of its machine."""
        return self.hostname or self.name
