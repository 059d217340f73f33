"""A pod's HorizontalPodAutoscaler and PodDisruptionBudget."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import msgspec

from core.api.live.selectors import parse_selector, selects
from core.engine.step import Change, Report
from core.kube.client.selectors import selector_of
from core.kube.rows import DIGEST, Selector
from core.model.schema.pod import Autoscaled, KubernetesPod
from core.support.decodable import decodable
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.rendering import Manifest, digest_of, with_digest
from core.workloads.tenant import MANIFEST

AUTOSCALER, BUDGET = "HorizontalPodAutoscaler", "PodDisruptionBudget"
RESOURCES = {AUTOSCALER: ("autoscaling/v2", "horizontalpodautoscalers"), BUDGET: ("policy/v1", "poddisruptionbudgets")}


class Policies:
    """Probe and apply of a pod's autoscaler and disruption budget, which both have the pod's name."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        return [change for change, _ in await self._differences()]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        for change, manifest in await self._differences():
            if change.action == "delete":
                path = self._context.path(*RESOURCES[manifest["kind"]], self._pod.name)
                await cluster.delete(path, uid=manifest["metadata"]["uid"])
            else:
                await apply_owned(cluster, manifest, self._context.tenant.owned_by(self._pod.name))
            report(f"{change.subject}: {change.after or 'removed'}")

    async def _differences(self) -> list[tuple[Change, Manifest]]:
        scalers, budgets = await asyncio.gather(self._live(AUTOSCALER), self._live(BUDGET))
        return self._difference(AUTOSCALER, self._autoscaler(), scalers) + self._difference(
            BUDGET, self._budget(budgets), budgets
        )

    async def _live(self, kind: str) -> Sequence[Manifest]:
        return (
            await self._context.lists.rows(self._context.path(*RESOURCES[kind]), dict) if self._context.exists() else ()
        )

    def _difference(self, kind: str, spec: Manifest | None, live: Sequence[Manifest]) -> list[tuple[Change, Manifest]]:
        name, tenant = self._pod.name, self._context.tenant
        existing = next(filter(self._is_ours, live), None)
        if spec is None or not self._pod.applications:
            return [(Change("delete", f"{kind} {name}"), existing | {"kind": kind})] if existing else []
        metadata = {"name": name, "namespace": tenant.namespace, "labels": tenant.labels(name), "annotations": {}}
        desired = with_digest({"apiVersion": RESOURCES[kind][0], "kind": kind, "metadata": metadata, "spec": spec})
        if existing and existing["metadata"].get("annotations", {}).get(DIGEST) == digest_of(desired):
            return []
        return [(Change("update" if existing else "create", f"{kind} {name}", after=_describe(spec)), desired)]

    def _is_ours(self, manifest: Manifest) -> bool:
        return manifest["metadata"]["name"] == self._pod.name and self._context.tenant.owned_by(self._pod.name)(
            labels_of(manifest)
        )

    def _autoscaler(self) -> Manifest | None:
        replicas = self._pod.replicas
        if not isinstance(replicas, Autoscaled):
            return None
        target = {"type": "Utilization", "averageUtilization": replicas.cpu}
        return {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": self._pod.name},
            "minReplicas": replicas.min,
            "maxReplicas": replicas.max,
            "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": target}}],
        }

    def _budget(self, live: Sequence[Manifest]) -> Manifest | None:
        """None if another budget applies: a pod with two cannot be evicted (kubernetes, pod/storage/eviction.go)."""
        pod = self._pod
        if not (pod.disruption_budget and pod.min_replicas > 1 and self._can_move()):
            return None
        if any(self._conflicts(budget) for budget in live if not self._is_ours(budget)):
            return None
        selector = {"matchLabels": self._context.tenant.replica_labels(pod.name)}
        return {"selector": selector, "maxUnavailable": "25%", "unhealthyPodEvictionPolicy": "AlwaysAllow"}

    def _can_move(self) -> bool:
        """Whether replicas have another node to go to; without one, a budget would stop every drain."""
        clusters = [cluster for cluster in self._context.declaration.clusters() if cluster.name == self._pod.cluster]
        workers = sum(
            (cluster.workers.count or cluster.control_plane.count)
            + sum(pool.count for pool in cluster.pools if not pool.taints)
            for cluster in clusters
        )
        return workers > 1 and not (self._pod.claims or self._pod.has_writable_volumes)

    def _conflicts(self, budget: Manifest) -> bool:
        if budget["metadata"]["name"] == self._pod.name:
            return True
        if DIGEST in budget["metadata"].get("annotations", {}) and MANIFEST not in labels_of(budget):
            # It belongs to another pod; there may be thousands.
            return False
        selector, labels = (
            budget["spec"].get("selector"),
            self._pod.labels | self._context.tenant.labels(self._pod.name),
        )
        return selector is not None and selects(
            parse_selector(selector_of(msgspec.convert(selector, decodable(Selector)))), labels
        )


def _describe(spec: Manifest) -> str:
    if "maxUnavailable" in spec:
        return "drains take a quarter of the replicas at a time, rounded up"
    percent = spec["metrics"][0]["resource"]["target"]["averageUtilization"]
    return f"{spec['minReplicas']} to {spec['maxReplicas']} replicas, at {percent} % of their requested cpu"
