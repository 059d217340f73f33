"""What firewalls on and between future nodes will stop, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from core.api.home.init import Level

_CLOSING_RULE = re.compile(r"^-A (INPUT|FORWARD) -j (?:DROP|REJECT)\b|^-P (INPUT) DROP$", re.MULTILINE)
_TABLE = re.compile(r"^table (\w+ \S+) \{.*\n((?:.*\n)*?)\}$", re.MULTILINE)
_CHAIN = re.compile(r"^\tchain (\S+) \{\n((?:.*\n)*?)\t\}$", re.MULTILINE)
_HOOK = re.compile(r"\btype filter hook (input|forward) ")
_STOPS_ALL = re.compile(r"policy drop;|^\t\t(?:counter (?:packets \d+ bytes \d+ )?)?(?:drop|reject)\b", re.MULTILINE)
_NOT_NATIVE = re.compile(r"(ip6? filter (INPUT|FORWARD)$|ip6 |inet gondolier_|bridge |arp )")
"""Chains of iptables, our own, and those that see no IPv4 packets to the machine."""

_FIXES = {
    "input": "accept the ports 80 and 443, and all from the other machines and from {0}",
    "forward": "accept all from and to {0}",
}


@dataclass(frozen=True, slots=True)
class OwnFirewall:
    """The chains of a machine that stop whatever no rule has accepted.

    `closed` are those of iptables, which may be ufw's; `native` has the hook of each one of nftables.
    """

    closed: tuple[str, ...]
    has_ufw: bool
    native: Mapping[str, str]

    @property
    def hides_ports(self) -> bool:
        """Whether it stops packets now that a deployment with `firewall` lets pass."""
        return "INPUT" in self.closed

    def findings(self, pod_cidr: str, *, has_firewall: bool = True) -> Iterator[tuple[str, Level]]:
        """What it means for a cluster, whose own firewall opens a way through iptables, but not through nftables."""
        if self.closed:
            name = "ufw is active" if self.has_ufw else f"iptables close {' and '.join(self.closed)}"
            if has_firewall:
                yield f"{name}: the document's `firewall` lets the cluster's traffic and published ports pass", "info"
            else:
                yield f"{name}, which stops visitors and pods: remove `firewall: false` from the document", "warning"
        for chain, hook in self.native.items():
            fix = _FIXES[hook].format(pod_cidr)
            yield f"the nftables chain `{chain}` stops what it does not accept: make it {fix}", "warning"


def parse_own_firewall(output: str) -> OwnFirewall:
    """Read the output of `iptables -S` and `nft list ruleset`."""
    native = {
        f"{table} {chain}": hook[1]
        for table, chains in _TABLE.findall(output)
        for chain, rules in _CHAIN.findall(chains)
        if (hook := _HOOK.search(rules)) and _STOPS_ALL.search(rules) and not _NOT_NATIVE.match(f"{table} {chain}")
    }
    closed = tuple(dict.fromkeys(by_rule or by_policy for by_rule, by_policy in _CLOSING_RULE.findall(output)))
    return OwnFirewall(closed, "-A INPUT -j ufw-" in output, native)


def closed_ports_finding(by_sender: Mapping[str, Mapping[str, str]], *, is_hidden: bool) -> tuple[str, Level]:
    """The finding for a machine's closed ports; if its own firewall hides them, nothing is known about others."""
    purposes: dict[str, list[str]] = {}
    for port, purpose in {port: purpose for ports in by_sender.values() for port, purpose in ports.items()}.items():
        purposes.setdefault(purpose, []).append(port)
    ports = ", ".join(f"{' and '.join(numbers)} ({purpose})" for purpose, numbers in purposes.items())
    senders = ", ".join(by_sender)
    if is_hidden:
        return f"not checked behind its own firewall: that of your provider must let {senders} reach {ports}", "info"
    return (
        f"{senders} cannot reach {ports}: open these between the machines, also in your provider's firewall",
        "warning",
    )
