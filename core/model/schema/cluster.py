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
    """The members of etcd. With several control planes, `auto` is exactly those."""

    voters: Literal["auto", "all"] = Field("auto", description="one of auto, all")
    """Which members vote: the largest odd number of machines up to five (auto), or all."""


class Drain(Declared):
    """How long a deployment waits for pods to leave a node, and whether it deletes those that do not."""

    force: Boolean = Field(False, description=_FLAG)
    """Whether to delete pods that nothing recreates, and after the timeout those that a disruption budget holds."""
    timeout: Integer = Field(300, ge=1, le=86400, description="a whole number of seconds from 1 to 86400")
    """Seconds that a [drain](../guides/cluster-upgrades.md#drains) for an upgrade, a scale-down or a replacement waits
    for pods to leave. Example: `600`."""


class Updates(Declared):
    """How many running workers may be updated at once, and how nodes are drained."""

    max_unavailable: Integer = Field(1, ge=1, description="a whole number of at least 1")
    """How many running workers may be updated at once, minus those that are unavailable; control planes and gateways
    are always updated one at a time. Example: `2`."""
    drain: Drain = Field(Drain(), description="a mapping with force, timeout")
    """How pods are moved off a node before it is upgraded or removed."""


class Repair(Declared):
    """The policy by which a server restarts, and then replaces, a machine that stays down; times are in seconds."""

    after: Integer = Field(300, ge=1, le=3600, description="a whole number of seconds from 1 to 3600")
    """Seconds that a machine is away before it is restarted, and again before it is replaced. Example: `600`."""
    pause: Integer = Field(600, ge=0, le=86400, description="a whole number of seconds from 0 to 86400")
    """Seconds between the repairs of two machines. Example: `1800`."""
    per_day: Integer = Field(3, ge=1, description="a whole number of at least 1")
    """How many repairs may run within 24 hours. Example: `1`."""
    exempt: tuple[Line, ...] = Field((), description="a list of names of machines or pools")
    """The machines that are left to a person: names of nodes or pools, or an inventory's names or addresses. Example:
    `[kube-2]`."""


class Addons(Declared):
    """The optional components that a cluster runs for its workloads."""

    metrics: Boolean = Field(True, description=_FLAG)
    """Whether [metrics-server](../guides/workloads.md#add-ons) measures CPU and memory, for tables and autoscaling."""
    storage: Boolean = Field(True, description=_FLAG)
    """Whether claims can get volumes on the nodes' disks, by the [storage class
    `local-path`](../guides/workloads.md#storage)."""
    ingress: Boolean | None = Field(None, description=_FLAG)
    """Whether an [ingress controller](../guides/workloads.md#host-names) routes HTTP by host name. Default: true if a
    port has a `host`."""
    nginx: Boolean = Field(False, description=_FLAG)
    """Whether the ingress controller serves the class
    [`gondolier-nginx`](../guides/names-and-routes.md#nginxs-annotations) even if no port or manifest needs it."""
    cinder: Boolean | None = Field(None, description=_FLAG)
    """On OpenStack, whether claims get [Cinder volumes](providers/openstack.md#volumes-and-load-balancers), which
    follow their pods and have snapshots. Default: true with `addons.storage` in a cloud that has Cinder."""
    octavia: Boolean = Field(False, description=_FLAG)
    """On OpenStack, whether [Octavia](providers/openstack.md#volumes-and-load-balancers) serves Services of type
    `LoadBalancer` instead of the gateways."""


class KubernetesCluster(BaseComponent):
    """A Kubernetes cluster; `core.model.checks` has the rules between its fields, and the default of `service_cidr`."""

    kind: Literal["KubernetesCluster"] = Field("KubernetesCluster", description="KubernetesCluster")
    """A Kubernetes cluster with its machines."""
    name: DnsLabel
    """The cluster's name, by which other components refer to it. Example: `alpha`."""
    version: Annotated[str, AfterValidator(_version)] = Field(description=_ALLOWED_VERSIONS, examples=list(VERSIONS))
    """The version of Kubernetes, in quotes: `"1.35"`, `"1.36"`, `"1.37"`, or a patch version. It determines [all other
    versions](../guides/cluster-upgrades.md); choose the next one to upgrade."""
    workers: Workers = Field(Workers(), description="a mapping with count, max, labels, taints and more")
    """The machines that run your applications."""
    pools: tuple[Pool, ...] = Field((), description="a list of mappings with name, count, max, labels, taints and more")
    """Further groups of workers, each with its own size, labels and taints."""
    gateways: Gateways = Field(Gateways(), description="a mapping with count, max, labels, taints and more")
    """The machines that take traffic from outside and pass it to applications."""
    control_plane: ControlPlane = Field(ControlPlane(), description="a mapping with count, labels, taints and more")
    """The machines that run the Kubernetes API."""
    node_pattern: NamePattern = "kube-#"
    """The names of the first control plane and of the workers: a letter, then lower-case letters, digits, dashes and a
    `#` for the number; fixed."""
    gateway_pattern: NamePattern = "gateway-#"
    """The names of the gateways, in the same format; no two patterns of a document may produce the same name; fixed.
    Example: `edge-#`."""
    expose_metrics: Boolean = Field(False, description=_FLAG)
    """Whether [Prometheus](../guides/metrics.md) can read the metrics of all daemons, not only those of the API server
    and the kubelets."""
    network: Network = Field("calico", description="one of calico, flannel, none")
    """The [pod network](../guides/pod-networks.md); calico also enforces policies, and with none, a component has
    `pod_network: true`; fixed."""
    kube_proxy: Boolean = Field(True, description=_FLAG)
    """Whether nodes run kube-proxy; `false` needs `network: none` and a
    [replacement](../guides/pod-networks.md#without-kube-proxy)."""
    wireguard: Boolean = Field(False, description=_FLAG)
    """Whether the traffic between the machines is [encrypted](../guides/wireguard.md); required if their addresses may
    be public."""
    metadata_service: Boolean = Field(False, description=_FLAG)
    """Whether pods reach the cloud's metadata service, which may have the machine's keys."""
    dns: Boolean = Field(True, description=_FLAG)
    """Whether CoreDNS runs, so that pods find Services by name."""
    dns_domain: DnsName = "cluster.local"
    """The ending of the Services' names; fixed."""
    nameservers: tuple[Annotated[Address, AfterValidator(_nameserver)], ...] = Field(
        (), max_length=3, description="a list of at most three IPv4 addresses of DNS servers, as [192.0.2.53]"
    )
    """At most three IPv4 addresses of [DNS servers](#ranges-and-dns) for names outside the cluster. Default: those of
    the first control plane's machine."""
    registry: Registry = Field(Registry(), description="a mapping with host, mirror, ca, credentials")
    """Your own registry or mirror of container images."""
    http_proxy: ProxyUrl | None = None
    """The proxy, without a login, through which machines get images and packages; containers do not get it."""
    no_proxy: NoProxy = ()
    """The hosts, domains (`.example.org`) and networks that are reached without the proxy, beside those of pods and
    Services; for packages, only hosts count."""
    etcd: Etcd = Field(Etcd(), description="a mapping with voters")
    """The database that holds the cluster's state."""
    api: Api = Field(Api(), description="a mapping with names, oidc, audit_log, pod_security, admission")
    """Names, logins and policies of the Kubernetes API."""
    daemons: Daemons = Field(Daemons(), description="a mapping of daemon to further flags or settings")
    """Your own [flags, settings and feature gates](../guides/kubernetes-settings.md#flags-and-feature-gates) for
    Kubernetes' daemons."""
    updates: Updates = Field(Updates(), description="a mapping with max_unavailable, drain")
    """How nodes are taken out of service for a change."""
    repair: Repair | None = Field(None, description="a mapping with after, pause, per_day, exempt; {} for the defaults")
    """Lets a server [restart, and then replace](../guides/availability.md#repair), a machine that stays away; `{}`
    takes the defaults."""
    addons: Addons = Field(Addons(), description="a mapping with metrics, storage, ingress, cinder, octavia")
    """Optional services that come with the cluster."""
    acme: Acme | None = Field(None, description="a mapping with email, directory, ca, external_account, dns")
    """[Orders and renews certificates](../guides/https.md) for ports with a `host`, and redirects them to HTTPS; this
    accepts the authority's terms."""
    alerts: Alerts | None = Field(None, description="a mapping with webhook, format, heartbeat")
    """Has the machines [report faults by themselves](../guides/health.md#alerts-without-a-server); it needs `webhook`,
    `heartbeat` or both."""
    pod_cidr: PodNetwork = Field(default_factory=lambda fields: POD_NETWORKS[fields["network"]])
    """The pods' addresses: a private IPv4 [range](#ranges-and-dns) from /8 to /26; fixed. Default: `192.168.0.0/16`
    (calico), `10.200.0.0/16` (flannel), `10.244.0.0/16` (none)."""
    service_cidr: ServiceNetwork = SERVICE_NETWORKS[0]
    """The Services' addresses: a private IPv4 [range](#ranges-and-dns) from /12 to /28; fixed. Default: `10.32.0.0/16`,
    or `10.32.0.0/24` if the former overlaps pods or machines."""
    internal_networks: tuple[IPv4Network, ...] = Field((), description="a list of IPv4 networks, as [192.0.2.0/24]")
    """IPv4 networks outside the cluster that [may reach its pods and Services](security.md#pods-and-services) by a
    route."""
    instance: Instance = Field(Instance(), description="a mapping with flavor, image, key_pair, availability_zone")
    """On OpenStack: a `flavor`, `image`, `key_pair` and `availability_zone` in place of the provider's."""
    dashboard: Annotated[Literal[False], BeforeValidator(_no_dashboard)] = Field(False, description="false")
    """Must stay false: the Kubernetes dashboard was retired."""
    runtime: Runtime = Field("containerd", description="one of containerd, docker")
    """What runs the containers on each node: containerd, or [Docker Engine with
    cri-dockerd](../guides/kubernetes-settings.md#docker-as-the-runtime); fixed."""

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
