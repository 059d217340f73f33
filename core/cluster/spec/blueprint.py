"""The inputs for a cluster's machines: its spec, versions, certificates and each machine's facts."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import yaml
from jinja2 import Environment, FileSystemLoader, StrictUndefined

from core.cluster.spec.images import system_image
from core.cluster.spec.layout import Layout, Node
from core.cluster.spec.membership import cluster_voters
from core.cluster.spec.pki import Pair, Pki
from core.cluster.templates import TEMPLATES
from core.kube.client.embedded_kubeconfig import API_PORT, EmbeddedCertificates, embedded_kubeconfig
from core.machines.observed import RESOLV_CONF, HostFacts, Link
from core.machines.state import DesiredState, File
from core.model.schema.cluster import KubernetesCluster
from core.support.errors import Unknown

LOOPBACK = "127.0.0.1"

_DUMPER = getattr(yaml, "CSafeDumper", yaml.SafeDumper)
_TEMPLATES = Environment(
    loader=FileSystemLoader(TEMPLATES),
    undefined=StrictUndefined,
    keep_trailing_newline=True,
    autoescape=False,
)


@dataclass(frozen=True, slots=True)
class Quirks:
    """How a machine differs from an ordinary one, as its provider states in /etc/gondolier/machine.json.

    `cgroup_root` is the machine's own cgroup if several machines share one hierarchy. `nameservers` are those of its
    `resolv_conf` that pods can reach. `mtu` is that of the `interface` to the outside, 0 if unknown. If
    `modules_loadable` is false, the machine's host has loaded the kernel modules. `network_manager` is true if
    NetworkManager runs. `processors` and `memory` (in bytes) are 0 if unknown. `unreserved` is true if
    its kubelet was set up without resources for daemons. `shared_disk` is true if its disk is its host's.
    `HostFacts` explains the rest.
    """

    cgroup_root: str = ""
    cgroup_driver: str = "systemd"
    cgroup_v1: bool = False
    restrict_oom_score_adj: bool = False
    conntrack_unwritable: bool = False
    modules_loadable: bool = True
    nameservers: tuple[str, ...] = ()
    resolv_conf: str = RESOLV_CONF
    network_manager: bool = False
    mtu: int = 0
    interface: str = ""
    processors: int = 0
    memory: int = 0
    unreserved: bool = False
    shared_disk: bool = False
    settings_record: bytes = b""
    links: Mapping[str, Link] = field(default_factory=dict)
    has_wireguard: bool = False
    wireguard_key: str = ""
    wireguard_peers: bytes = b""
    ipv6: tuple[str, ...] = ()
    is_new: bool = False


def quirks_of(facts: HostFacts) -> Quirks:
    """The quirks found in a machine's facts."""
    stated = facts.machine
    return Quirks(
        cgroup_root=str(stated.get("cgroup_root", "")).removesuffix("/"),
        cgroup_driver=str(stated.get("cgroup_driver", "systemd")),
        cgroup_v1=facts.cgroup_v1,
        is_new=not facts.authority,
        restrict_oom_score_adj=bool(stated.get("restrict_oom_score_adj", False)),
        conntrack_unwritable=bool(stated.get("conntrack_unwritable", False)),
        modules_loadable=bool(stated.get("modules_loadable", True)),
        nameservers=tuple(server for server in facts.nameservers if _reachable_from_pods(server)),
        resolv_conf=facts.resolv_conf,
        network_manager=facts.network_manager,
        mtu=facts.mtu,
        interface=facts.interface,
        processors=facts.processors,
        memory=facts.memory,
        unreserved=facts.unreserved,
        settings_record=facts.settings_record,
        links=facts.links,
        has_wireguard=facts.has_wireguard,
        wireguard_key=facts.wireguard_key,
        wireguard_peers=facts.wireguard_peers,
        ipv6=facts.ipv6,
        # Earlier releases do not state it, and they state anything only for machines on the operator's computer.
        shared_disk=bool(stated.get("shared_disk", stated)),
    )


def _reachable_from_pods(server: str) -> bool:
    """Whether pods can reach a DNS server: they have only IPv4, and each has its own loopback.

    A CoreDNS that forwards to its own loopback queries itself and exits (CoreDNS, plugin/loop).
    """
    try:
        return not ipaddress.IPv4Address(server).is_loopback
    except ValueError:
        return False


@dataclass(slots=True)
class Blueprint:
    """Everything that determines the desired state of the cluster's machines.

    `quirks` are added as machines are reached. Quirks, certificates and addresses that are not available yet raise
    `Unknown`. `floating` are the machines' public addresses. With `keeps_versions`, `versions` are only for software
    that a machine lacks. `bundled` is true if packages and images come from a bundle. The `held` nodes keep
    their versions, except those of etcd and the control plane. `shared_floating` has the public address of the one
    that the gateways share.
    """

    cluster: KubernetesCluster
    layout: Layout
    versions: Mapping[str, str]
    pki: Pki
    quirks: dict[str, Quirks] = field(default_factory=dict)
    addresses: dict[str, str] = field(default_factory=dict)
    floating: dict[str, str] = field(default_factory=dict)
    keeps_versions: bool = False
    bundled: bool = False
    held: frozenset[str] = frozenset()
    shared_floating: Mapping[str, str] = field(default_factory=dict)

    def of_node(self, node: Node) -> Blueprint:
        """The blueprint of a node's own software, as opposed to that of the control plane and etcd."""
        return replace(self, keeps_versions=True) if node.name in self.held else self.of_machine(node)

    def of_machine(self, node: Node) -> Blueprint:
        """A machine that is no node yet keeps no versions: what it has is Docker's, or a former cluster's."""
        is_new = self.keeps_versions and self.quirks.get(node.name, Quirks()).is_new
        return replace(self, keeps_versions=False) if is_new else self

    def versioned(self, state: DesiredState, *files: File) -> DesiredState:
        """With `keeps_versions`, mark the state's programs and these files, which name an image, as kept."""
        paths = (*(binary.path for binary in state.binaries), *(file.path for file in files))
        return replace(state, preserved=frozenset(paths)) if self.keeps_versions else state

    def address(self, node: Node) -> str:
        try:
            return self.addresses[node.name]
        except KeyError:
            raise Unknown(f"the address of {node.name}") from None

    def image(self, name: str) -> str:
        """The image of one of the cluster's own programs."""
        return system_image(name, self.versions)

    def metrics_address(self, node: Node) -> str:
        """The listen address of daemons that only serve metrics."""
        return self.address(node) if self.cluster.expose_metrics else "127.0.0.1"

    def with_address(self, node: Node) -> Node:
        """The node with its current address."""
        return replace(node, address=self.address(node))

    def quirks_of(self, node: Node) -> Quirks:
        try:
            return self.quirks[node.name]
        except KeyError:
            raise Unknown(f"the type of machine {node.name}") from None

    def pair(self, file: str) -> Pair:
        try:
            return self.pki.pair(file)
        except FileNotFoundError:
            raise Unknown(f"the certificate {file}") from None

    def authority(self, name: str) -> bytes:
        try:
            return self.pki.authority(name)
        except FileNotFoundError:
            raise Unknown(f"the authority {name}") from None

    def secret(self, name: str) -> bytes:
        try:
            return self.pki.secret(name)
        except FileNotFoundError:
            raise Unknown(f"the secret {name}") from None

    @property
    def voters(self) -> tuple[str, ...]:
        """The names of the nodes that should vote in etcd."""
        lasting = [node for node in self.layout.nodes if node.name != self.layout.stand_in]
        return cluster_voters(lasting, self.cluster.etcd.voters)

    @property
    def has_api_balancer(self) -> bool:
        """Whether machines without an API server of their own reach one through their balancer.

        A custom network can rely on the API at every node's loopback, however the control planes change.
        """
        return len(self.layout.control_planes) > 1 or self.cluster.network == "none"

    @property
    def system_replicas(self) -> int:
        """The number of replicas of DNS and the ingress controller.

        On a single machine, a second would only waste memory.
        """
        return min(2, len({*self.layout.control_planes, *self.layout.of("worker")}))

    def server(self, node: Node) -> str:
        """The API's URL for the daemons of a machine.

        Control planes use their own API server: during an upgrade, a kubelet must not be newer than the API server that
        it talks to (kubernetes.io, "Version Skew Policy").
        """
        if not node.is_control_plane and self.has_api_balancer:
            return f"https://{LOOPBACK}:{API_PORT}"
        return self.server_at(node if node.is_control_plane else self.layout.control_planes[0])

    def server_at(self, control_plane: Node) -> str:
        """The URL of one control plane's API server."""
        return f"https://{self.address(control_plane)}:{API_PORT}"

    @property
    def etcd_endpoints(self) -> str:
        """The etcd endpoints for the network's daemons: all control planes, which always vote.

        Workers that vote are left out: each change of their number would restart the network's daemon on every machine.
        """
        return ",".join(f"https://{self.address(node)}:2379" for node in self.layout.control_planes)

    def oom_protection(self, node: Node) -> tuple[str, ...]:
        """The systemd setting that makes the OOM killer choose all pods before a daemon, where it can be set.

        Pods get -997 or more (kubernetes, pkg/kubelet/qos/policy.go). A machine without facts yet is an ordinary one.
        """
        limited = self.quirks.get(node.name, Quirks()).restrict_oom_score_adj
        return () if limited else ("OOMScoreAdjust=-999",)

    def nameservers(self, node: Node) -> tuple[str, ...]:
        """The external DNS servers for pods on this machine: the declared ones, else the machine's."""
        return self.cluster.nameservers or self.quirks_of(node).nameservers

    @property
    def api_service_address(self) -> str:
        return str(ipaddress.ip_network(self.cluster.service_cidr)[1])

    @property
    def dns_service_address(self) -> str:
        return str(ipaddress.ip_network(self.cluster.service_cidr)[10])

    def kubeconfig(self, file: str, server: str, *, user: str = "") -> bytes:
        """A kubeconfig for this client certificate, with all credentials embedded."""
        pair = self.pair(file)
        name = self.cluster.name
        certificates = EmbeddedCertificates(self.authority("ca"), pair.certificate, pair.key)
        return yaml_text(embedded_kubeconfig(name, server, user or file, certificates))


def render(template: str, **values: object) -> bytes:
    """Render a template from the `templates` directory; a missing value is an error."""
    return _TEMPLATES.get_template(template).render(**values).encode()


def unit_file(name: str, **values: object) -> File:
    """A systemd unit file, rendered from the template of the same name."""
    return File(f"/etc/systemd/system/{name}", render(f"{name}.j2", **values))


def drop_in_file(unit: str, *settings: str) -> File:
    """A drop-in that applies from the service's next start: no unit lists it in `reads`, so it causes no restart."""
    text = "\n".join(["[Service]", *settings])
    return File(f"/etc/systemd/system/{unit}.service.d/gondolier.conf", f"{text}\n".encode())


def yaml_file(path: str, document: Mapping[str, Any]) -> File:
    """A configuration file in YAML."""
    return File(path, yaml_text(document))


def yaml_text(document: Mapping[str, Any]) -> bytes:
    """A document as YAML; libyaml, if available, writes the same text ten times as fast."""
    text: str = yaml.dump(dict(document), Dumper=_DUMPER, sort_keys=False)
    return text.encode()


def secret_file(path: str, content: bytes) -> File:
    """A file that only root can read and whose content no plan shows."""
    return File(path, content, mode=0o600, secret=True)


def pair_files(path: str, pair: Pair) -> tuple[File, File]:
    """A certificate at `path`.crt and its key at `path`.key."""
    return File(f"{path}.crt", pair.certificate), secret_file(f"{path}.key", pair.key)
