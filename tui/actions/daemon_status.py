"""The internal state of gateways and etcd as text."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from core.agent.common.quantities import memory_text
from core.api.views import EtcdView, GatewayView, MemberView, ProxyView
from core.support.columns import aligned
from tui.widgets.table_columns import short_age

Cells = Sequence[str]


def gateway_text(view: GatewayView, now: float) -> str:
    """The state of HAProxy, its frontends with their servers, and the published ports."""
    reloaded = _clock(view.reloaded) if view.reloaded is not None else "never"
    reason = f" ({view.reload_reason})" if view.reload_reason else ""
    lines = [
        f"Gateway {view.name}",
        f"  HAProxy:        {view.version}, up {short_age(view.uptime)}",
        f"  Connections:    {view.connections} (maximum {view.connections_limit}), {view.rate} per second",
        f"  Last reload:    {reloaded}{reason}",
        f"  API:            {'connected' if view.api_connected else 'not reachable, last valid configuration in use'}",
        f"  Updated:        {_clock(view.taken)}",
    ]
    if view.trouble:
        lines.append(f"  Problem:        {view.trouble}")
    lines += [
        "",
        "Frontends:",
        *_columns(_PROXY_HEADER, [cells for proxy in view.proxies for cells in _proxy_cells(proxy)]),
    ]
    published = [
        (port.service, f"{port.port}/{port.protocol}", str(port.public_port or ""), port.state, port.message)
        for port in view.publications
    ]
    return "\n".join([*lines, "", "Published:", *_columns(_PUBLISHED_HEADER, published)])


def etcd_text(view: EtcdView) -> str:
    """The state of the etcd cluster, its alarms and its members."""
    header = ("MEMBER", "ROLE", "ENDPOINT", "VERSION", "DB", "IN USE", "RAFT", "LATENCY", "PROBLEM")
    lines = [
        f"Members:          {len(view.members)}, quorum {view.quorum}, tolerates the loss of {view.tolerates}",
        f"Alarms:           {', '.join(view.alarms) or 'none'}",
        *_remedies(view.alarms),
        f"Updated:          {_clock(view.taken)}",
        "",
        *_columns(header, [_member_cells(member) for member in view.members]),
    ]
    return "\n".join(lines)


_ETCDCTL = (
    "export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=/etc/etcd/pki/ca.crt",
    "export ETCDCTL_CERT=/etc/etcd/pki/operator.crt ETCDCTL_KEY=/etc/etcd/pki/operator.key",
)
_REMEDIES = {
    "NOSPACE": (
        "NOSPACE: etcd has reached its quota and rejects writes. Run as root on that machine:",
        *_ETCDCTL,
        "etcdctl endpoint status -w json   # shows the revision",
        "etcdctl compact REVISION",
        "etcdctl defrag --cluster",
        "etcdctl alarm disarm",
    ),
    "CORRUPT": (
        "CORRUPT: this member's data differs from the others. Remove its machine, deploy, then run as root on a voter:",
        *_ETCDCTL,
        "etcdctl alarm disarm",
    ),
}
"""The remedy for each alarm; source: etcd.io, "Maintenance" and "Data corruption"."""


def _remedies(alarms: Sequence[str]) -> list[str]:
    kinds = dict.fromkeys(alarm.split()[0] for alarm in alarms)
    return [f"  {line}" for kind in kinds for line in _REMEDIES.get(kind, ())]


_PUBLISHED_HEADER = ("SERVICE", "PORT", "PUBLIC", "STATE", "MESSAGE")
_PROXY_HEADER = ("FRONTEND", "BIND", "SERVICE", "STATUS", "SESSIONS", "RATE", "IN", "OUT")


def _proxy_cells(proxy: ProxyView) -> list[Cells]:
    sessions = f"{proxy.sessions} (peak {proxy.sessions_max}, limit {proxy.sessions_limit})"
    frontend = (
        proxy.name, proxy.bind, proxy.service, proxy.status, sessions, f"{proxy.rate}/s (peak {proxy.rate_max})",
        memory_text(proxy.bytes_in), memory_text(proxy.bytes_out),
    )  # fmt: skip
    servers = [
        (
            f"  {server.name}", server.address, "", f"{server.status} {server.check}".strip(), str(server.sessions),
            f"for {short_age(server.seconds_since_change)}",
            memory_text(server.bytes_in), memory_text(server.bytes_out),
        )
        for server in proxy.servers
    ]  # fmt: skip
    return [frontend, *servers]


def _member_cells(member: MemberView) -> Cells:
    role = "learner" if member.learner else "leader" if member.leader else "follower"
    latency = "" if member.latency is None else f"{member.latency * 1000:.0f} ms"
    return (
        member.name, role, member.endpoint.removeprefix("https://"), member.version,
        memory_text(member.db_size), memory_text(member.db_in_use),
        f"{member.raft_term}/{member.raft_index}", latency, member.trouble,
    )  # fmt: skip


def _columns(header: Cells, rows: Sequence[Cells]) -> list[str]:
    """Text lines of a table, without its empty columns."""
    if not rows:
        return ["  none"]
    columns = [column for column in range(len(header)) if any(row[column] for row in rows)]
    return [f"  {line}" for line in aligned([[row[column] for column in columns] for row in (header, *rows)])]


def _clock(moment: float) -> str:
    return datetime.fromtimestamp(moment).strftime("%H:%M:%S")
