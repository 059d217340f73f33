"""When a run waits for the workloads of manifests. Nothing waits for that: they may need whatever comes after them."""

from __future__ import annotations

from core.environment.order.rule import AFTER, REQUIRES, Rule
from core.model.phases import Extent
from core.model.phases import Phase as P

# fmt: off
ROLLOUT_RULES = (
    Rule(P.MANIFESTS_READY, REQUIRES, P.MANIFESTS, "A manifest's workloads exist only once it is applied."),
    Rule(P.MANIFESTS_READY, AFTER, (P.CLUSTER_HEALTHY, P.UNPARK_VOLUMES, P.MANIFESTS, P.RELEASE, P.WORKLOAD),
         "They may need nodes, volumes and every other application.", across=Extent.COMPONENT),
)
