"""What disruption budgets, operators and local volumes mean for a drain, before it begins."""

from __future__ import annotations

from collections.abc import Collection

from core.cluster.volumes.local import local_volumes
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.operations.budgets import Held, list_budgets
from core.kube.operations.operated import Instance, instances_of, resource_of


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
