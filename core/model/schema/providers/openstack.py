"""The provider `openstack` in a document."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Network
from typing import ClassVar, Literal

from pydantic import Field

from core.model.base import Integer, NonEmpty, Path
from core.model.contradiction import Contradiction
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.components import Components
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.machine_names import MachineName, machines
from core.model.schema.providers.base import Options, ProviderModel, Reach
from core.model.schema.providers.subnet import subnet_contradictions
from core.model.schema.ssh_login import SshLogin, login_contradictions
from core.model.schema.strings import Address, Line, LoginName, Network, Subnet

_RESERVED = 5
"""Reserved addresses of a subnet: those of the network, the router and the DHCP agents, and the broadcast address."""

_CHOICES = ("flavor", "image", "key_pair", "availability_zone")


class Bastion(SshLogin):
    """An existing machine through which the others are reached."""


class OpenStack(ProviderModel):
    """Servers of an OpenStack project; flavor, image, key pair and zone are defaults for every machine."""

    SERVES_CLUSTERS: ClassVar[bool] = True
    FIXED: ClassVar[tuple[str, ...]] = ("cloud", "region", "project", "network", "subnet", "router", "user")

    kind: Literal["openstack"] = Field("openstack", description="openstack")
    cloud: Line = Field(description="the name of a cloud in clouds.yaml, or envvars for the OS_* variables")
    """The cloud and your login to it: an entry of clouds.yaml, or `envvars`. Example: `mycloud`."""
    region: Line | None = Field(None, description="the name of a region")
    """Where everything is created, if the cloud has several regions. Default: the cloud's. Example: `RegionOne`."""
    project: Line | None = Field(None, description="the name of a project, where it is not the one of clouds.yaml")
    """The project that owns the machines, in the entry's domain; not with an application credential, which belongs to
    one project. Default: the cloud's. Example: `shop`."""
    network: Line | None = Field(None, description="the name or id of a network")
    """An existing network, by name or id, which is never changed. Of several IPv4 subnets, that with the range `subnet`
    is used, or else the first. Default: a new network. Example: `private`."""
    subnet: Subnet = "10.76.0.0/24"
    """The addresses of the network that is created: a private IPv4 network of /24 or larger."""
    router: Line | None = Field(None, description="the name or id of a router")
    """An existing router for the new network, by name or id; it only gets an interface there, until `destroy`. Default:
    a new router. Example: `router1`."""
    nameservers: tuple[Address, ...] = Field((), description="a list of IPv4 addresses of DNS servers, as [192.0.2.53]")
    """DNS servers for the new network; needed in a cloud whose DHCP offers no resolver. Default: the cloud's."""
    external_network: Line | None = Field(None, description="the name or id of the network of floating addresses")
    """The network of the floating addresses, by name or id; needed if the cloud has several. Default: the only one.
    Example: `public`."""
    access: tuple[Network, ...] = Field((), description="a list of IPv4 networks, as [203.0.113.7/32]")
    """The IPv4 networks that may reach SSH and the Kubernetes API; include your own address. `0.0.0.0/0` allows
    everybody. Default: required with machines."""
    public_access: NonEmpty[Network] = Field(
        ("0.0.0.0/0",), description="a list of at least one IPv4 network, as [0.0.0.0/0]"
    )
    """IPv4 networks with access to ports of scope `public`. Default: `[0.0.0.0/0]`."""
    reach: Reach = Field("floating", description="one of floating, gateway, bastion, direct")
    """[How SSH gets to machines](#access-to-the-machines): by their floating addresses, through a gateway or your
    bastion, or directly."""
    bastion: Bastion | None = Field(None, description="a mapping with address, key_file, host_key")
    """Your own jump host, for `reach: bastion`, with the fields for the login of an [inventory's](inventory.md)
    machine."""
    user: LoginName = "root"
    """The account that SSH logs in to; one other than root is created in the group `users`, with `sudo` and without a
    password. Example: `ops`."""
    flavor: Line | None = Field(None, description="the name of a flavor")
    """The size of new machines, by name or id: at least 1 vCPU, 1024 MiB of memory and 10 GiB of disk. Default: from
    the component's `instance`. Example: `m1.medium`."""
    image: Line | None = Field(None, description="the name or id of an image")
    """The operating system of new machines, by name or id; of several images with one name, the newest is used.
    Default: from the component's `instance`. Example: `debian-12`."""
    key_pair: Line | None = Field(None, description="the name of a key pair")
    """A key pair of OpenStack with which you can log in as `user`, too. Example: `laptop`."""
    availability_zone: Line | None = Field(None, description="the name of an availability zone")
    """The part of the cloud in which the machines are created. Default: the cloud's choice. Example: `az1`."""
    spread_zones: tuple[Line, ...] = Field((), description="a list of names of availability zones, as [az1, az2]")
    """Zones across which Docker hosts and each cluster's machines are distributed, in the order in which etcd's voting
    members are chosen."""
    anti_affinity: Literal["soft", "hard", "none"] = Field("soft", description="one of soft, hard, none")
    """Whether a component's machines are kept on different hypervisors: if possible (soft), always (hard), or not."""
    boot_volume: Integer | None = Field(None, ge=10, le=16384, description="a whole number of GiB from 10 to 16384")
    """Boots each machine from a volume of this many GiB, which is deleted with it. Example: `40`."""
    volume_type: Line | None = Field(None, description="the name of a volume type")
    """The kind of storage for boot volumes. Default: the cloud's. Example: `ssd`."""
    load_balancer_provider: Line | None = Field(None, description="the name of a provider of Octavia, as ovn")
    """The provider of Octavia for [`addons.octavia`](#volumes-and-load-balancers), from `openstack loadbalancer
    provider list`. Default: `amphora`."""

    @property
    def public_networks(self) -> tuple[str, ...]:
        return self.public_access

    @property
    def cloud_reach(self) -> Reach:
        return self.reach

    @property
    def bastion_login(self) -> SshLogin | None:
        return self.bastion

    @property
    def logins(self) -> Mapping[Path, SshLogin]:
        return {("provider", "bastion"): self.bastion} if self.bastion else {}

    def machine_networks(self) -> Iterator[tuple[Path, IPv4Network]]:
        if self.network is None:
            yield ("provider", "subnet"), IPv4Network(self.subnet)

    def contradictions(self, components: Components) -> Iterator[Contradiction]:
        yield from _check_flavor_and_image(components, self)
        yield from _check_access(components, self)
        yield from _check_public_addresses(components)

    def machine_options(
        self, components: Components, component: KubernetesCluster | DockerStandaloneHost, machine: MachineName
    ) -> Options:
        group = component.group(machine.role, machine.pool) if isinstance(component, KubernetesCluster) else None
        sources = (group, component.instance, self)
        options = {
            name: next(filter(None, (getattr(source, name, None) for source in sources)), None) for name in _CHOICES
        }
        if not options["availability_zone"] and self.spread_zones:
            position = _spread_position(components, component, machine)
            options["availability_zone"] = self.spread_zones[position % len(self.spread_zones)]
        options["floating"] = "true" if _wants_floating(component, machine) else "false"
        if isinstance(component, KubernetesCluster):
            options["pod_network"] = component.network
            options["metrics"] = "true" if component.expose_metrics else None
            options["acme"] = "true" if component.acme else None
            options["node_ports"] = "true" if component.addons.octavia else None
            if shared := component.gateways.address:
                options |= {"shared_address": shared, "shared_floating": str(component.gateways.floating_ip).lower()}
        return tuple((name, value) for name, value in options.items() if value)


def _spread_position(
    components: Components, component: KubernetesCluster | DockerStandaloneHost, machine: MachineName
) -> int:
    """A machine's index, from 0, among those that are spread over zones: the machines of a cluster, in the order in
    which etcd's voters are chosen, or all Docker hosts.
    """
    if isinstance(component, DockerStandaloneHost):
        return [host.name for host in components if isinstance(host, DockerStandaloneHost)].index(component.name)
    names = [node.name for node in machines(component)]
    return names.index(machine.name) if machine.name in names else len(names)


def _wants_floating(component: KubernetesCluster | DockerStandaloneHost, machine: MachineName) -> bool:
    """Whether the machine gets a floating address."""
    if isinstance(component, DockerStandaloneHost):
        return component.floating_ip
    return component.group(machine.role, machine.pool).floating_ip


def _check_flavor_and_image(components: Components, provider: OpenStack) -> Iterator[Contradiction]:
    """Every server needs a flavor and an image, either from its component or from the provider."""
    for index, component in enumerate(components):
        if not isinstance(component, KubernetesCluster | DockerStandaloneHost):
            continue
        groups = component.groups if isinstance(component, KubernetesCluster) else ()
        for field in ("flavor", "image"):
            everywhere = groups and all(getattr(group, field) for group in groups)
            if not (getattr(component.instance, field) or getattr(provider, field) or everywhere):
                path: Path = ("components", index, "instance", field)
                allowed = f"{field} of the instance or of the provider: OpenStack needs one"
                yield Contradiction(path, "nothing", allowed, (("provider", field),))


def _check_public_addresses(components: Components) -> Iterator[Contradiction]:
    """Find clusters whose control planes are the gateways, but lack the floating addresses that gateways get.

    A control plane's floating address is in its certificate and in kubeconfigs, so it cannot change with its roles.
    """
    for index, cluster in enumerate(components):
        if not isinstance(cluster, KubernetesCluster) or cluster.gateways.count or cluster.gateways.address:
            continue
        if cluster.gateways.floating_ip and not cluster.control_plane.floating_ip:
            path: Path = ("components", index, "control_plane", "floating_ip")
            allowed = "true, as gateways.floating_ip is, because the control planes are the gateways"
            yield Contradiction(path, "false", allowed, (("components", index, "gateways"),))


def _check_access(components: Components, provider: OpenStack) -> Iterator[Contradiction]:
    """Checks of the access to the machines, and of their network."""
    base_path: Path = ("provider",)
    has_machines = any(not component.IN_CLUSTER for component in components)
    if has_machines and not provider.access:
        allowed = (
            "the networks that may use SSH and the Kubernetes API, as [203.0.113.7/32]; [0.0.0.0/0] means everyone"
        )
        yield Contradiction((*base_path, "access"), "nothing", allowed)
    if provider.reach == "bastion" and provider.bastion is None:
        yield Contradiction(
            (*base_path, "bastion"), "nothing", "a bastion, because reach is bastion", ((*base_path, "reach"),)
        )
    if provider.bastion is not None:
        yield from login_contradictions(provider.bastion, (*base_path, "bastion"))
    if provider.network is not None and provider.router is not None:
        allowed = "no router, because an existing network is used"
        yield Contradiction((*base_path, "router"), f'"{provider.router}"', allowed, ((*base_path, "network"),))
    if provider.network is None:
        yield from subnet_contradictions(components, provider.subnet, _RESERVED)
