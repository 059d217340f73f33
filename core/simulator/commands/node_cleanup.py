"""The scripts that remove daemons and their state from a machine that is kept."""

from __future__ import annotations

import re

from core.simulator.machine.machine import Machine
from core.simulator.network.custom import CONFLIST
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script

_UNITS = (
    "gondolier-wireguard", "gondolier-pod-mtu", "gondolier-acme", "gondolier-address",
    "gondolier-fence", "gondolier-gateway", "gondolier-balancer", "haproxy", "kube-proxy", "kubelet", "kube-scheduler",
    "kube-controller-manager", "kube-apiserver", "calico-node", "calico-cni", "flanneld", "etcd",
)  # fmt: skip

_REMOVED_PATHS = (
    "/etc/NetworkManager/conf.d/gondolier.conf",
    "/etc/haproxy/haproxy.cfg", "/etc/kubernetes", "/etc/etcd",
    "/etc/cni/net.d/10-gondolier.conflist", "/etc/gondolier/gateway.json", "/etc/gondolier/pki",
    "/etc/gondolier/balancer", "/var/lib/etcd/data",
    "/var/lib/kubelet", "/var/lib/gondolier-gateway", "/var/lib/calico", "/var/lib/cni", "/run/flannel",
    "/etc/gondolier/keepalived.conf", "/etc/calico/calicoctl.cfg", "/etc/gondolier/fence.nft",
    "/var/lib/gondolier-acme", "/var/lib/private/gondolier-acme",
    "/usr/local/sbin/gondolier-wireguard", "/usr/local/sbin/gondolier-pod-mtu", "/etc/gondolier/wireguard",
    "/etc/wireguard/gondolier.key", "/etc/wireguard/gondolier.conf", "/etc/sysctl.d/90-gondolier-wireguard.conf",
)  # fmt: skip

_MATCHED_PATHS = (
    CONFLIST,
    *(
        f"/etc/systemd/system/{unit}.d/gondolier-priority.conf"
        for unit in ("system.slice", "etcd.service", "kube-apiserver.service")
    ),
)
"""The paths that the real script finds by their age or by a pattern."""

_OF_DOCKER_NODES = (
    "/etc/systemd/system/docker.service.d/gondolier-forwarding.conf", "/usr/local/bin/ctr",
    "/var/lib/cri-dockerd", "/var/lib/gondolier/unmirrored",
)  # fmt: skip

_OF_ALERTS = ("/etc/gondolier/alerts.json", "/var/lib/gondolier-alerts")
_OF_JOBS = ("/etc/gondolier/jobs", "/usr/local/lib/gondolier-jobs")
_AGENT = ("/usr/local/lib/gondolier/agent.pyz", "/run/gondolier-agent.pyz")
_OF_RULES = (
    "/etc/gondolier/nftables", "/etc/systemd/system/gondolier-nftables.service",
    "/usr/local/sbin/gondolier-nftables", "/run/gondolier-nftables",
)  # fmt: skip
_MARK, _DAEMON = "/etc/gondolier/owner.json", "/etc/docker/daemon.json"
_ADMIN, _KUBECONFIG = "/etc/kubernetes/admin.conf", "/root/.kube/config"
_PROXIES = ("/etc/apt/apt.conf.d/90gondolier-proxy", "/etc/systemd/system/docker.service.d/gondolier-proxy.conf")


@script(r"#!/bin/sh\n# Takes a cluster's daemons and their state off a machine that stays")
async def retire(call: Call, text: str) -> int:
    """Stops and disables the daemons and removes their files; fails if some are still running."""
    machine, is_node = call.machine, _is_node(call.machine)
    has_docker = is_node and machine.files.exists("/etc/systemd/system/cri-dockerd.service")
    daemons = ["gondolier-alerts", "gondolier-liveness", "gondolier-jobs", "gondolier-nftables"]
    daemons += (*_UNITS, "containerd") if is_node else ()
    daemons += ("docker", "cri-dockerd") if has_docker else ()
    await _remove_daemons(machine, daemons)
    if is_node and machine.files.exists(_ADMIN) and machine.files.text(_ADMIN) == machine.files.text(_KUBECONFIG):
        machine.files.remove(_KUBECONFIG)
    of_node = (*_REMOVED_PATHS, *_MATCHED_PATHS) if is_node else ()
    of_node += _OF_DOCKER_NODES if has_docker else ()
    for path in (*_PROXIES, *_OF_ALERTS, *_OF_JOBS, *_AGENT, *_OF_RULES, *of_node):
        machine.files.remove(path)
    if has_docker and '"data-root"' not in machine.files.text(_DAEMON):
        machine.files.remove(_DAEMON)
    machine.units.daemon_reload()
    if running := sum(machine.units.is_active(name) for name in daemons):
        call.err(f"{running} daemons still run\n")
        return 1
    if not call.environ.get("1"):
        machine.files.remove(_MARK)
    return 0


@script(r"#!/bin/sh\n# Takes the service for scheduled backups off a machine")
async def remove_backups(call: Call, text: str) -> int:
    """Simulated machines have one disk, so no copy lies beside its volume."""
    await _remove_daemons(call.machine, ["gondolier-backup"])
    for path in ("/etc/gondolier/backup.json", "/usr/local/lib/gondolier-backup", "/var/lib/gondolier-backup"):
        call.machine.files.remove(path)
    call.machine.units.daemon_reload()
    return 0


def _is_node(machine: Machine) -> bool:
    has_authority = re.search('"authority": "[0-9a-f]', machine.files.text(_MARK)) is not None
    return has_authority or machine.files.exists("/etc/kubernetes/network")


async def _remove_daemons(machine: Machine, daemons: list[str]) -> None:
    machine.units.disable(*daemons)
    await machine.units.stop(*daemons)
    for name in daemons:
        if name != "haproxy":
            machine.files.remove(f"/etc/systemd/system/{name}.service")
        machine.files.remove(f"/etc/systemd/system/{name}.service.d/gondolier.conf")
