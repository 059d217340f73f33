"""Finds the agents of a network that runs in pods, whether a chart, a manifest or an operator has made them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready, pod_summary

_CNI_FOLDERS = ("/etc/cni", "/etc/cni/net.d")


@dataclass(frozen=True, slots=True)
class Agents:
    """The network's DaemonSets as NAMESPACE/NAME, and their pods."""

    daemon_sets: Sequence[str]
    pods: Sequence[PodRow]

    def problem(self, node: str) -> str:
        """Why the network does not run on a node, empty if it does."""
        if not self.daemon_sets:
            return "no DaemonSet with `hostNetwork` mounts /etc/cni/net.d"
        if not (pods := [pod for pod in self.pods if pod.spec.node_name == node]):
            return f"DaemonSet {', '.join(self.daemon_sets)} has no pod there"
        unready = (pod for pod in pods if pod.metadata.deletion_timestamp or not pod_ready(pod))
        return ", ".join(f"pod {pod.metadata.name} is not ready ({pod_summary(pod).status})" for pod in unready)


def installs_cni(pod_spec: Object) -> bool:
    """Whether a pod can start without a network, and configure one for the container runtime."""
    folders = (volume.get("hostPath", {}).get("path", "").rstrip("/") for volume in pod_spec.get("volumes") or ())
    return bool(pod_spec.get("hostNetwork")) and any(folder in _CNI_FOLDERS for folder in folders)


async def find_agents(api: Cluster, node: str = "") -> Agents:
    """The network's agents on one node, or on all nodes."""
    daemon_sets: Sequence[Object] = await api.list("/apis/apps/v1/daemonsets", dict)
    owners = [live["metadata"] for live in daemon_sets if installs_cni(live["spec"]["template"]["spec"])]
    uids, pods = {owner["uid"] for owner in owners}, list[PodRow]()
    for namespace in sorted({owner["namespace"] for owner in owners}):
        listed = await api.list(paths.pods(namespace), PodRow, fields=f"spec.nodeName={node}" if node else "")
        pods += (pod for pod in listed if any(owner.uid in uids for owner in pod.metadata.owner_references))
    return Agents([f"{owner['namespace']}/{owner['name']}" for owner in owners], pods)
