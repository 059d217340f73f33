"""Scheduling rules and graceful shutdown of a pod's replicas; no I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from copy import deepcopy
from hashlib import sha256
from typing import Any

from core.kube.rows import NodeRow
from core.model.host_data import is_system_path
from core.model.schema.container import HostPathVolume
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.tenant import Tenant

_PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
_DELAY_SECONDS = 2
_SHUTDOWN_DELAY = {"preStop": {"sleep": {"seconds": _DELAY_SECONDS}}}
"""Gateways learn that a pod is terminating no earlier than its kubelet does, so it must keep serving briefly."""
_PATIENCE = [
    {"key": f"node.kubernetes.io/{state}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    for state in ("not-ready", "unreachable")
]
"""Tolerations with Kubernetes' default duration, which Gondolier's clusters shorten."""


def with_scheduling_rules(spec: dict[str, Any], pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The pod's spec, spread over nodes and zones where possible; shared clusters keep their defaults."""
    if tenant.is_shared:
        return spec
    sibling_selector = {
        "labelSelector": {"matchLabels": tenant.replica_labels(pod.name)},
        "matchLabelKeys": ["pod-template-hash"],
    }
    nodes = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        **sibling_selector,
    }
    # No second constraint: nodes without a zone would count for neither (kubernetes, podtopologyspread/scoring.go).
    zones = {"weight": 100, "podAffinityTerm": {"topologyKey": "topology.kubernetes.io/zone", **sibling_selector}}
    published = any(port.scope >= Scope.CLOUD for application in pod.applications for port in application.ports)
    if published and "terminationGracePeriodSeconds" in spec:
        # The delay counts against the period (kubernetes.io, "Termination of Pods").
        spec = spec | {"terminationGracePeriodSeconds": spec["terminationGracePeriodSeconds"] + _DELAY_SECONDS}
    if published:
        spec = spec | {"containers": [container | {"lifecycle": _SHUTDOWN_DELAY} for container in spec["containers"]]}
    spread = {
        "topologySpreadConstraints": [nodes],
        "affinity": {"podAntiAffinity": {_PREFERRED: [zones]}},
    }
    return spec if "affinity" in spec else spec | spread


def on_one_machine(pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The affinity that keeps replicas together if they share their volumes, which only one machine has or can attach.

    The first replica may go anywhere (kubernetes.io, "Assigning Pods to Nodes", inter-pod affinity to themselves).
    """
    if not pod.has_writable_volumes or pod.exclusive_volumes:
        return {}
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": tenant.replica_labels(pod.name)}}
    return {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}


def host_data(pod: KubernetesPod) -> list[str]:
    """The host paths to which the pod writes data; each node has other directories there."""
    volumes = (volume for application in pod.applications for volume in application.writable_volumes.values())
    return sorted(each.path for each in volumes if isinstance(each, HostPathVolume) and not is_system_path(each.path))


def initial_nodes(path: str, nodes: Iterable[NodeRow]) -> list[str]:
    """At most one untainted node for the first version of a pod; a hash of its host path spreads such pods."""
    names = [node.metadata.name for node in nodes if not node.spec.taints]
    return sorted(names, key=lambda name: sha256(f"{name}:{path}".encode()).digest())[:1]


def preferred_nodes(workload: dict[str, Any]) -> list[str]:
    """The nodes that `near_its_data` has given a workload."""
    terms = pod_spec(workload).get("affinity", {}).get("nodeAffinity", {}).get(_PREFERRED, ())
    return [name for term in terms for field in term["preference"].get("matchFields", ()) for name in field["values"]]


def near_its_data(workload: dict[str, Any], nodes: Collection[str]) -> dict[str, Any]:
    """The workload with a preference for these nodes.

    It is only a preference, because a drain waits until the replicas run elsewhere.
    """
    workload = deepcopy(workload)
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in sorted(nodes)]
    if preferred := [{"weight": 100, "preference": term} for term in terms]:
        pod_spec(workload).setdefault("affinity", {})["nodeAffinity"] = {_PREFERRED: preferred}
    return workload


def with_patience(spec: dict[str, Any], pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The pod spec with Kubernetes' default tolerations, if the pod is bare, has a claim or writes to a host path.

    Evicting such a pod from a silent node would not bring it back any sooner. In a shared cluster, the spec is
    unchanged.
    """
    is_pinned = pod.effective_workload == "Pod" or pod.claims or pod.has_writable_volumes
    tolerations = [*spec.get("tolerations", ()), *_PATIENCE]
    return spec | {"tolerations": tolerations} if is_pinned and not tenant.is_shared else spec
