"""Scheduling rules and graceful shutdown of a pod's replicas; no I/O."""

from __future__ import annotations

from typing import Any

from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.tenant import Tenant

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
        "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [zones]}},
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


def with_patience(spec: dict[str, Any], pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The pod spec with Kubernetes' default tolerations, if the pod is bare, has a claim or writes to a host path.

    Evicting such a pod from a silent node would not bring it back any sooner. In a shared cluster, the spec is
    unchanged.
    """
    is_pinned = pod.effective_workload == "Pod" or pod.claims or pod.has_writable_volumes
    tolerations = [*spec.get("tolerations", ()), *_PATIENCE]
    return spec | {"tolerations": tolerations} if is_pinned and not tenant.is_shared else spec
