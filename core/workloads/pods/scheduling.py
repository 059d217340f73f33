"""Where a pod's replicas run, and how they leave; no I/O."""

from __future__ import annotations

from typing import Any

from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.tenant import Tenant

_FAREWELL = {"preStop": {"sleep": {"seconds": 2}}}
"""Gateways learn that a pod ends no sooner than its kubelet does: until then it has to answer."""


def with_scheduling_rules(spec: dict[str, Any], pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The pod's spec, spread over nodes and zones as far as they have room; others' clusters have their defaults."""
    if tenant.is_shared:
        return spec
    same = {"labelSelector": {"matchLabels": tenant.replica_labels(pod.name)}, "matchLabelKeys": ["pod-template-hash"]}
    nodes = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway", **same}
    # No second constraint: nodes without a zone would count for neither (kubernetes, podtopologyspread/scoring.go).
    zones = {"weight": 100, "podAffinityTerm": {"topologyKey": "topology.kubernetes.io/zone", **same}}
    published = any(port.scope >= Scope.CLOUD for application in pod.applications for port in application.ports)
    return spec | {
        "containers": [one | {"lifecycle": _FAREWELL} if published else one for one in spec["containers"]],
        "topologySpreadConstraints": [nodes],
        "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [zones]}},
    }
