"""Decides how an etcd process starts: from its data directory, or as a member of a new or an existing cluster.

Source: etcd 3.6, server/etcdserver/bootstrap.go: the initial settings are ignored once there is data.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, MutableMapping
from dataclasses import dataclass

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member, cluster_id, member_id


class BootstrapFailed(Exception):
    """etcd cannot start; the text is its last log message."""


@dataclass(frozen=True, slots=True)
class Configuration:
    """An etcd process's settings; `initial_cluster` maps the initial or existing members to their peer URLs."""

    name: str
    data: str
    peer: str
    clients: tuple[str, ...]
    initial_cluster: dict[str, str]
    existing: bool
    token: str

    @classmethod
    def read(cls, environ: Mapping[str, str]) -> Configuration:
        """Read etcd's environment variables (etcd.io, "Configuration options"), with etcd's defaults."""
        name = environ.get("ETCD_NAME", "default")
        peer = environ.get("ETCD_INITIAL_ADVERTISE_PEER_URLS", "http://localhost:2380")
        members = environ.get("ETCD_INITIAL_CLUSTER", f"{name}={peer}")
        return cls(
            name=name,
            data=environ.get("ETCD_DATA_DIR", f"{name}.etcd"),
            peer=peer,
            clients=tuple(environ.get("ETCD_ADVERTISE_CLIENT_URLS", "http://localhost:2379").split(",")),
            initial_cluster=dict(entry.partition("=")[::2] for entry in members.split(",")),
            existing=environ.get("ETCD_INITIAL_CLUSTER_STATE", "new") == "existing",
            token=environ.get("ETCD_INITIAL_CLUSTER_TOKEN", "etcd-cluster"),
        )


@dataclass(frozen=True, slots=True)
class Identity:
    """The cluster and member that a data directory belongs to, stored at the start of the first log file."""

    cluster: int
    member: int

    def write(self) -> bytes:
        """Serialize to the file's content."""
        return json.dumps({"ClusterID": f"{self.cluster:x}", "NodeID": f"{self.member:x}"}).encode() + b"\n"

    @classmethod
    def read(cls, content: bytes) -> Identity:
        """Parse the file's content."""
        document = json.loads(content)
        return cls(int(document["ClusterID"], 16), int(document["NodeID"], 16))


EtcdClusters = MutableMapping[str, EtcdCluster]
"""All clusters by id in hexadecimal."""


def key_of(cluster: int) -> str:
    """A cluster's key in `EtcdClusters`."""
    return f"{cluster:x}"


def find_member(
    configuration: Configuration,
    identity: Identity | None,
    etcd_clusters: EtcdClusters,
    create_cluster: Callable[[str, list[Member]], EtcdCluster],
    has_data: Callable[[int], bool],
) -> tuple[EtcdCluster, Member | None]:
    """Return the process's cluster and its member, None if it was removed. A first start creates both.

    Args:
        create_cluster: builds a cluster from a token and its initial members.
        has_data: whether any machine has data of the cluster with this id.

    Raises:
        StartFailed: the configuration does not match the existing cluster.
    """
    if identity is not None:
        return _rejoin(identity, etcd_clusters)
    if configuration.name not in configuration.initial_cluster:
        raise BootstrapFailed(f"couldn't find local name {configuration.name!r} in the initial cluster configuration")
    return (
        _join(configuration, etcd_clusters)
        if configuration.existing
        else _bootstrap(configuration, etcd_clusters, create_cluster, has_data)
    )


def _rejoin(identity: Identity, etcd_clusters: EtcdClusters) -> tuple[EtcdCluster, Member | None]:
    etcd_cluster = etcd_clusters.get(key_of(identity.cluster))
    if etcd_cluster is None:
        raise BootstrapFailed(f"request cluster ID mismatch: no peer has the local cluster ID {identity.cluster:x}")
    return etcd_cluster, etcd_cluster.members.get(identity.member)


def _bootstrap(
    configuration: Configuration,
    etcd_clusters: EtcdClusters,
    create_cluster: Callable[[str, list[Member]], EtcdCluster],
    has_data: Callable[[int], bool],
) -> tuple[EtcdCluster, Member]:
    initial_members = [
        Member(member_id([peer], configuration.token), (peer,)) for peer in configuration.initial_cluster.values()
    ]
    key = key_of(cluster_id(member.id for member in initial_members))
    local_id = member_id([configuration.initial_cluster[configuration.name]], configuration.token)
    etcd_cluster = etcd_clusters.get(key)
    if etcd_cluster is None or not _is_alive(etcd_cluster, has_data):
        etcd_cluster = etcd_clusters[key] = create_cluster(configuration.token, initial_members)
    member = etcd_cluster.members.get(local_id)
    peers_running = any(peer_member.up for peer_member in etcd_cluster.members.values() if peer_member.id != local_id)
    if member is None or (member.started and peers_running):
        raise BootstrapFailed(f"member {local_id:x} has already been bootstrapped")
    return etcd_cluster, member


def _is_alive(etcd_cluster: EtcdCluster, has_data: Callable[[int], bool]) -> bool:
    """Whether a process of the cluster runs, or data remains from which one can restart."""
    return has_data(etcd_cluster.id) or any(member.process for member in etcd_cluster.members.values())


def _join(configuration: Configuration, etcd_clusters: EtcdClusters) -> tuple[EtcdCluster, Member]:
    peer_urls = {peer for name, peer in configuration.initial_cluster.items() if name != configuration.name}
    etcd_cluster = next(
        (candidate for candidate in etcd_clusters.values() if _is_reachable(candidate, peer_urls)), None
    )
    if etcd_cluster is None:
        raise BootstrapFailed(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs"
        )
    _check_initial_cluster(configuration, etcd_cluster)
    return etcd_cluster, next(
        member
        for member in etcd_cluster.members.values()
        if configuration.initial_cluster[configuration.name] in member.peers
    )


def _is_reachable(etcd_cluster: EtcdCluster, peers: set[str]) -> bool:
    return any(member.up and peers & set(member.peers) for member in etcd_cluster.members.values())


def _check_initial_cluster(configuration: Configuration, etcd_cluster: EtcdCluster) -> None:
    """The initial cluster must equal the current members (membership/cluster.go, ValidateClusterAndAssignIDs)."""
    peer_urls = [peer for member in etcd_cluster.members.values() for peer in member.peers]
    problem = ""
    if len(peer_urls) != len(configuration.initial_cluster):
        problem = "member count is unequal"
    elif missing := sorted(set(peer_urls) - set(configuration.initial_cluster.values())):
        problem = f"PeerURLs: no match found for existing member ({missing[0]})"
    if problem:
        raise BootstrapFailed(f"error validating peerURLs {sorted(peer_urls)}: {problem}")
