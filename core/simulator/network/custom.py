"""A custom network: any running pod on the host's network that mounts the folder of CNI configurations.

It also serves Services, as a replacement of kube-proxy does.
"""

from __future__ import annotations

from ipaddress import IPv4Network
from typing import TYPE_CHECKING

from core.simulator.kubernetes.kubelet.kubelet import Kubelet
from core.simulator.network.routes import open_pod_network, open_services

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

MARK = "/etc/kubernetes/network/custom"
"""The file that marks a custom network, and contains the address range of all pods."""

CONFLIST = "/etc/cni/net.d/05-own.conflist"


def start_custom_network(machine: Machine, kubelet: Kubelet) -> str:
    """Do what the network's pod would; returns the node's range, or nothing while no such pod runs."""
    if not (block := _node_range(kubelet, machine.files.text(MARK).strip())) or not _has_agent(kubelet):
        return ""
    machine.files.write(CONFLIST, "{}\n")
    open_pod_network(machine)
    open_services(machine)
    return block


def _has_agent(kubelet: Kubelet) -> bool:
    pods = (kubelet.fleet.objects.get("pods", *container.pod) for container in kubelet.containers())
    specs = (pod["spec"] for pod in pods if pod and pod["spec"].get("hostNetwork"))
    volumes = (volume for spec in specs for volume in spec.get("volumes") or ())
    return any(volume.get("hostPath", {}).get("path", "").startswith("/etc/cni") for volume in volumes)


def _node_range(kubelet: Kubelet, pod_cidr: str) -> str:
    """The Node's `podCIDR`, which is allocated here in the controller manager's place."""
    objects = kubelet.fleet.objects
    if (node := objects.get("nodes", "", kubelet.facts.name)) is None:
        return ""
    if not node["spec"].get("podCIDR"):
        taken, network = {other["spec"].get("podCIDR") for other in objects.rows("nodes", dict)}, IPv4Network(pod_cidr)
        blocks = map(str, network.subnets(new_prefix=max(24, network.prefixlen)))
        node["spec"]["podCIDR"] = next((block for block in blocks if block not in taken), "")
        objects.update("nodes", node)
    return str(node["spec"]["podCIDR"])
