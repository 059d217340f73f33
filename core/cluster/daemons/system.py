"""The desired state of every machine of a cluster before its daemons are installed."""

from __future__ import annotations

from core.cluster.daemons.cri_dockerd import before_installation
from core.cluster.spec.blueprint import Blueprint, drop_in_file
from core.cluster.spec.layout import Node
from core.machines.agent import agent_state
from core.machines.state import DesiredState, Directory, combine
from core.providers.http_proxy import APT_PROXY

PACKAGES = ("conntrack", "iptables", "ipset", "nftables", "socat", "ethtool", "iproute2", "kmod", "procps")

AUTHORITIES = "ca-certificates"
"""With it, containerd verifies registries. A bundle replaces them, and those of earlier releases lack the package."""

SYSCTLS = {
    "net.ipv4.ip_forward": "1",
    "net.ipv4.conf.all.rp_filter": "0",
    # All containers of root share one user's limit, and Debian's 128 are soon used up: "too many open files".
    "fs.inotify.max_user_instances": "8192",
}


def system_state(blueprint: Blueprint, node: Node) -> DesiredState:
    """Packages, the agent, kernel settings, and the directories that the daemons share."""
    state = DesiredState(
        packages=PACKAGES if blueprint.bundled else (*PACKAGES, AUTHORITIES),
        absent=() if blueprint.cluster.http_proxy else (APT_PROXY,),
        sysctls=SYSCTLS,
        directories=(
            Directory("/etc/kubernetes", 0o755),
            Directory("/etc/kubernetes/pki", 0o755),
            Directory("/etc/kubernetes/network", 0o755),
            Directory("/etc/cni/net.d", 0o755),
            Directory("/opt/cni/bin", 0o755),
            Directory("/var/lib/gondolier", 0o700),
        ),
        # As in containerd's upstream unit file.
        files=tuple(drop_in_file("containerd", setting) for setting in blueprint.oom_protection(node)),
    )
    for_docker = [before_installation(blueprint, node)] if blueprint.cluster.runtime == "docker" else []
    return combine([state, agent_state(), *for_docker])
