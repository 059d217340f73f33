"""Surveys a machine's listening ports, networks and firewall, beyond the facts that deployments gather."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from ipaddress import IPv4Network

from core.backend.init.firewalls import OwnFirewall, parse_own_firewall

SCRIPT = """\
# Lists this machine's addresses, routes and listening sockets, and its firewall; touches nothing.
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
iptables -S 2>/dev/null
nft --terse list ruleset 2>/dev/null
ip -o -4 address show up scope global && ip -4 route && ss -Hlntup
"""

_ADDRESS = re.compile(r"^\d+: (\S+)\s+inet ([\d.]+)", re.MULTILINE)
_ROUTE = re.compile(r"^(\d+\.[\d.]+(?:/\d+)?) ", re.MULTILINE)
_SOCKET = re.compile(r'^(tcp|udp) +\S+ +\d+ +\d+ +\S+:(\d+) +\S+(?: +users:\(\("([^"]*)")?', re.MULTILINE)
_OF_CONTAINERS = re.compile(r"docker\d|br-[0-9a-f]{12}|virbr|lx[cd]br|cni|podman|flannel|vxlan\.calico")


@dataclass(frozen=True, slots=True)
class Survey:
    """The interface of each IPv4 address, the routed networks, and the program at each port, such as "80/tcp"."""

    interfaces: Mapping[str, str]
    networks: tuple[IPv4Network, ...]
    listeners: Mapping[str, str]
    firewall: OwnFirewall


def parse_survey(output: str) -> Survey:
    """Read the output of ip(8), ss(8) and the firewalls; addresses of container bridges are left out."""
    routes = (IPv4Network(network, strict=False) for network in _ROUTE.findall(output))
    return Survey(
        {address: name for name, address in _ADDRESS.findall(output) if not _OF_CONTAINERS.match(name)},
        # A VPN replaces the default route by two of the length 1.
        tuple(network for network in routes if network.prefixlen > 1),
        {f"{port}/{protocol}": program or "unknown" for protocol, port, program in _SOCKET.findall(output)},
        parse_own_firewall(output),
    )
