"""Disruption budgets, and the pods that they never let go."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.api.live.selectors import parse_selector, selects
from core.kube.client.api import Cluster
from core.kube.client.selectors import selector_of
from core.kube.operations.availability import is_serving
from core.kube.operations.drain import pod_name
from core.kube.rows import PodRow, Selector
from core.kube.rows.common import Metadata, Part

_BUDGETS = "/apis/policy/v1/poddisruptionbudgets"


class _Spec(Part, frozen=True):
    selector: Selector | None = None


class _Status(Part, frozen=True):
    expected_pods: int = 0
    desired_healthy: int = 0
    disruptions_allowed: int = 0


class Budget(Part, frozen=True):
    """A PodDisruptionBudget."""

    metadata: Metadata
    spec: _Spec = _Spec()
    status: _Status = _Status()

    @property
    def spare(self) -> int:
        """How many pods may be away when all are healthy."""
        return self.status.expected_pods - self.status.desired_healthy

    def holds(self, pod: PodRow) -> bool:
        """Whether the budget needs all of its pods, and this is one of them.

        It allows one eviction per healthy pod beyond the desired number (kubernetes, pkg/controller/disruption). Pods
        that are not ready may leave by other rules (pkg/registry/core/pod/storage/eviction.go).
        """
        return 0 < self.status.expected_pods <= self.status.desired_healthy and self.counts(pod)

    def counts(self, pod: PodRow) -> bool:
        """Whether this is one of the budget's healthy pods."""
        return is_serving(pod) and self.covers(pod)

    def covers(self, pod: PodRow) -> bool:
        selector = self.spec.selector
        if selector is None or self.metadata.namespace != pod.metadata.namespace:
            return False
        return selects(parse_selector(selector_of(selector)), pod.metadata.labels)


@dataclass(frozen=True, slots=True)
class Held:
    """A pod that cannot be evicted for as long as the budget covers it."""

    pod: PodRow
    budget: Budget

    def __str__(self) -> str:
        return f"{pod_name(self.pod)} (budget {self.budget.metadata.name})"


async def list_budgets(api: Cluster) -> Sequence[Budget]:
    return await api.list(_BUDGETS, Budget)


async def held_pods(api: Cluster, pods: Sequence[PodRow]) -> list[Held]:
    """Those of the pods whose budgets need all of their pods."""
    budgets = await list_budgets(api) if pods else ()
    return [Held(pod, budget) for budget in budgets for pod in pods if budget.holds(pod)]
