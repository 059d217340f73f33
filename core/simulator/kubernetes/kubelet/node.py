"""The Node object that a kubelet maintains."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from core.simulator.kubernetes.kubelet.images import size_of
from core.simulator.kubernetes.unstructured import Object, format_micro_time, format_time, new_object, with_condition

KUBERNETES = "1.36.4"
"""The default version of a kubelet."""

LEASES = "leases.coordination.k8s.io"
LEASE_NAMESPACE = "kube-node-lease"

_LEASE_SECONDS = 40
_MAX_IMAGES = 50
_PRESSURES = (
    ("MemoryPressure", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"),
    ("DiskPressure", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
    ("PIDPressure", "KubeletHasSufficientPID", "kubelet has sufficient PID available"),
)


@dataclass(frozen=True, slots=True)
class NodeFacts:
    """The facts that a kubelet reports about its machine. Memory and disk are in bytes; `version` has no "v" prefix."""

    name: str
    address: str
    version: str = KUBERNETES
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: Sequence[Object] = ()
    cores: int = 2
    memory: int = 4 * 1024**3
    disk: int = 20 * 1024**3
    pods: int = 110
    boot_id: str = ""
    machine_id: str = ""
    kernel: str = "6.12.48+deb13-amd64"
    os_image: str = "Debian GNU/Linux 13 (trixie)"
    runtime: str = "containerd://2.3.6"


def new_node(facts: NodeFacts) -> Object:
    """The Node as first registered: the kubelet sets labels and taints only at this time."""
    labels = {
        "beta.kubernetes.io/arch": "amd64",
        "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": facts.name,
        "kubernetes.io/os": "linux",
        **facts.labels,
    }
    metadata = {
        "name": facts.name,
        "labels": labels,
        "annotations": {"volumes.kubernetes.io/controller-managed-attach-detach": "true"},
    }
    taints = [*facts.taints, {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]
    return new_object("nodes", metadata, spec={"taints": taints}, status={})


def node_status(facts: NodeFacts, old: Object, images: Iterable[str], not_ready_reason: str, now: float) -> Object:
    """The current status; `not_ready_reason` is empty if the node is ready.

    Every status has new heartbeat times, so it always differs from the old one.
    """
    return {
        **old,
        "addresses": _addresses(facts),
        "capacity": _resources(facts, 0),
        "allocatable": _resources(facts, 100 * 1024**2),
        "conditions": _conditions(old.get("conditions") or (), not_ready_reason, now),
        "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
        "images": [_image(name) for name in sorted(images)[:_MAX_IMAGES]],
        "nodeInfo": _info(facts),
    }


def lease(facts: NodeFacts, node: Object, now: float) -> Object:
    """The lease that a kubelet renews to show that it is alive."""
    owner = {"apiVersion": "v1", "kind": "Node", "name": facts.name, "uid": node["metadata"]["uid"]}
    metadata = {"name": facts.name, "namespace": LEASE_NAMESPACE, "ownerReferences": [owner]}
    spec = {"holderIdentity": facts.name, "leaseDurationSeconds": _LEASE_SECONDS, "renewTime": format_micro_time(now)}
    return new_object(LEASES, metadata, spec=spec)


def _addresses(facts: NodeFacts) -> list[Object]:
    return [{"type": "InternalIP", "address": facts.address}, {"type": "Hostname", "address": facts.name}]


def _resources(facts: NodeFacts, reserved: int) -> Object:
    return {
        "cpu": str(facts.cores),
        "ephemeral-storage": f"{facts.disk // 1024}Ki",
        "hugepages-1Gi": "0",
        "hugepages-2Mi": "0",
        "memory": f"{(facts.memory - reserved) // 1024}Ki",
        "pods": str(facts.pods),
    }


def _conditions(old: Iterable[Object], not_ready_reason: str, now: float) -> list[Object]:
    desired = [
        {"type": kind, "status": "False", "reason": reason, "message": text} for kind, reason, text in _PRESSURES
    ]
    if not_ready_reason:
        desired.append({"type": "Ready", "status": "False", "reason": "KubeletNotReady", "message": not_ready_reason})
    else:
        text = "kubelet is posting ready status"
        desired.append({"type": "Ready", "status": "True", "reason": "KubeletReady", "message": text})
    conditions = list(old)
    for condition in desired:
        conditions = with_condition(conditions, {**condition, "lastHeartbeatTime": format_time(now)}, now)
    return conditions


def _image(name: str) -> Object:
    return {"names": [name], "sizeBytes": size_of(name)}


def _info(facts: NodeFacts) -> Object:
    def generate_id(purpose: str) -> str:
        digest = hashlib.blake2b(f"{purpose}/{facts.name}".encode(), digest_size=16).hexdigest()
        return f"{digest[:8]}-{digest[8:12]}-{digest[12:16]}-{digest[16:20]}-{digest[20:]}"

    return {
        "architecture": "amd64",
        "bootID": facts.boot_id or generate_id("boot"),
        "containerRuntimeVersion": facts.runtime,
        "kernelVersion": facts.kernel,
        "kubeletVersion": f"v{facts.version}",
        "machineID": facts.machine_id or generate_id("machine").replace("-", ""),
        "operatingSystem": "linux",
        "osImage": facts.os_image,
        "systemUUID": generate_id("system"),
    }
