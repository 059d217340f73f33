"""What `init` finds out about real firewalls on and between machines."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from dataclasses import dataclass

import pytest

from core.backend.init.firewalls import closed_ports_finding
from core.backend.init.peer_ports import Peer, closed_ports
from core.backend.init.survey import SCRIPT, parse_survey
from core.model.schema.role import Role
from core.providers.traffic import role_traffic
from core.support.programs import Completed
from tests.firewall.network import Host, Switch, needs_namespaces
from tests.firewall.own_firewalls import ORACLE, UFW

pytestmark = needs_namespaces

_PODS = "10.200.0.0/16"
_NATIVE = """table inet filter {
    set friends { type ipv4_addr; }
    chain input { type filter hook input priority 0; policy drop; tcp dport 22 accept; }
    chain forward { type filter hook forward priority 0; ct state established accept; counter reject; }
    chain output { type filter hook output priority 0; }
}
table inet harmless { chain input { type filter hook input priority 0; tcp dport 23 drop; }; }"""


@pytest.mark.parametrize(
    ("program", "rules", "expected"),
    [
        ("iptables-restore", "*filter\n:FORWARD DROP\n-A INPUT -s 192.0.2.9 -j DROP\nCOMMIT\n", []),
        ("iptables-restore", UFW, ["info: ufw is active"]),
        ("iptables-restore", ORACLE, ["info: iptables close INPUT and FORWARD"]),
        ("nft -f -", _NATIVE, ["warning: the nftables chain `inet filter input`", f"from and to {_PODS}"]),
    ],
    ids=["docker", "ufw", "oracle", "nftables"],
)
def test_a_firewall_that_would_stop_visitors_or_pods_is_reported(
    switch: Switch, program: str, rules: str, expected: list[str]
) -> None:
    (host := switch.host("192.0.2.1/24")).run(program, rules)
    firewall = parse_survey(host.run(SCRIPT)).firewall
    findings = [f"{level}: {text}" for text, level in firewall.findings(_PODS)]
    assert all(part in finding for part, finding in zip(expected, findings, strict=True))
    assert all(level == "warning" for _, level in firewall.findings(_PODS, has_firewall=False))


@dataclass
class Shell:
    """Runs a connection's commands on a host."""

    host: Host

    async def run(self, command: str) -> Completed:
        return Completed(0, await asyncio.to_thread(self.host.run, command), "")

    async def stream(self, command: str) -> AsyncGenerator[str, None]:
        process = await asyncio.create_subprocess_exec(*self.host.command(command), stdout=asyncio.subprocess.PIPE)
        try:
            async for line in process.stdout or asyncio.StreamReader():
                yield line.decode()
        finally:
            process.kill()
            await process.wait()


async def test_closed_ports_are_found_whether_they_drop_or_reject(switch: Switch) -> None:
    roles: dict[str, Role] = {"one": "control-plane", "two": "worker", "three": "worker"}
    hosts, peers = {}, {}
    for number, (name, role) in enumerate(roles.items(), 1):
        hosts[name] = switch.host(f"192.0.2.{number}/24")
        shell, traffic = Shell(hosts[name]), role_traffic(role, "calico")
        peers[name] = Peer(shell, f"192.0.2.{number}", traffic, role == "control-plane")
    assert await closed_ports(peers) == {}

    hosts["one"].run("iptables -A INPUT -p udp -s 192.0.2.2 --dport 4789 -j DROP")
    hosts["one"].run("iptables -A INPUT -p tcp --dport 2379:2380 -j REJECT")
    hosts["two"].run("iptables -A INPUT -p tcp --dport 10250 -j DROP; iptables -A INPUT -p udp --dport 4789 -j REJECT")
    closed = await closed_ports(peers)
    etcd, tunnel = {"2379/tcp": "etcd", "2380/tcp": "etcd"}, {"4789/udp": "pod network"}
    assert closed == {
        "one": {"two": etcd | tunnel, "three": etcd},
        "two": {"one": {"10250/tcp": "kubelet"} | tunnel, "three": tunnel},
    }
    text, level = closed_ports_finding(closed["one"], is_hidden=False)
    assert text.startswith("two, three cannot reach 2379/tcp and 2380/tcp (etcd), 4789/udp (pod network): open")
    assert level == "warning"
