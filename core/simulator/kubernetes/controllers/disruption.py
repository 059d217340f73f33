"""PodDisruptionBudgets: how many pods may currently be evicted.

Rules: kubernetes/pkg/controller/disruption.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.budgets import status_of_counts
from core.simulator.kubernetes.controllers.changes import Change, SetStatus
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import Object, key_of, with_condition

RESOURCE = "poddisruptionbudgets.policy"


def reconcile(budget: Object, pods: Sequence[PodRow], expected: int, now: float) -> Iterator[Change]:
    """`pods` are the selected pods, `expected` is the number that their controllers want in total."""
    counts = status_of_counts(budget["spec"], sum(pod.ready and not pod.terminating for pod in pods), expected)
    old: Object = budget.get("status") or {}
    status = {
        "currentHealthy": counts.healthy,
        "desiredHealthy": counts.desired,
        "disruptionsAllowed": counts.allowed,
        "expectedPods": counts.expected,
        "observedGeneration": budget["metadata"].get("generation", 1),
    }
    verdict = {"status": "True", "reason": "SufficientPods"} if counts.allowed else _INSUFFICIENT
    condition = {
        "type": "DisruptionAllowed",
        "message": "",
        "observedGeneration": status["observedGeneration"],
        **verdict,
    }
    status["conditions"] = with_condition(old.get("conditions") or (), condition, now)
    if status != old:
        yield SetStatus(RESOURCE, key_of(budget), status)


_INSUFFICIENT = {"status": "False", "reason": "InsufficientPods"}
