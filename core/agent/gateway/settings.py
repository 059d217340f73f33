"""The agent's configuration file."""

from __future__ import annotations

import json
import os
from dataclasses import dataclass
from pathlib import Path

from core.agent.common.records import from_fields


@dataclass(frozen=True)
class GatewaySettings:
    """The configuration file. Times are seconds; a reserved port is "22" (both protocols) or "8472/UDP".

    `memory` is the machine's, in bytes. Without `haproxy_socket` every change takes a reload. `retirement` is how long
    a server stays out of service before it is deleted.
    """

    server: str
    ca: str
    cert: str
    key: str
    node: str
    state_dir: str = "/var/lib/gondolier-gateway"
    haproxy_config: str = "/etc/haproxy/haproxy.cfg"
    haproxy_global: tuple[str, ...] = (
        "log /dev/log local0 notice",
        "chroot /var/lib/haproxy",
        "user haproxy",
        "group haproxy",
    )
    haproxy_socket: str = "/run/haproxy/admin.sock"
    haproxy_check: tuple[str, ...] = ("haproxy", "-c", "-q", "-f")
    haproxy_reload: tuple[str, ...] = ("systemctl", "reload-or-restart", "haproxy.service")
    nft: tuple[str, ...] = ("nft",)
    conntrack: tuple[str, ...] = ("conntrack",)
    sockets: tuple[str, ...] = ("/proc/net/tcp", "/proc/net/tcp6")
    bind: str = "0.0.0.0"
    reserved_ports: tuple[str, ...] = ("22",)
    open_ports: tuple[str, ...] = ()
    memory: int = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    quiet: float = 0.04
    retirement: float = 30
    tick: float = 10
    resync: float = 300
    pause: float = 0.5
    longest_pause: float = 10


def read_settings(path: str) -> GatewaySettings:
    """Read the configuration; keys that are not ours are left for others."""
    fields = json.loads(Path(path).read_text(encoding="utf-8"))
    return from_fields(GatewaySettings, fields | {"reserved_ports": [*map(str, fields.get("reserved_ports", ["22"]))]})
