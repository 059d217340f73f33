"""The resources that a node reserves for etcd and Kubernetes' daemons (kubernetes.io, "Reserve Compute Resources")."""

from __future__ import annotations

from core.cluster.spec.blueprint import Quirks
from core.cluster.spec.layout import Node
from core.machines.state import DesiredState, File

_HALF_GIB = 2**29
"""Memory is rounded to this size, because each kernel reports a few size_text more or less."""

Amounts = tuple[int, int]
"""Millicores, and MiB of memory."""

_CONTROL_PLANE: dict[str, Amounts] = {"kubeReserved": (200, 512), "systemReserved": (250, 256)}
_OTHER_ROLES: dict[str, Amounts] = {"kubeReserved": (100, 256), "systemReserved": (250, 256)}
"""kubespray's values (roles/kubernetes/node/defaults/main.yml); `systemReserved` is mostly for etcd."""

_SHARED_DISK: dict[str, object] = {
    "evictionHard": {
        "memory.available": "100Mi",
        "nodefs.available": "1Gi",
        "nodefs.inodesFree": "5%",
        "imagefs.available": "1Gi",
        "imagefs.inodesFree": "5%",
    },
    "imageGCHighThresholdPercent": 100,
}
"""The kubelet's defaults, with amounts instead of 10 and 15 % of the disk; a signal that is left out would be off.

Unused images are removed at these thresholds, too (kubernetes.io, "Node-pressure Eviction").
"""

_PRIORITIES = {
    "system.slice": "[Slice]\nCPUWeight=200\nIOWeight=500\nMemoryLow=768M\n",
    "etcd.service": "[Service]\nCPUWeight=500\nIOWeight=1000\nMemoryLow=256M\n",
    "kube-apiserver.service": "[Service]\nCPUWeight=300\nMemoryLow=512M\n",
}
"""The systemd drop-ins that give the control plane priority, by unit.

A weight counts only among siblings, and is 100 by default (systemd.resource-control(5)): the slice's counts against the
pods, the services' against HAProxy and the container runtime.
"""


def disk_thresholds(quirks: Quirks) -> dict[str, object]:
    """Eviction thresholds for a node on its host's disk: with 100 GB of 1 TB free, the defaults evict every pod."""
    return _SHARED_DISK if quirks.shared_disk else {}


def reserved_resources(node: Node, quirks: Quirks) -> dict[str, dict[str, str]]:
    """The kubelet's settings that reserve resources for the daemons and the system.

    On a machine with one role, each reservation is at most a tenth, so that small machines stay usable. A node that was
    set up without reservations gets none: a restarted kubelet rejects running pods that no longer fit (kubernetes,
    pkg/kubelet/kubelet.go, HandlePodAdditions).
    """
    if node.is_control_plane and node.runs_pods:
        return _beside_applications(quirks)
    if quirks.unreserved:
        return {}
    amounts = _CONTROL_PLANE if node.is_control_plane else _OTHER_ROLES
    return {name: _capped(*amount, quirks) for name, amount in amounts.items()}


def _beside_applications(quirks: Quirks) -> dict[str, dict[str, str]]:
    """The reservations of a control plane that also runs pods: a quarter of the memory, from 1 to 4 GiB.

    The kernel limits all pods together to the rest. A machine with less than 2 GB reserves half, because a kubelet does
    not start if nothing is left.
    """
    size = max(1, round(quirks.memory / _HALF_GIB)) * 512 if quirks.memory else 4096
    memory = min(max(1024, size // 4), 4096, size // 2)
    shares = {"kubeReserved": memory * 3 // 4, "systemReserved": memory // 4}
    return {name: _capped(*_CONTROL_PLANE[name], quirks) | {"memory": f"{share}Mi"} for name, share in shares.items()}


def priority_state(node: Node) -> DesiredState:
    """The state with the priority drop-ins for a control plane that has extra roles, and without them otherwise.

    systemd applies them without a restart.
    """
    paths = {f"/etc/systemd/system/{unit}.d/gondolier-priority.conf": text for unit, text in _PRIORITIES.items()}
    files = tuple(File(path, text.encode(), 0o600) for path, text in paths.items())
    return DesiredState(files=files) if node.extra_roles else DesiredState(absent=tuple(paths))


def _capped(millicores: int, memory: int, quirks: Quirks) -> dict[str, str]:
    if quirks.processors and quirks.memory:
        millicores = min(millicores, quirks.processors * 100)
        memory = min(memory, max(1, quirks.memory // _HALF_GIB) * 51)
    return {"cpu": f"{millicores}m", "memory": f"{memory}Mi"}
