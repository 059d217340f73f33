"""PodDisruptionBudgets: computes how many pods may be disrupted now, without side effects.

Source: kubernetes.io, "Specifying a Disruption Budget"; pkg/controller/disruption.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass

from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import Object


@dataclass(frozen=True, slots=True)
class BudgetStatus:
    """The pod counts in a budget's status: currently healthy, required to be healthy, and expected in total."""

    healthy: int
    desired: int
    expected: int

    @property
    def allowed(self) -> int:
        """The number of pods that may be disrupted now."""
        return max(0, self.healthy - self.desired) if self.expected else 0


def covers(budget: Object, pod: Object) -> bool:
    """Whether a budget applies to a pod: same namespace, matching labels."""
    same = budget["metadata"]["namespace"] == pod["metadata"]["namespace"]
    return same and selects(budget["spec"].get("selector"), pod["metadata"].get("labels") or {})


def budget_status(budget: Object, pods: Iterable[Object]) -> BudgetStatus:
    """A budget's current status; pods that controllers have not created yet count as expected."""
    covered = [pod for pod in pods if covers(budget, pod) and not _is_finished(pod)]
    expected = max(len(covered), budget.get("status", {}).get("expectedPods", 0))
    return status_of_counts(budget["spec"], sum(1 for pod in covered if is_healthy(pod)), expected)


def status_of_counts(spec: Object, healthy: int, expected: int) -> BudgetStatus:
    """A budget's status, given the numbers of healthy and expected pods."""
    if "maxUnavailable" in spec:
        return BudgetStatus(healthy, max(0, expected - _share(spec["maxUnavailable"], expected)), expected)
    return BudgetStatus(healthy, _share(spec.get("minAvailable", 0), expected), expected)


def is_healthy(pod: Object) -> bool:
    """Whether a pod is ready and not terminating."""
    conditions = pod.get("status", {}).get("conditions") or ()
    ready = any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
    return ready and "deletionTimestamp" not in pod["metadata"]


def _is_finished(pod: Object) -> bool:
    return pod.get("status", {}).get("phase") in ("Succeeded", "Failed")


def _share(value: object, total: int) -> int:
    text = str(value)
    if text.endswith("%"):
        share = text[:-1]
        return math.ceil(int(share) * total / 100) if share.isdecimal() else 0
    return int(text) if text.isdecimal() else 0
