"""The model of a Kubernetes cluster."""

from __future__ import annotations

from ipaddress import IPv4Address
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field

from core.model.base import BaseComponent, Boolean, Declared, Integer, invalid_value
from core.model.schema.api_server import Api
from core.model.schema.daemons import Daemons
from core.model.schema.duties import Acme, Alerts
from core.model.schema.machine_settings import Instance
from core.model.schema.name_patterns import NamePattern
from core.model.schema.node_groups import ControlPlane, Gateways, NodeGroup, Pool, Workers
from core.model.schema.registry import Registry
from core.model.schema.role import EXTRA_ROLES, Role
from core.model.schema.strings import Address, DnsLabel, DnsName, Line, NoProxy, PodNetwork, ProxyUrl, ServiceNetwork
from core.model.schema.strings import Network as IPv4Network
from core.model.schema.versions import VERSIONS, is_supported

Network = Literal["calico", "flannel", "none"]
Runtime = Literal["containerd", "docker"]

POD_NETWORKS: dict[Network, str] = {"calico": "192.168.0.0/16", "flannel": "10.200.0.0/16", "none": "10.244.0.0/16"}
"""The default address ranges for pods; the last is that of Flannel's published manifest."""

SERVICE_NETWORKS = ("10.32.0.0/16", "10.32.0.0/24")
"""The default address ranges for Services: the first one without an overlap is used."""

_ALLOWED_VERSIONS = "one of " + ", ".join(f'"{version}"' for version in VERSIONS)
_FLAG = "true or false"


def _version(text: str) -> str:
    if not is_supported(text):
        raise invalid_value(f'{_ALLOWED_VERSIONS}, or a patch version of these, such as "{VERSIONS[-1]}.1"')
    return text


def _nameserver(address: str) -> str:
    if IPv4Address(address).is_loopback:
        raise invalid_value("an address that pods can reach, not a loopback address")
    return address


def _no_dashboard(value: Any) -> Any:
    if value is not False:
        raise invalid_value("false: the Kubernetes dashboard was retired upstream – use this console instead")
    return value


class Etcd(Declared):
    """The voting members of etcd.

    `auto` is every control plane if there are several, else the largest odd number of machines up to five; `all` is
    every machine.
    """

    voters: Literal["auto", "all"] = Field("auto", description="one of auto, all")


class Drain(Declared):
    """How long a deployment waits for pods to leave a node, and whether it deletes those that do not."""

    force: Boolean = Field(False, description=_FLAG)
    timeout: Integer = Field(300, ge=1, le=86400, description="a whole number of seconds from 1 to 86400")


class Updates(Declared):
    """How many running workers may be updated at once, and how nodes are drained."""

    max_unavailable: Integer = Field(1, ge=1, description="a whole number of at least 1")
    drain: Drain = Field(Drain(), description="a mapping with force, timeout")


class Repair(Declared):
    """The policy by which a server restarts, and then replaces, a machine that stays down; times are in seconds."""

    after: Integer = Field(300, ge=1, le=3600, description="a whole number of seconds from 1 to 3600")
    pause: Integer = Field(600, ge=0, le=86400, description="a whole number of seconds from 0 to 86400")
    per_day: Integer = Field(3, ge=1, description="a whole number of at least 1")
    exempt: tuple[Line, ...] = Field((), description="a list of names of machines or pools")


class Addons(Declared):
    """The optional components that a cluster runs for its workloads."""

    metrics: Boolean = Field(True, description=_FLAG)
    storage: Boolean = Field(True, description=_FLAG)
    ingress: Boolean | None = Field(None, description=_FLAG)
    nginx: Boolean = Field(False, description=_FLAG)
    cinder: Boolean | None = Field(None, description=_FLAG)
    octavia: Boolean = Field(False, description=_FLAG)


class KubernetesCluster(BaseComponent):
    """A Kubernetes cluster with its machines, network and options.

    `pod_cidr` and `service_cidr` are IPv4 networks in canonical form. `core.model.checks.cluster.service_network`
    selects the default of `service_cidr`. `core.model.checks.declaration` checks the rules between fields.
    """

    kind: Literal["KubernetesCluster"] = Field("KubernetesCluster", description="KubernetesCluster")
    name: DnsLabel
    version: Annotated[str, AfterValidator(_version)] = Field(description=_ALLOWED_VERSIONS, examples=list(VERSIONS))
    workers: Workers = Field(Workers(), description="a mapping with count, max, labels, taints and more")
    pools: tuple[Pool, ...] = Field((), description="a list of mappings with name, count, max, labels, taints and more")
    gateways: Gateways = Field(Gateways(), description="a mapping with count, max, labels, taints and more")
    control_plane: ControlPlane = Field(ControlPlane(), description="a mapping with count, labels, taints and more")
    node_pattern: NamePattern = "kube-#"
    gateway_pattern: NamePattern = "gateway-#"
    expose_metrics: Boolean = Field(False, description=_FLAG)
    network: Network = Field("calico", description="one of calico, flannel, none")
    kube_proxy: Boolean = Field(True, description=_FLAG)
    wireguard: Boolean = Field(False, description=_FLAG)
    metadata_service: Boolean = Field(False, description=_FLAG)
    dns: Boolean = Field(True, description=_FLAG)
    dns_domain: DnsName = "cluster.local"
    nameservers: tuple[Annotated[Address, AfterValidator(_nameserver)], ...] = Field(
        (), max_length=3, description="a list of at most three IPv4 addresses of DNS servers, as [192.0.2.53]"
    )
    registry: Registry = Field(Registry(), description="a mapping with host, mirror, ca, credentials")
    http_proxy: ProxyUrl | None = None
    no_proxy: NoProxy = ()
    etcd: Etcd = Field(Etcd(), description="a mapping with voters")
    api: Api = Field(Api(), description="a mapping with names, oidc, audit_log, pod_security, admission")
    daemons: Daemons = Field(Daemons(), description="a mapping of daemon to further flags or settings")
    updates: Updates = Field(Updates(), description="a mapping with max_unavailable, drain")
    repair: Repair | None = Field(None, description="a mapping with after, pause, per_day, exempt; {} for the defaults")
    addons: Addons = Field(Addons(), description="a mapping with metrics, storage, ingress, cinder, octavia")
    acme: Acme | None = Field(None, description="a mapping with email, directory, ca, external_account, dns")
    alerts: Alerts | None = Field(None, description="a mapping with webhook, format, heartbeat")
    pod_cidr: PodNetwork = Field(default_factory=lambda fields: POD_NETWORKS[fields["network"]])
    service_cidr: ServiceNetwork = SERVICE_NETWORKS[0]
    internal_networks: tuple[IPv4Network, ...] = Field((), description="a list of IPv4 networks, as [192.0.2.0/24]")
    instance: Instance = Field(Instance(), description="a mapping with flavor, image, key_pair, availability_zone")
    dashboard: Annotated[Literal[False], BeforeValidator(_no_dashboard)] = Field(False, description="false")
    runtime: Runtime = Field("containerd", description="one of containerd, docker")

    @property
    def groups(self) -> tuple[NodeGroup, ...]:
        return self.control_plane, self.workers, *self.pools, self.gateways

    @property
    def has_duties(self) -> bool:
        """Whether the control planes run the elected service."""
        return bool(self.acme or self.alerts)

    def extra_roles(self, role: Role = "control-plane") -> tuple[Role, ...]:
        """The additional roles of a group's machines: control planes act as workers or gateways if their count is 0."""
        return tuple(other for other in EXTRA_ROLES if role == "control-plane" and not self.group(other).count)

    def group(self, role: Role, pool: str = "") -> ControlPlane | Workers | Gateways | Pool:
        """The group of a machine with this role; `pool` is the name of a further pool of workers. Raises KeyError."""
        return self.control_plane if role == "control-plane" else self.sized_group(role, pool)

    def sized_group(self, role: Role, pool: str = "") -> Workers | Gateways | Pool:
        """A group that can grow up to a maximum. Raises KeyError."""
        if pool:
            return {candidate.name: candidate for candidate in self.pools}[pool]
        return self.gateways if role == "gateway" else self.workers
