"""Gateway: a node whose HAProxy and nftables publish the cluster's Services, configured by Gondolier's agent."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from core.agent.gateway.objects import GATEWAYS_NAME
from core.cluster.daemons.system_objects import LABELS
from core.cluster.spec.blueprint import Blueprint, render, unit_file
from core.cluster.spec.certificates import GATEWAYS
from core.cluster.spec.layout import Node
from core.machines.agent import service
from core.machines.state import DesiredState, Directory, File, Unit, stopped_units

CONFIGURATION = "/etc/gondolier/gateway.json"
STATUS = "/var/lib/gondolier-gateway/status.json"
"""The agent's status file: `updated`, `api`, `services`, `reloads`, `last_reload`, `errors`."""

_FORMER_MODULES = ("/usr/local/lib/gondolier/gateway.py", "/usr/local/lib/gondolier/gondolier_gateway")
_KEYS = "/etc/gondolier/pki"
_UNIT = "/etc/systemd/system/gondolier-gateway.service"
_DROP_IN = "/etc/systemd/system/haproxy.service.d/gondolier.conf"

RESERVED_PORTS: dict[str, str] = {
    "22": "ssh",
    "68/UDP": "DHCP client",
    "179/TCP": "BGP",
    "2379/TCP": "etcd clients",
    "2380/TCP": "etcd peers",
    "4789/UDP": "VXLAN (Calico)",
    "6443/TCP": "Kubernetes API",
    "8472/UDP": "VXLAN (Flannel)",
    "9098/TCP": "Calico Typha health",
    "9099/TCP": "Calico Felix health",
    "10248/TCP": "kubelet health",
    "10249/TCP": "kube-proxy metrics",
    "10250/TCP": "kubelet",
    "10256/TCP": "kube-proxy health",
    "10257/TCP": "kube-controller-manager",
    "10259/TCP": "kube-scheduler",
    "51820/UDP": "WireGuard",
}
"""Gateway ports that no Service can use, and what uses them; without a protocol, TCP and UDP are reserved."""

PACKAGES = ("haproxy", "nftables", "conntrack", "procps")
"""The distribution's packages that a gateway needs."""


def gateway_state(
    *,
    node: str,
    server: str,
    authority: bytes,
    certificate: bytes,
    key: bytes,
    reserved: Iterable[str | int] = (),
    open_ports: Iterable[str] = (),
) -> DesiredState:
    """The desired state of a gateway, without HAProxy's configuration, which only the agent writes.

    `server` is the API's URL; `certificate` and `key` (PEM) belong to a client in the group that `gateway_rbac`
    grants access; `reserved` are ports in addition to `RESERVED_PORTS`, such as 8080 or "5353/UDP".
    """
    configuration = _configuration(node, server, [*RESERVED_PORTS, *map(str, reserved)]) | {"open_ports": [*open_ports]}
    return DesiredState(
        # procps: the distribution's haproxy.service reloads with /bin/kill.
        packages=PACKAGES,
        sysctls={"net.ipv4.ip_forward": "1"},
        directories=(
            Directory("/etc/gondolier"),
            Directory(_KEYS, 0o700),
        ),
        files=(
            File(CONFIGURATION, (json.dumps(configuration, indent=2) + "\n").encode()),
            File(f"{_KEYS}/ca.crt", authority),
            File(f"{_KEYS}/gateway.crt", certificate),
            File(f"{_KEYS}/gateway.key", key, 0o600, secret=True),
            unit_file("gondolier-gateway.service", **service("gateway")),
            File(_DROP_IN, render("haproxy.conf")),
        ),
        absent=_FORMER_MODULES,
        units=(
            # The certificate is read again for every connection, so a new one needs no restart.
            Unit("gondolier-gateway.service", reads=(CONFIGURATION, _UNIT)),
            Unit("haproxy.service", reads=(_DROP_IN,)),
        ),
    )


AGENT_STOPPED = stopped_units("gondolier-gateway.service")
"""The state that stops the gateway agent, to be applied before `NO_GATEWAY`.

Otherwise systemd stops HAProxy first, and an agent that starts HAProxy again cancels its own stop.
"""

NO_GATEWAY = DesiredState(
    absent=(*_FORMER_MODULES, _KEYS, _UNIT, _DROP_IN, "/etc/haproxy/haproxy.cfg", str(Path(STATUS).parent)),
    units=stopped_units("haproxy.service").units,
)
"""The desired state of a former gateway. It does not cover `CONFIGURATION`, and the packages stay installed."""


def gateway_rbac() -> list[dict[str, Any]]:
    """Manifests that allow the gateways' group to read what they publish and to report on it, and nothing else."""
    group, name = "rbac.authorization.k8s.io", "gondolier:gateway"
    rules = [
        {"apiGroups": [""], "resources": ["services"], "verbs": ["list", "watch"]},
        {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]},
        {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": [GATEWAYS_NAME], "verbs": ["list", "watch"]},
        {"apiGroups": [""], "resources": ["services/status"], "verbs": ["patch"]},
        {"apiGroups": [""], "resources": ["events"], "verbs": ["create"]},
    ]
    return [
        {"apiVersion": f"{group}/v1", "kind": "ClusterRole", "metadata": {"name": name}, "rules": rules},
        {
            "apiVersion": f"{group}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": name},
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": name},
            "subjects": [{"apiGroup": group, "kind": "Group", "name": GATEWAYS}],
        },
    ]


def addresses_object(addresses: Mapping[str, str], *, default: bool = True) -> dict[str, Any]:
    """The ConfigMap from which agents learn each gateway's address, and whether to serve Services without a class."""
    metadata = {"name": GATEWAYS_NAME, "namespace": "kube-system", "labels": dict(LABELS)}
    data = {"addresses": json.dumps(addresses, sort_keys=True), "default": json.dumps(default)}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}


def balancer_addresses(blueprint: Blueprint) -> dict[str, str]:
    """The address at which clients reach each gateway."""
    return {node.name: balancer_address(blueprint, node) for node in blueprint.layout.of("gateway")}


def balancer_address(blueprint: Blueprint, node: Node) -> str:
    """The address at which clients reach one gateway. Raises `Unknown` before it has one."""
    if shared := blueprint.cluster.gateways.address:
        return blueprint.shared_floating.get(shared, shared)
    return blueprint.floating.get(node.name) or blueprint.address(node)


def _configuration(node: str, server: str, reserved: list[str]) -> dict[str, Any]:
    return {
        "node": node,
        "server": server,
        "ca": f"{_KEYS}/ca.crt",
        "cert": f"{_KEYS}/gateway.crt",
        "key": f"{_KEYS}/gateway.key",
        "reserved_ports": reserved,
    }
