"""The state of gateways and etcd, metrics, and the reachability of endpoints."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from core.support.lazy_dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ServerView:
    """A server of an HAProxy backend; `status` is "UP", "DOWN" or "MAINT"."""

    name: str
    address: str
    status: str
    check: str
    sessions: int
    sessions_total: int
    bytes_in: int
    bytes_out: int
    seconds_since_change: int


@dataclass(frozen=True, slots=True)
class ProxyView:
    """An HAProxy frontend with the servers of its backend; rates are per second."""

    name: str
    bind: str
    service: str
    status: str
    sessions: int
    sessions_max: int
    sessions_limit: int
    sessions_total: int
    rate: int
    rate_max: int
    bytes_in: int
    bytes_out: int
    servers: tuple[ServerView, ...] = ()


@dataclass(frozen=True, slots=True)
class PublicationView:
    """A published port, as reported by the gateway agent; `message` says why it is not served."""

    service: str
    port: int
    protocol: str
    public_port: int | None
    state: str
    message: str = ""


@dataclass(frozen=True, slots=True)
class GatewayView:
    """The state of a gateway: HAProxy, its frontends, the published ports, and the reason for the last reload.

    `taken` is when the state was read, `reloaded` the time of the last reload, in seconds since the epoch.
    """

    name: str
    version: str
    uptime: int
    connections: int
    connections_limit: int
    rate: int
    proxies: tuple[ProxyView, ...]
    publications: tuple[PublicationView, ...]
    reload_reason: str
    reloaded: float | None
    api_connected: bool
    trouble: str
    taken: float


@dataclass(frozen=True, slots=True)
class MemberView:
    """An etcd member; sizes in bytes, `latency` of its answer in seconds, None if it did not answer."""

    id: str
    name: str
    endpoint: str
    learner: bool
    leader: bool
    version: str
    db_size: int
    db_in_use: int
    raft_index: int
    raft_term: int
    latency: float | None
    trouble: str = ""


@dataclass(frozen=True, slots=True)
class EtcdView:
    """The state of a cluster's etcd; `alarms` are those of etcd ("NOSPACE on kube-1")."""

    members: tuple[MemberView, ...]
    alarms: tuple[str, ...]
    quorum: int
    tolerates: int
    taken: float


@dataclass(frozen=True, slots=True)
class UsagePoint:
    """CPU in cores and memory in bytes, at a time in seconds since the epoch."""

    time: float
    cpu: float
    memory: int


@dataclass(frozen=True, slots=True)
class Usage:
    """The resource usage of nodes (by name) and pods (by "namespace/name"): the latest points, oldest first.

    `available` is False if the cluster serves no metrics; `reason` is a message that says why.
    """

    available: bool
    reason: str = ""
    nodes: Mapping[str, tuple[UsagePoint, ...]] = field(default_factory=dict)
    pods: Mapping[str, tuple[UsagePoint, ...]] = field(default_factory=dict)
    containers: Mapping[str, tuple[UsagePoint, ...]] = field(default_factory=dict, kw_only=True)
    """The usage history of each container, keyed by "namespace/pod/container"."""


@dataclass(frozen=True, slots=True)
class Reachability:
    """Whether an endpoint is reachable from here, None if unknown; `seconds` is its latency, `text` the details."""

    reachable: bool | None
    seconds: float | None
    text: str
