"""Changes only the number of a pod's replicas: they keep the version that runs, whatever the document declares."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Change, Report
from core.kube.client.api import Object
from core.kube.operations.scale import scale
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal
from core.workloads.pods.claim_writers import refuse_second_writer
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.workload import Workload, workload_path


async def scaled_workload(context: WorkloadContext, pod: KubernetesPod) -> Object:
    """The live workload of a pod that is being scaled. Raises `Refusal` if there is none of the declared kind."""
    live = await Workload(context, pod).live() if context.exists() else {}
    if pod.effective_workload not in live:
        what = f"pod {pod.name} has no {pod.effective_workload} to scale"
        raise Refusal(what, where=context.name, fix="deploy the environment first")
    return live[pod.effective_workload]


class Scaling:
    """Probe and apply of the number of a pod's replicas."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context, self._pod = context, pod
        self._kind, self._namespace = pod.effective_workload, context.tenant.namespace

    async def probe(self) -> Sequence[Change]:
        live, replicas = await scaled_workload(self._context, self._pod), self._pod.min_replicas
        if live["spec"].get("replicas", 1) == replicas:
            return []
        path = workload_path(self._kind, self._namespace, self._pod.name)
        await refuse_second_writer(await self._context.cluster(), path, replicas)
        after = summarise_object(live | {"spec": live["spec"] | {"replicas": replicas}})
        return [Change("update", f"{self._kind} {self._pod.name}", before=summarise_object(live), after=after)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        live, name, replicas = await scaled_workload(self._context, self._pod), self._pod.name, self._pod.min_replicas
        cluster, uid = await self._context.cluster(), live["metadata"]["uid"]
        before = await scale(cluster, self._kind, self._namespace, name, replicas, uid=uid)
        report(f"{self._kind} {name} scaled from {before} to {replicas}")
