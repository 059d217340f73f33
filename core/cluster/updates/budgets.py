"""What disruption budgets say about a drain before it begins."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from core.api.live.selectors import parse_selector, selects
from core.cluster.volumes.local import local_volumes
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.selectors import selector_of
from core.kube.operations.availability import is_serving
from core.kube.operations.drain import pod_name
from core.kube.operations.operated import Instance, instances_of, resource_of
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


async def crowded_pods(api: Cluster, node: str, staying: Collection[str]) -> list[Held]:
    """Of the pods with these uids, those with local volumes whose budgets do not let them all wait for their node."""
    pods = [pod for pod in await api.list(paths.pods(), Instance, fields=f"spec.nodeName={node}") if pod.claims]
    budgets = [budget for budget in await list_budgets(api) if sum(map(budget.counts, pods)) > budget.spare > 0]
    local = {volume.claim for volume in await local_volumes(api)} if budgets else set()
    tied = [pod for pod in pods if pod.metadata.uid in staying and pod.claims & local]
    crowds = ([Held(pod, budget) for pod in tied if budget.counts(pod)] for budget in budgets)
    return [held for crowd in crowds for held in crowd if len(crowd) > held.budget.spare]


async def is_handed_over(api: Cluster, held: Held, moving: Collection[str]) -> bool:
    """Whether the pod's operator can be expected to give its role, and so its budget, to another pod after a cordon.

    CloudNativePG does so with a primary, once the replicas run on other nodes (its docs, "Kubernetes Upgrade and
    Maintenance"; internal/controller/replicas.go). A replica with a local volume stays, unless its uid is `moving`.
    """
    others = [pod for pod in await instances_of(api, [resource_of(held.pod)]) if not held.budget.covers(pod)]
    beside = [pod for pod in others if pod.spec.node_name == held.pod.spec.node_name and pod.metadata.uid not in moving]
    local = {volume.claim for volume in await local_volumes(api)} if beside else set()
    return bool(others) and not any(local & pod.claims for pod in beside)
